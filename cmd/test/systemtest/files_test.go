package systemtest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// randomFile writes a file of random bytes, and returns its path and content.
func randomFile(t testing.TB, name string, size int) (path string, content []byte) {
	t.Helper()
	path, content = filepath.Join(t.TempDir(), name), make([]byte, size)
	rand.Read(content)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path, content
}

// shareFile uploads and posts a file in a room that the session has joined.
func shareFile(t testing.TB, s *client.Session, room string, content []byte) client.Message {
	t.Helper()
	p, err := s.Upload(testContext(t), client.Upload{Room: room, Name: "a.bin", Content: bytes.NewReader(content)})
	if err == nil {
		_, err = s.PostRecord(p)
	}
	if err != nil {
		t.Fatal(err)
	}
	return awaitEvent(t, s, func(m client.Message) bool { return m.ID == p.ID })
}

// storedFiles counts a room's files in a SQLite data directory or a backup.
func storedFiles(t *testing.T, dir, room string) int {
	t.Helper()
	keys, err := filestore.Dir{Path: filepath.Join(dir, "files")}.List(t.Context(), room)
	if err != nil {
		t.Fatal(err)
	}
	return len(keys)
}

// mustPx runs a command that must exit with the given status, and returns its output.
func mustPx(t *testing.T, status int, args ...string) (stdout, stderr string) {
	t.Helper()
	stdout, stderr, got := px(args...)
	if got != status {
		t.Fatalf("px %s: status %d, want %d: %s", strings.Join(args, " "), got, status, stderr)
	}
	return stdout, stderr
}

// TestLongFilesSurviveBackupAndMoveToJetStream shares the largest file through a relay, and restores it into the other store.
func TestLongFilesSurviveBackupAndMoveToJetStream(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, backup, router, key := t.TempDir(), t.TempDir(), freeAddr(t), newKey(t)
	start(t, "up", "--no-client", "--shards", "1", "--data", dir, "--listen", router, "--public", router, "--http", "off", "--gossip", "127.0.0.1:0", "--file-space", "11MB")
	connectWithKey(t, "ada", key, router).Close()
	keyPath := keyFile(t, key)
	send := func(status int, args ...string) string {
		t.Helper()
		_, errs := mustPx(t, status, append([]string{"send", "--router", router, "--room", "go", "--user", "ada", "--key", keyPath}, args...)...)
		return errs
	}
	wantFile := func(seq string, want []byte) {
		t.Helper()
		if out, _ := mustPx(t, 0, "tail", "--router", router, "--no-follow", "--json", "go"); !strings.Contains(out, `"files":[2]`) {
			t.Errorf("the caption does not list its file:\n%s", out)
		}
		if got, _ := mustPx(t, 0, "get", "--router", router, "go", seq); got != string(want) {
			t.Fatalf("message %s has %d bytes that differ from the %d sent", seq, len(got), len(want))
		}
	}
	large, content := randomFile(t, "large.bin", comms.MaxFileSize)
	small, _ := randomFile(t, "small.bin", 1000)
	tooLarge, _ := randomFile(t, "huge.bin", comms.MaxFileSize+1)
	for range 2 { // A second copy of the large file would not fit.
		send(0, "--id", "large", "--file", large)
		send(0, "--id", "once", "--file", small, "a caption")
	}
	if out, _ := mustPx(t, 0, "tail", "--router", router, "--no-follow", "go"); strings.Count(out, "\n") != 3 || !strings.Contains(out, "[file] large.bin (10.0 MB)") || storedFiles(t, dir, "go") != 2 {
		t.Fatalf("the room has %d files and the messages\n%s", storedFiles(t, dir, "go"), out)
	}
	for path, want := range map[string]string{large: "file-space setting", tooLarge: "larger than the limit", os.DevNull: "empty"} {
		if errs := send(exitFailed, "--file", path); !strings.Contains(errs, want) {
			t.Errorf("sending %s: %s, want %q", path, errs, want)
		}
	}
	wantFile("1", content)
	overQuota := client.Upload{Room: "go", Name: "a", Content: bytes.NewReader(content), Progress: func(int64, int64) { t.Error("bytes were sent although they do not fit") }}
	if _, err := connectWithKey(t, "ada", key, router).Upload(t.Context(), overQuota); err == nil {
		t.Error("an upload beyond --file-space succeeded")
	}

	export := filepath.Join(backup, "rooms.jsonl")
	if _, errs := mustPx(t, 0, "export", "--data", dir, "--files", "off", export+".first"); !strings.Contains(errs, "omits 2 uploaded files") {
		t.Errorf("an export with --files off printed %s", errs)
	}
	mustPx(t, 0, "export", "--data", dir, "--files", filepath.Join(backup, "files"), export+".second")
	mustPx(t, 0, "delete", "--router", router, "--user", "ada", "--key", keyPath, "go", "2")
	mustPx(t, 0, "export", "--data", dir, "--files", filepath.Join(backup, "files"), export)
	store := natstest.Start(t, natstest.Config{}).URL()
	if _, errs := mustPx(t, 0, "import", "--data", t.TempDir(), "--store", store, "--files", filepath.Join(backup, "files"), export); !strings.Contains(errs, "imported 1 uploaded file ") {
		t.Errorf("the import, which must skip the deleted file, printed %s", errs)
	}
	restored := newNATSCluster(t, store)
	restored.start("shard", "--name", "s1")
	router = restored.router()
	wantFile("1", content)
	send(0, "--file", large)
	wantFile("5", content)
}

