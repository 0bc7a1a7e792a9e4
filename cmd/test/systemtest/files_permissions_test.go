package systemtest

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestUploadingRequiresExactlyThePermissionToPost(t *testing.T) {
	t.Parallel()
	data, router, ctx := t.TempDir(), freeAddr(t), testContext(t)
	start(t, "up", "--no-client", "--shards", "1", "--data", data, "--listen", router, "--http", "off", "--gossip", "127.0.0.1:0")
	users := registerUsers(t, router, "ada", "eve")
	ada, eve := users["ada"], users["eve"]
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	upload := client.Upload{Content: strings.NewReader("1234"), Name: "a"}
	role := func(value string) comms.Fact { return comms.Fact{Key: comms.FactRole + "eve", Value: value} }
	speakers := func(value string) comms.Fact { return comms.Fact{Key: comms.FactGuests, Value: value} }
	rooms := map[string][]comms.Fact{
		"open": nil, "muted": {role(comms.RoleMuted)}, "members": {speakers(comms.SpeakMembers)},
		"member": {speakers(comms.SpeakMembers), role(comms.RoleMember)}, "known": {speakers(comms.SpeakKnown)},
	}
	for room, facts := range rooms {
		must(errors.Join(ada.Create(ctx, room, ""), ada.Join(ctx, room, nil), eve.Join(ctx, room, nil)))
		for _, fact := range facts {
			must(ada.SetFact(ctx, room, fact))
		}
	}
	stored, rejected := 0, 0
	compare := func() {
		for upload.Room = range rooms {
			for _, s := range users {
				_, postErr := s.Send(ctx, upload.Room, "text")
				_, err := s.Upload(ctx, upload)
				if (err == nil) != (postErr == nil) {
					t.Errorf("%s in %s: posting gives %v, but uploading gives %v", s.User(), upload.Room, postErr, err)
				}
				if err == nil {
					stored++
				} else {
					rejected++
				}
			}
		}
	}
	compare()
	mustPx(t, 0, "registration", "--router", router, "--data", data, "known")
	await(t, "the new policy", func() bool {
		report, err := eve.Status(ctx)
		_, postErr := eve.Send(ctx, "open", "text")
		return err == nil && report.Door != "" && postErr != nil
	})
	compare()

	upload.Room = "member"
	upload.Content = &interruptedContent{Reader: bytes.NewReader([]byte("1234")), interrupt: func() {
		must(ada.SetFact(ctx, "member", role(comms.RoleMuted)))
	}}
	if _, err := eve.Upload(ctx, upload); err == nil {
		t.Error("the upload of a user who was muted meanwhile succeeded")
	}
	if n := storedFiles(t, data, ""); n != stored || rejected != 7 {
		t.Errorf("%d files are stored after %d accepted and %d rejected uploads", n, stored, rejected)
	}
	await(t, "the used space in px status", func() bool {
		out, _, _ := px("status", "--router", router)
		return strings.Contains(out, "file space used: "+strconv.Itoa(4*stored)+" B of 1.0 GB")
	})
}

// interruptedContent calls interrupt after the router has admitted an upload, when the content is rewound for sending.
type interruptedContent struct {
	*bytes.Reader
	interrupt func()
}

func (c *interruptedContent) Seek(offset int64, whence int) (int64, error) {
	if c.Len() == 0 {
		c.interrupt()
	}
	return c.Reader.Seek(offset, whence)
}

