package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// replaceDir replaces a directory with a copy of another.
func replaceDir(t *testing.T, dir, by string) {
	t.Helper()
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, os.DirFS(by)); err != nil {
		t.Fatal(err)
	}
}

// TestLongStorageRollbackIsReportedToReaders restores the storage from a copy. Everyone who saw lost messages is notified and receives
// the new ones: direct and relayed clients that stay open, and programs that resume from a saved position.
func TestLongStorageRollbackIsReportedToReaders(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	file := fmt.Sprintf("partitions/%03d.db", membership.Partition("go"))
	for name, c := range map[string]struct {
		inNATS     bool
		endRouters bool                                      // routers also stop during the restore
		allRun     bool                                      // not even the shard stops
		putBack    func(t *testing.T, stored, copied string) // nil: restore all storage
	}{
		"one room file, under a shard that runs": {allRun: true, putBack: func(t *testing.T, stored, copied string) {
			for _, end := range []string{"", "-wal", "-shm"} {
				if err := os.Remove(filepath.Join(stored, file) + end); err != nil {
					t.Fatal(err)
				}
			}
			for _, end := range []string{"", "-wal"} {
				b, err := os.ReadFile(filepath.Join(copied, file) + end)
				if err == nil {
					err = os.WriteFile(filepath.Join(stored, file)+end, b, 0o600)
				}
				if err != nil {
					t.Fatal(err)
				}
			}
		}},
		"the data directory": {endRouters: true},
		"NATS streams":       {inNATS: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, copied := t.TempDir(), t.TempDir()
			stored, where := dir, []string{"--data", dir, "--gossip", "127.0.0.1:0"}
			stop, again := func() {}, func() {}
			if c.inNATS {
				server := natstest.Start(t, natstest.Config{})
				stored, stop, again = server.Config.Dir, server.Stop, func() { server.Start(t) }
				where = append(where, "--store", server.URL())
			}
			router, public := freeAddr(t), freeAddr(t)
			commands := [][]string{
				{"shard", "--name", "s1"},
				{"router", "--http", "", "--listen", router},
				{"router", "--http", "", "--listen", public, "--public", public},
			}
			running := make([]*process, len(commands))
			ends := running[:1]
			if c.endRouters {
				ends = running
			}
			startAll := func() {
				for i, command := range commands {
					if running[i] == nil {
						running[i] = start(t, append(command, where...)...)
					}
				}
			}
			// down stops the processes, and calls change while nothing writes to the storage.
			down := func(change func()) {
				if c.allRun {
					change()
					return
				}
				for i, p := range ends {
					p.signal(syscall.SIGTERM)
					<-p.exited
					ends[i] = nil
				}
				stop()
				change()
				again()
				startAll()
			}
			startAll()
			readers := []*client.Session{connectTo(t, "ada", router), connectRestricted(t, "bob", public)}
			for _, s := range readers {
				if err := s.Join(t.Context(), "go", client.FromStart); err != nil {
					t.Fatal(err)
				}
			}
			sendMessages(t, router, "go", "kept1", "kept2", "kept3")
			down(func() { replaceDir(t, copied, stored) })
			sendMessages(t, router, "go", "lost1", "lost2", "lost3")
			var saved client.Message
			for _, s := range readers {
				saved = awaitEvent(t, s, func(m client.Message) bool { return m.Content == "lost3" })
			}
			down(func() {
				if c.putBack == nil {
					replaceDir(t, stored, copied)
				} else {
					c.putBack(t, stored, copied)
				}
			})
			if c.allRun {
				awaitLog(t, running[0], "a room file in use was removed or replaced")
			}
			sendMessages(t, router, "go", "new1", "new2", "new3")
			for i, s := range readers {
				if cut := awaitEvent(t, s, func(client.Cut) bool { return true }); cut.At != 3 {
					t.Errorf("reader %d: the store has lost what came after %d", i, cut.At)
				}
				for seq := uint64(4); seq <= 6; seq++ {
					awaitEvent(t, s, func(m client.Message) bool {
						if want := fmt.Sprint("new", seq-3); m.Seq != seq || m.Content != want {
							t.Errorf("reader %d got %q as %d, want %q as %d", i, m.Content, m.Seq, want, seq)
						}
						return true
					})
				}
			}
			out, errs, code := px("tail", "--router", router, "--room", "go", "--no-follow", "--json", "--since", fmt.Sprintf("%d@%d", saved.Seq, saved.Epoch))
			if code != 0 || strings.Count(out, `"content":"new`) != 3 || !strings.Contains(errs, "lost the messages after #3, up to #6") {
				t.Errorf("px tail --since exited with %d: %s%s", code, out, errs)
			}
			if now := time.Now().UnixMilli(); saved.Epoch > uint64(now) {
				t.Errorf("epoch %d is later than %d", saved.Epoch, now)
			}
		})
	}
}