func TestFilesAreReadableOnlyWithTheirMessage(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	const public, private = "file-rights", "file-rights~k3f9q2x7"
	ctx, content := testContext(t), []byte("secret bytes")
	users := registerUsers(t, c.router, "file-owner", "file-outsider")
	owner, outsider, guest := users["file-owner"], users["file-outsider"], connectTo(t, "", c.relay)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	wantRefusal := func(what string, err error, code string) {
		t.Helper()
		if refused, ok := errors.AsType[*client.RefusedError](err); !ok || refused.Code != code {
			t.Errorf("%s: %v, want %s", what, err, code)
		}
	}
	download := func(s *client.Session, m client.Message) error {
		var got bytes.Buffer
		_, err := s.Download(ctx, m.Room, m.Seq, &got, nil)
		if err == nil && !bytes.Equal(got.Bytes(), content) || err != nil && got.Len() > 0 {
			t.Errorf("%s received %q, %v", s.User(), got.Bytes(), err)
		}
		return err
	}
	upload := func(s *client.Session, room string) error {
		_, err := s.Upload(ctx, client.Upload{Room: room, Name: "a", Content: bytes.NewReader(content), Progress: func(int64, int64) {
			t.Errorf("%s sent bytes to %s", s.User(), room)
		}})
		return err
	}
	for _, room := range []string{public, private} {
		must(errors.Join(owner.Create(ctx, room, ""), owner.Join(ctx, room, nil)))
	}
	open, hidden := shareFile(t, owner, public, content), shareFile(t, owner, private, content)

	must(errors.Join(download(guest, open), download(outsider, open), download(owner, hidden)))
	wantRefusal("a guest's upload", upload(guest, public), comms.CodeNotAllowed)
	wantRefusal("an outsider's upload", upload(outsider, private), comms.CodeNoRoom)
	wantRefusal("an outsider's download", download(outsider, hidden), comms.CodeNoRoom)
	wantRefusal("an edit", owner.Edit(ctx, public, open.Seq, "other text"), comms.CodeNotAllowed)

	file, _ := hidden.Fields.File()
	must(outsider.Join(ctx, public, nil))
	_, err := outsider.PostRecord(client.Pending{Room: public, ID: open.ID, Content: file.Content(), File: file})
	must(err)
	wantRefusal("a copied file field", awaitEvent(t, outsider, func(client.SendFailed) bool { return true }).Err, comms.CodeBadRange)

	must(owner.SetFact(ctx, public, comms.Fact{Key: comms.FactRole + outsider.User(), Value: comms.RoleBanned}))
	wantRefusal("a banned user's download", download(outsider, open), comms.CodeNotAllowed)
	wantRefusal("a banned user's upload", upload(outsider, public), comms.CodeNotAllowed)

	must(owner.React(ctx, public, open.Seq, "👍"))
	must(download(guest, open))
	must(owner.Delete(ctx, public, open.Seq))
	wantRefusal("a deleted file", download(owner, open), comms.CodeBadRange)
	must(owner.Leave(ctx, private))
	awaitEvent(t, owner, func(client.Left) bool { return true })
	must(owner.SetFact(ctx, private, comms.Fact{Key: comms.FactClosed, Value: "yes"}))
	await(t, "the removal of both files", func() bool { return storedFiles(t, c.dir, public)+storedFiles(t, c.dir, private) == 0 })
}

