package store

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testlevel"
)

// continued returns a new data directory with the stream of base, which may be empty, and further messages.
func continued(t *testing.T, base string, messages ...string) string {
	dir := t.TempDir()
	if base != "" {
		must(t, os.CopyFS(dir, os.DirFS(base)))
	}
	s := &Store{log: &serverLog{logger: slog.New(slog.DiscardHandler)}}
	var err error
	s.server, err = server.NewServer(&server.Options{DontListen: true, NoSigs: true, JetStream: true, StoreDir: filepath.Join(dir, subdirectory)})
	must(t, err)
	must(t, s.start())
	defer s.shutdown()
	_, err = (&scratchServer{store: s}).open(t.Context(), testStream)
	must(t, err)
	for _, text := range messages {
		_, err := s.rooms.RequestWithContext(t.Context(), testStream, []byte(text))
		must(t, err)
	}
	return dir
}

func TestCopyServesTheBestReplicaAndNamesWhatItOmits(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	old := continued(t, "", "one")
	current, forked := continued(t, old, "two", "three"), continued(t, old, "other")
	flipped, marked := continued(t, current), continued(t, current, "four")
	must(t, MarkDamaged(marked, "a wrong checksum"))
	path := filepath.Join(messagesDir(filepath.Join(flipped, subdirectory), testStream), "1.blk")
	data, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, bytes.Replace(data, []byte("two"), []byte("twO"), 1), 0o600))
	for name, test := range map[string]struct{ other, omission string }{
		"outdated":           {old, "[]"},
		"unnoticed damage":   {flipped, "[]"},
		"newer, but damaged": {marked, "has newer messages in " + marked},
		"diverged":           {forked, "has diverged"},
	} {
		for _, dirs := range [][]string{{current, test.other}, {test.other, current}} {
			c, err := OpenCopy(t.Context(), dirs, t.TempDir(), slog.New(slog.DiscardHandler))
			must(t, err)
			if best := c.Replicas[testStream][0]; best.Dir != current || best.Last != 3 {
				t.Errorf("%s: got %+v, want the three messages in %s", name, best, current)
			}
			if got, err := c.Omissions(t.Context(), testStream); err != nil || !strings.Contains(fmt.Sprint(got), test.omission) {
				t.Errorf("%s: omitted %q, %v; want %q", name, got, err, test.omission)
			}
			must(t, c.Close())
		}
	}
}

func TestStreamsOfAnOutdatedDirectoryAreNamed(t *testing.T) {
	at := func(dir string, last uint64) Replica { return Replica{Dir: dir, Count: machine.Count{Last: last}} }
	c := Copy{Replicas: map[string][]Replica{
		"busy":        {at("new", 9), at("old", 7)},
		"idle":        {at("old", 3), at("new", 3)},
		"only in old": {at("old", 5)},
		"only in new": {at("new", 5)},
	}}
	if got := c.MayBeOutdated(slices.Collect(maps.Keys(c.Replicas))); !slices.Equal(got, []string{"only in old"}) {
		t.Errorf("got %q", got)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