func TestUserExportSavesFilesFromRoomsThatTheUserCannotRead(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	const room = "file-export~k3f9q2x7"
	ctx, home := testContext(t), t.TempDir()
	owner := registerUsers(t, c.router, "export-owner")["export-owner"]
	awaitOutput(t, home, 0, "export-bob", "user", "register", "--router", c.router, "export-bob")
	err := errors.Join(owner.Create(ctx, room, ""), owner.Join(ctx, room, nil),
		owner.SetFact(ctx, room, comms.Fact{Key: comms.FactRole + "export-bob", Value: comms.RoleMember}))
	if err != nil {
		t.Fatal(err)
	}
	bob := func(status int, want string, args ...string) {
		t.Helper()
		if out, got := pxInHome(home, args...); got != status || !strings.Contains(out, want) {
			t.Errorf("px %s: status %d: %s, want %d and %q", strings.Join(args, " "), got, out, status, want)
		}
	}
	path, content := randomFile(t, "contract.pdf", 1000)
	bob(0, "", "send", "--router", c.router, "--user", "export-bob", "--room", room, "--file", path)
	others := strconv.FormatUint(shareFile(t, owner, room, content).Seq, 10)
	if err := owner.SetFact(ctx, room, comms.Fact{Key: comms.FactRole + "export-bob", Value: comms.RoleBanned}); err != nil {
		t.Fatal(err)
	}
	bob(exitFailed, "", "get", "--router", c.router, "--user", "export-bob", room, others)
	bob(0, "omits the content of 1 uploaded file", "user", "export", "--router", c.router, "export-bob")
	own, operators := t.TempDir(), t.TempDir()
	bob(0, `"sha256"`, "user", "export", "--router", c.router, "--files", own, "export-bob")
	mustPx(t, 0, "user", "export", "--router", c.router, "--data", c.dir, "--files", operators, "export-bob")
	for _, dir := range []string{own, operators} {
		saved, _ := filepath.Glob(filepath.Join(dir, room, "*"))
		if len(saved) != 1 {
			t.Fatalf("the export saved %q", saved)
		}
		if got, err := os.ReadFile(saved[0]); !bytes.Equal(got, content) {
			t.Errorf("%s has %d other bytes, %v", saved[0], len(got), err)
		}
	}
}

func TestSendWithFileDropsNoInputSilently(t *testing.T) {
	const room = "file-captions"
	c := useSharedCluster(t, room)
	t.Parallel()
	key := newKey(t)
	connectWithKey(t, "file-captioner", key, c.router).Close()
	a, _ := randomFile(t, "a.txt", 10)
	b, _ := randomFile(t, "b.txt", 10)
	send := []string{"send", "--router", c.router, "--room", room, "--user", "file-captioner", "--key", keyFile(t, key), "--file", a}
	unreadInputStatus := 0
	if runtime.GOOS == "linux" {
		unreadInputStatus = exitFailed
	}
	for _, test := range []struct {
		args        []string
		input, want string
		status      int
	}{
		{[]string{"--file=" + b}, "", "only once", exitUsage},
		{[]string{b}, "", "would be sent as a caption", exitUsage},
		{[]string{"--here"}, "", "requires a caption", exitUsage},
		{nil, "unasked\n", "standard input was not", unreadInputStatus},
		{[]string{"-"}, "piped caption\n", "", 0},
		{[]string{"--here", "@here look"}, "", "", 0},
	} {
		in, out, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		_, err = io.WriteString(out, test.input)
		if err := errors.Join(err, out.Close()); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(pxBinary(), append(send[:len(send):len(send)], test.args...)...)
		cmd.Stdin = in
		if _, errs, status := runCommand(cmd); status != test.status || !strings.Contains(errs, test.want) {
			t.Errorf("%q: status %d: %s, want %d and %q", test.args, status, errs, test.status, test.want)
		}
		in.Close()
	}
	page, err := connectTo(t, "", c.router).History(testContext(t), comms.History{Room: room, Limit: 10})
	if err != nil || len(page.Records) != 5 || page.Records[2].Content != "piped caption" || !page.Records[4].Fields.Here() {
		t.Errorf("the room has %+v, %v", page.Records, err)
	}
	if out, errs := mustPx(t, 0, "search", "--router", c.router, room, "a.txt"); strings.Contains(out, "px get") || !strings.Contains(errs, "px get "+room+" 4 ") {
		t.Errorf("px search printed %q, and %q on standard error", out, errs)
	}
	loop := exec.Command("sh", append([]string{"-ec", `printf 'a\nb\n' | while read -r _; do "$@"; done`, "-", pxBinary()}, send...)...)
	if _, errs, status := runCommand(loop); status != 0 {
		t.Errorf("a loop over standard input exited with status %d, want 0: %s", status, errs)
	}
}