// breakingConn fails when the byte budget that it shares with other connections runs out.
type breakingConn struct {
	net.Conn
	budget *atomic.Int64
}

func (c breakingConn) spend(n int, err error) (int, error) {
	if left := c.budget.Add(-int64(n)); left <= 0 && left+int64(n) > 0 {
		return n, errors.Join(io.ErrUnexpectedEOF, c.Close())
	}
	return n, err
}

func (c breakingConn) Read(p []byte) (int, error)  { return c.spend(c.Conn.Read(p)) }
func (c breakingConn) Write(p []byte) (int, error) { return c.spend(c.Conn.Write(p)) }

func TestInterruptedTransfersAreRetried(t *testing.T) {
	const room, size = "file-retries", 1 << 20
	c := useSharedCluster(t, room)
	t.Parallel()
	key, budget := newKey(t), &atomic.Int64{}
	connectWithKey(t, "file-retrier", key, c.router).Close()
	s, err := client.Connect(testContext(t), client.Options{Routers: []string{c.router}, User: "file-retrier", Key: key, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
		nc, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		return breakingConn{nc, budget}, err
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Join(t.Context(), room, nil); err != nil {
		t.Fatal(err)
	}
	_, content := randomFile(t, "a", size)
	for i, after := range []int64{100, size / 3, size} {
		budget.Store(after)
		m := shareFile(t, s, room, content)
		budget.Store(after)
		var got bytes.Buffer
		if _, err := s.Download(testContext(t), room, m.Seq, &got, nil); err != nil || !bytes.Equal(got.Bytes(), content) || budget.Load() > 0 {
			t.Errorf("broken after %d bytes: downloaded %d bytes, %v", after, got.Len(), err)
		}
		if n := storedFiles(t, c.dir, room); n != i+1 {
			t.Errorf("%d uploads left %d files", i+1, n)
		}
	}
}

func TestFilesOverSSH(t *testing.T) {
	const room = "file-ssh"
	c := useSharedCluster(t, room)
	t.Parallel()
	h := startSSH(t, c)
	ssh := h.ssh("file-ssh-user", h.newKey("key", "ed25519"))
	_, content := randomFile(t, "a", 3<<20)

	// The write returns once ssh has read most of it, which is more than the channel's window: the gateway is reading.
	dropped := exec.Command(ssh[0], append(ssh[1:], "send", room, "--file", "dropped.bin")...)
	in, err := dropped.StdinPipe()
	if err = errors.Join(err, dropped.Start()); err != nil {
		t.Fatal(err)
	}
	if _, err := in.Write(content); err != nil {
		t.Fatal(err)
	}
	if err := dropped.Process.Kill(); err != nil || dropped.Wait() == nil {
		t.Fatalf("ssh was not killed: %v", err)
	}

	// The path names a file of the gateway, but only provides the name.
	out, errs, exit := h.run(string(content), ssh, "send", room, "--json", "--file", filepath.Join(c.dir, "secret"))
	_, seq, _ := strings.Cut(out, `"seq":`)
	seq, _, _ = strings.Cut(seq, ",")
	if _, err := strconv.Atoi(seq); exit != 0 || err != nil {
		t.Fatalf("send --file: status %d: %s%s", exit, out, errs)
	}
	if out, errs, exit = h.run("", ssh, "get", room, seq); exit != 0 || out != string(content) {
		t.Errorf("get: status %d and %d bytes: %s", exit, len(out), errs)
	}
	if _, errs, _ = h.run("", ssh, "search", room, "secret"); !strings.Contains(errs, "run ssh HOST get "+room) {
		t.Errorf("search printed the hint %q", errs)
	}
	if out, _, _ = h.run("", ssh, "tail", room, "--no-follow"); strings.Count(out, "\n") != 1 || !strings.Contains(out, "[file] secret (3.0 MB)") {
		t.Errorf("the room has\n%s", out)
	}
}

// TestSSHSessionsCannotReachGatewayFiles expects instructions in place of a transfer, in line mode and full screen.
func TestSSHSessionsCannotReachGatewayFiles(t *testing.T) {
	const room = "file-gateway"
	c := useSharedCluster(t, room)
	t.Parallel()
	addr := startGateway(t, c)
	for _, term := range []string{"dumb", "xterm"} {
		u := dialSSH(t, addr, "file-"+term, newSSHSigner(t)).chat(term)
		u.see("▸|you are in")
		u.line("/join " + room)
		u.see("#" + room)
		u.line("/upload " + filepath.Join(c.dir, "secret"))
		u.see("--file")
		u.line("/save 1")
		u.see("px-1")
	}
	if n := storedFiles(t, c.dir, room); n != 0 {
		t.Errorf("%d files were uploaded", n)
	}
}

func TestUploadAndSaveInBothTerminalClients(t *testing.T) {
	term := newTerminal(t)
	t.Parallel()
	const room = "file-terminal"
	router := useSharedCluster(t, room).router
	path, content := randomFile(t, ".my notes", 2000)
	downloads := t.TempDir()
	wantSaved := func(name string) {
		t.Helper()
		if got, err := os.ReadFile(filepath.Join(downloads, name)); err != nil || !bytes.Equal(got, content) {
			t.Errorf("%s has %d bytes, %v", name, len(got), err)
		}
	}
	w := term.open("file-ada", 120, 24, "XDG_DOWNLOAD_DIR="+downloads+" exec "+pxBinary()+" client --user file-ada --router "+router+" --room "+room)
	w.seeRegistered("file-ada")
	w.line("/upload '" + path + "'")
	w.seeText("[file] .my notes (2 KB) /save 1")
	w.line("/save")
	w.seeText("saved as")
	wantSaved("my notes")
	w.line("/reply #1 /upload '" + path + "'")
	w.seeText("[file] .my notes (2 KB) /save 2")

	home := t.TempDir()
	awaitOutput(t, home, 0, "file-bob", "user", "register", "--router", router, "file-bob")
	cmd := exec.Command(pxBinary(), "client", "--plain", "--router", router, "--room", room, "--user", "file-bob")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_DOWNLOAD_DIR="+downloads)
	cmd.Stdin = strings.NewReader("/save 2\n/goto 2\n/upload #2 " + path + "\n")
	if out, errs, status := runCommand(cmd); status != 0 || !strings.Contains(out, "[file] .my notes (2 KB) /save 3") {
		t.Errorf("line mode: status %d: %s%s", status, out, errs)
	}
	wantSaved("my notes-2")
	if out, status := pxInHome(home, "send", "--router", router, "--room", room, "--user", "file-bob", "--json", "--reply-to", "3", "--file", path); status != 0 {
		t.Fatalf("px send: status %d: %s", status, out)
	}
	stored, _ := mustPx(t, 0, "tail", "--router", router, "--no-follow", "--json", room)
	for i, line := range strings.Split(strings.TrimSpace(stored), "\n")[1:] {
		answers := []int{1, 1, 3}[i] // The clients answer the root of a thread, and px send the message that it names.
		if !strings.Contains(line, `"answers":`+strconv.Itoa(answers)) || !strings.Contains(line, `"sha256"`) {
			t.Errorf("message %d is not a file that replies to message %d: %s", i+2, answers, line)
		}
	}

	failing := exec.Command(cmd.Path, cmd.Args[1:]...)
	failing.Env, failing.Stdin = cmd.Env, strings.NewReader("/save 99\n")
	if out, errs, status := runCommand(failing); status != exitFailed || !strings.Contains(out, "not saved") {
		t.Errorf("saving a missing file: status %d: %s%s", status, out, errs)
	}
}
