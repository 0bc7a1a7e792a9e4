package app

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOnlyScheduledBackupsCauseFaults(t *testing.T) {
	now := time.Now()
	for _, test := range []struct {
		hoursAgo map[string]int
		isFault  bool
	}{
		{nil, false},
		{map[string]int{backupDoneFile: 100}, false},
		{map[string]int{backupDoneFile: 100, backupScheduledFile: 1}, false},
		{map[string]int{backupDoneFile: 26, backupScheduledFile: 100}, false},
		{map[string]int{backupDoneFile: 31, backupScheduledFile: 100}, true},
		{map[string]int{backupScheduledFile: 31}, true},
		{map[string]int{backupDoneFile: 24, backupFailedFile: 0, backupScheduledFile: 100}, true},
		{map[string]int{backupDoneFile: 1, backupFailedFile: 2, backupScheduledFile: 100}, false},
		{map[string]int{backupFailedFile: 2}, false},
	} {
		dir := t.TempDir()
		for name, hours := range test.hoursAgo {
			path, at := filepath.Join(dir, name), now.Add(-time.Duration(hours)*time.Hour)
			if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, at, at)); err != nil {
				t.Fatal(err)
			}
		}
		if _, faults := checkBackups(dir, now); (len(faults) > 0) != test.isFault {
			t.Errorf("%v: got the faults %v, want one: %v", test.hoursAgo, faults, test.isFault)
		}
	}
}
