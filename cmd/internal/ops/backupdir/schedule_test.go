package backupdir

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/cmd/internal/app"
)

func TestNightlyRetriesHourlyAndThenRunsAfterEachMidnight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2001, 1, 1, 12, 0, 0, 0, time.Local)))
		ctx, cancel := context.WithTimeout(t.Context(), 48*time.Hour)
		defer cancel()
		dir, runs := t.TempDir(), ""
		Nightly(ctx, dir, t.TempDir(), func() bool {
			isFirst := runs == ""
			runs += time.Now().Add(-time.Second).Format("Mon 15,")
			if isFirst { // This backup fails.
				return false
			}
			path := filepath.Join(dir, time.Now().Format("rooms-Mon.jsonl"))
			if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, time.Now(), time.Now())); err != nil {
				t.Fatal(err)
			}
			return false
		})
		if want := "Mon 12,Mon 13,Tue 00,Wed 00,"; runs != want {
			t.Errorf("got backups at %s; want %s", runs, want)
		}
	})
}

func TestOnlyTheFirstBackupIgnoresTodaysExport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2001, 1, 1, 12, 0, 0, 0, time.Local)))
		dir, data, runs := t.TempDir(), t.TempDir(), 0
		path := filepath.Join(dir, "rooms-Mon.jsonl")
		err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, time.Now(), time.Now()))
		for range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Hour)
			Nightly(ctx, dir, data, func() (isSkipped bool) {
				runs++
				if runs == 1 {
					return true
				}
				err = errors.Join(err, app.ScheduleBackups(data))
				return false
			})
			cancel()
		}
		if runs != 2 || err != nil {
			t.Errorf("two starts made %d attempts (%v), want a skipped one and a backup", runs, err)
		}
	})
}
