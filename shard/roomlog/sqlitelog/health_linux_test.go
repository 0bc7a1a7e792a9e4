package sqlitelog

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// The store is stuck if no room with messages is writable. If there are no such rooms, it is stuck if no room could
// store a first message.
func TestInspectReportsWhetherStoreIsWritable(t *testing.T) {
	const talk, quiet = "/partitions/003.db", "/partitions/004.db" // a room with a message, and one without
	readOnly := func(paths ...string) func(string) error {
		return func(dir string) error {
			var errs []error
			for _, path := range paths {
				errs = append(errs, os.Chmod(dir+path, 0o555))
			}
			return errors.Join(errs...)
		}
	}
	for name, c := range map[string]struct {
		messages, rooms bool
		spoil           func(dir string) error
		stuck           bool
		says            string // substring of the first fault; empty for none
	}{
		"all is well":                       {true, true, readOnly(), false, ""},
		"a new cluster":                     {false, false, readOnly(), false, ""},
		"a quiet room cannot be written to": {true, true, readOnly(quiet), false, "1 of the room files"},
		"the only talk cannot go on":        {true, true, readOnly(talk), true, "1 of the room files"},
		"none was used, others can be":      {false, true, readOnly(talk, quiet), false, "2 of the room files"},
		"none was used, none can be":        {false, true, readOnly(talk, quiet, "/partitions"), true, "px cannot create room files"},
		"a new cluster that can make none":  {false, false, readOnly("/partitions"), true, "px cannot create room files"},
		"no directory":                      {true, true, func(dir string) error { return os.RemoveAll(dir + "/partitions") }, true, "partitions is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := sharedDir(t)
			chownAll(t, dir, nobody)
			asNobody(t, func() {
				l := open(t, dir)
				if c.rooms {
					own := acquireWithRoom(t, l, 3)
					acquireWithRoom(t, l, 4)
					if c.messages {
						if err := l.Append(t.Context(), 3, own.Epoch, []roomlog.Record{{Room: "r3", Seq: 1, Kind: roomlog.KindMessage}}); err != nil {
							t.Error(err)
						}
					}
				}
				l.CloseIdle(3)
				l.CloseIdle(4)
			})
			if err := c.spoil(dir); err != nil {
				t.Fatal(err)
			}
			asNobody(t, func() {
				l := openAgain(t, dir)
				for range 2 {
					h := l.Inspect(t.Context())
					if h.Stuck != c.stuck || c.says == "" && len(h.Faults) > 0 || c.says != "" && (len(h.Faults) == 0 || !strings.Contains(h.Faults[0].What, c.says) || h.Faults[0].Remedy == "") {
						t.Errorf("%+v", h)
					}
				}
			})
		})
	}
}

// openAgain opens a log whose directory may have lost its rooms since it was opened.
func openAgain(t *testing.T, dir string) *Log {
	t.Helper()
	if _, err := os.Stat(dir + "/partitions"); err == nil {
		return open(t, dir)
	}
	if err := os.Mkdir(dir+"/partitions", 0o700); err != nil {
		t.Error(err)
	}
	l := open(t, dir)
	if err := os.Remove(dir + "/partitions"); err != nil {
		t.Error(err)
	}
	return l
}

// Inspect does not disturb writers or leave files behind. If a partition's file is removed, appends fail, and the
// file is not recreated.
func TestInspectIsHarmlessAndDetectsMissingFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock keeps idle files from being closed
		l := open(t, t.TempDir())
		own := acquireWithRoom(t, l, 3)
		path := l.dir + "/partitions/003.db"
		post := func(seq uint64) error {
			return l.Append(t.Context(), 3, own.Epoch, []roomlog.Record{{Room: "r3", Seq: seq, Kind: roomlog.KindMessage}})
		}
		before := listDir(t, l.dir+"/partitions")
		if h := l.Inspect(t.Context()); h.Stuck || len(h.Faults) > 0 || h.DiskSize == 0 || h.DiskFree > h.DiskSize {
			t.Errorf("%+v", h)
		}
		if after := listDir(t, l.dir+"/partitions"); !slices.Equal(before, after) {
			t.Errorf("there were %q, and then %q", before, after)
		}
		if err := post(1); err != nil {
			t.Error(err)
		}
		for _, end := range []string{"", "-wal", "-shm"} {
			if err := os.Rename(path+end, path+end+".away"); err != nil {
				t.Fatal(err)
			}
		}
		if h := l.Inspect(t.Context()); !h.Stuck || len(h.Faults) != 1 || h.Faults[0].Kind != comms.FaultStoreMissing ||
			!strings.Contains(h.Faults[0].What, "1 of the room files are missing, the first is "+path) {
			t.Errorf("%+v", h)
		}
		if err := post(2); !errors.Is(err, roomlog.ErrRefused) {
			t.Errorf("a message went to a file that is not there any more: %v", err)
		}
		if _, err := l.Rooms(t.Context(), 3, "", 10); err == nil {
			t.Error("Rooms succeeded although the partition's file was removed")
		}
		for _, end := range []string{"", "-wal", "-shm"} {
			if err := os.Rename(path+end+".away", path+end); err != nil {
				t.Fatal(err)
			}
		}
		if err := post(2); !errors.Is(err, roomlog.ErrLostTail) { // the restored file may be an old copy
			t.Error(err)
		}
		var err error
		if own, err = l.Acquire(t.Context(), 3, own, own); err != nil {
			t.Fatal(err)
		}
		if err := post(2); err != nil {
			t.Error(err)
		}
		if at, _, err := l.Head(t.Context(), 3, "r3"); err != nil || at.Seq != 2 {
			t.Errorf("%+v, %v", at, err)
		}
	})
}
