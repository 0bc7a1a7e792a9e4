package systemtest

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// wantParts downloads parts of the file in message 1 of #go.
func wantParts(t *testing.T, s *client.Session, content []byte) {
	t.Helper()
	size := int64(len(content))
	for _, part := range [][2]int64{{0, 2}, {300_000, 300_000}, {size - 1, 9}, {size + 1, 1}} {
		var got bytes.Buffer
		request := comms.GetFile{Room: "go", Seq: 1, Offset: part[0], Length: part[1]}
		_, err := s.DownloadPart(testContext(t), request, &got)
		if want := content[min(part[0], size):min(part[0]+part[1], size)]; err != nil || !bytes.Equal(got.Bytes(), want) {
			t.Errorf("%+v: got %d bytes, %v; they differ from the %d sent", request, got.Len(), err, len(want))
		}
	}
}

func TestNoPartOfADamagedFileIsServed(t *testing.T) {
	t.Parallel()
	dir, ctx := t.TempDir(), testContext(t)
	startShard(t, dir, "s1")
	ada := connectWithKey(t, "ada", newKey(t), startRouter(t, dir).addr("client"))
	message, err := ada.Upload(ctx, client.Upload{Room: "go", Name: "talk.mp3", Content: strings.NewReader("intact")})
	if err := cmp.Or(err, ada.Join(ctx, "go", nil)); err != nil {
		t.Fatal(err)
	}
	sent, err := ada.SendRecord(ctx, message)
	stored, _ := filepath.Glob(filepath.Join(dir, "files", "go", "*"))
	if err != nil || len(stored) != 1 {
		t.Fatal(stored, err)
	}
	for _, step := range []struct{ stored, want string }{{"broken", ""}, {"intact", "ntact"}, {"broken", ""}, {"int", ""}} {
		if err := os.WriteFile(stored[0], []byte(step.stored), 0o600); err != nil {
			t.Fatal(err)
		}
		var got bytes.Buffer
		_, err := ada.DownloadPart(ctx, comms.GetFile{Room: "go", Seq: sent.Seq, Offset: 1}, &got)
		if got.String() != step.want || (err == nil) == (step.want == "") {
			t.Errorf("with %q stored: got %q, %v; want %q", step.stored, &got, err, step.want)
		}
		got.Reset()
		if _, err := ada.Download(ctx, "go", sent.Seq, &got, nil); err != nil && got.Len() > 0 {
			t.Errorf("with %q stored, a failed download of the whole file delivered %q", step.stored, &got)
		}
	}
}

// TestLongLargeFilesSurviveARestore raises the file limit of a public server.
func TestLongLargeFilesSurviveARestore(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, home, key := t.TempDir(), t.TempDir(), newKey(t)
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	run := func(status int, want, command string, args ...string) {
		t.Helper()
		awaitOutput(t, home, status, want, append([]string{command, "--router", router}, args...)...)
	}
	ada := connectWithKey(t, "ada", key, router)
	if err := ada.Join(testContext(t), "go", nil); err != nil {
		t.Fatal(err)
	}
	_, small := randomFile(t, "small.bin", 700_000)
	shareFile(t, ada, "go", small)
	wantParts(t, ada, small)

	large, content := randomFile(t, "large.bin", 12<<20)
	tooLarge, _ := randomFile(t, "huge.bin", 12<<20+1)
	send := []string{"--room", "go", "--user", "ada", "--key", keyFile(t, key), "--file"}
	run(exitFailed, "limit of 10.0 MB", "send", append(send, large)...)
	run(0, "", "file-limit", "--data", dir, "12MB")
	run(0, "12.0 MB", "file-limit")
	run(0, "", "send", append(send, large)...)
	run(exitFailed, "limit of 12.0 MB", "send", append(send, tooLarge)...)

	export, files := filepath.Join(home, "rooms.jsonl"), filepath.Join(home, "files")
	mustPx(t, 0, "export", "--data", dir, "--files", files, export)
	store := natstest.Start(t, natstest.Config{}).URL()
	mustPx(t, 0, "import", "--data", t.TempDir(), "--store", store, "--files", files, export)
	restored := newNATSCluster(t, store)
	restored.start("shard", "--name", "s1")
	router = restored.router()
	run(0, "12.0 MB", "file-limit")
	if got, _ := mustPx(t, 0, "get", "--router", router, "go", "2"); got != string(content) { // as a guest: the server is still public
		t.Errorf("the restored file has %d bytes that differ from the %d sent", len(got), len(content))
	}
}
