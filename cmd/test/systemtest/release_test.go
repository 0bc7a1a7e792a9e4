package systemtest

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// release is the commit of the first release, whose files are in the testdata directory of that name. They come from a
// cluster whose processes were all killed under load.
const release = "a5cc94b"

// unpack extracts one of the release's archives into a new directory.
func unpack(t testing.TB, archive string) string {
	t.Helper()
	dir := t.TempDir()
	unpackInto(t, filepath.Join("testdata", release, archive), dir)
	return dir
}

func unpackInto(t testing.TB, archive, dir string) {
	t.Helper()
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	untar(t, unzipped, dir)
}

// untar extracts an archive into dir. It keeps modification times, because px waits on recent heartbeats from another
// machine.
func untar(t testing.TB, archive io.Reader, dir string) {
	t.Helper()
	for files := tar.NewReader(archive); ; {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if file.Typeflag != tar.TypeReg {
			continue
		}
		path := filepath.Join(dir, filepath.FromSlash(file.Name))
		content, err := io.ReadAll(files)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600), os.Chtimes(path, file.ModTime, file.ModTime)); err != nil {
			t.Fatal(err)
		}
	}
}

// checkMessageCounts checks the number of messages in each room, not counting topics, and that the rooms accept new ones.
func checkMessageCounts(t testing.TB, router string, rooms map[string]int) {
	t.Helper()
	session := connectTo(t, "ada", router)
	go func() {
		for range session.Events() {
		}
	}()
	messages := func(room string) (texts []string) {
		page, err := session.History(t.Context(), comms.History{Room: room, From: 1, Limit: comms.MaxPage})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range page.Records {
			if r.Kind == comms.KindMessage {
				texts = append(texts, r.Content)
			}
		}
		return texts
	}
	for room, n := range rooms {
		if texts := messages(room); len(texts) != n || texts[0] != "hello from ada in "+room {
			t.Errorf("#%s has %d messages, want %d: %q", room, len(texts), n, texts)
		}
		if _, errs, code := px("send", "--router", router, "--room", room, "said since"); code != 0 {
			t.Errorf("#%s takes nothing more: %s", room, errs)
		}
		if texts := messages(room); len(texts) != n+1 || texts[n] != "said since" {
			t.Errorf("#%s has %q after one more message", room, texts)
		}
	}
}

func TestReleasedDataDirectoryOpens(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(unpack(t, "sqlite.tgz"), "data")
	startShard(t, dir, "s1")
	checkMessageCounts(t, startRouter(t, dir).addr("client"), map[string]int{"general": 7, "go": 8, "release-room": 6})
}

func TestReleasedStreamsOpen(t *testing.T) {
	t.Parallel()
	dir := unpack(t, "jetstream.tgz")
	server := natstest.Start(t, natstest.Config{Dir: filepath.Join(dir, "js")})
	data := filepath.Join(dir, "jsdata")
	startShard(t, data, "s1", "--store", server.URL())
	router := start(t, "router", "--data", data, "--store", server.URL(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	checkMessageCounts(t, router.addr("client"), map[string]int{"general": 6, "go": 6, "release-room": 6})
}

func TestReleasedExportIsImported(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	_, errs, code := px("import", "--data", dir, filepath.Join("testdata", release, "export.jsonl"))
	if want := "3 rooms, 21 records, sha256 ed897936b23b56099aebfbaa81958173e6eb2184356654af4a6bb8d83e684dec"; code != 0 || !strings.Contains(errs, want) {
		t.Errorf("import exited with %d: %swant %s", code, errs, want)
	}
	startShard(t, dir, "s1")
	checkMessageCounts(t, startRouter(t, dir).addr("client"), map[string]int{"general": 6, "go": 8, "release-room": 6})
}

// TestClientResumesReleasedState starts the client with files saved by the first release, and checks that two queued
// messages are sent.
func TestClientResumesReleasedState(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	data, saved := filepath.Join(unpack(t, "sqlite.tgz"), "data"), filepath.Join(unpack(t, "client.tgz"), "client")
	term.env = append(term.env, "XDG_STATE_HOME="+filepath.Join(saved, "state"), "XDG_CACHE_HOME="+filepath.Join(saved, "cache"))
	startShard(t, data, "s1")
	router := startRouter(t, data).addr("client")
	w := term.client("ada", 100, 30, "--router", router, "--room", "release-room")
	w.see("what waited, stored", func(screen string) bool {
		return strings.Contains(screen, "hello from bob in release-room") && strings.Contains(screen, "a draft of the release") && marks(screen, "✓") == 1
	})
	if texts := storedTexts(t, router, "go", 9); texts[8] != "waits for the next server" {
		t.Errorf("the message that waited is not stored; the last is %q", texts[8])
	}
}
