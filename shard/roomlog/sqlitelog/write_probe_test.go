package sqlitelog

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
)

// A probe writes new files, which is too expensive for a health check that runs every 2 s.
func TestInspectProbesOnlyPeriodicallyOrAfterErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := open(t, t.TempDir())
		dir := l.partitionsDir()
		must := func(err error) {
			if err != nil {
				t.Error(err)
			}
		}
		for i, look := range []struct {
			about  string
			before func()
			tries  bool
		}{
			{"the first", func() {}, true},
			{"soon after", func() { time.Sleep(2 * time.Second) }, false},
			{"long after", func() { time.Sleep(probeInterval) }, true},
			{"nothing has happened", func() {}, false},
			{"a room file could not be opened", func() {
				must(os.WriteFile(filepath.Join(dir, "007.db"), []byte("no database"), 0o600))
				if _, err := l.Owner(t.Context(), 7); err == nil {
					t.Error("a damaged file has an owner")
				}
				must(os.Remove(filepath.Join(dir, "007.db")))
			}, true},
			{"a heartbeat could not be written", func() {
				roll := filepath.Join(l.dir, "roll")
				must(os.Rename(roll, roll+".away"))
				if l.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "1"}) == nil {
					t.Error("a heartbeat went to a directory that is not there")
				}
				must(os.Rename(roll+".away", roll))
			}, true},
			{"the directory is another one", func() {
				must(os.Rename(dir, dir+".away"))
				must(os.Mkdir(dir, 0o700))
			}, true},
			{"it stays that one", func() {}, false},
		} {
			look.before()
			longAgo := time.Unix(0, 0)
			must(os.Chtimes(dir, longAgo, longAgo))
			if h := l.Inspect(t.Context()); len(h.Faults) > 0 {
				t.Errorf("inspection %d: %+v", i+1, h)
			}
			info, err := os.Stat(dir)
			must(err)
			if tried := !info.ModTime().Equal(longAgo); tried != look.tries {
				t.Errorf("inspection %d, %s: probed %t, want %t", i+1, look.about, tried, look.tries)
			}
		}
	})
}
