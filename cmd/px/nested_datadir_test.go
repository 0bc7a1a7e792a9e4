package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNestedDataDirectories(t *testing.T) {
	type times = map[string]int64 // modification times by path
	withCopy := func(created, changed int64) times {
		return times{"cluster.json": 1, "partitions/001.db": 5, "old/cluster.json": created, "old/partitions/001.db": changed}
	}
	for name, c := range map[string]struct {
		files times
		want  string // the rejected subdirectory
	}{
		"empty":                       {},
		"a missing slash":             {times{"px/cluster.json": 1, "lost+found/1": 1}, "px"},
		"after a failed backup":       {times{"px/cluster.json": 1, "backup-failed": 1}, "px"},
		"an extracted archive":        {times{"var/lib/px/cluster.json": 1, "px.tar": 1}, "var/lib/px"},
		"a directory with other uses": {times{"px/cluster.json": 1, "work/notes": 1}, ""},
		"a second pass":               {withCopy(1, 6), "old"},
		"after a test start":          {times{"cluster.json": 9, "px/cluster.json": 1}, "px"},
		"the same name":               {times{"cluster.json": 9, "chat/cluster.json": 1}, "chat"},
		"a spare copy":                {withCopy(1, 5), ""},
		"a spare copy without times":  {withCopy(9, 9), ""},
	} {
		dir := filepath.Join(t.TempDir(), "chat")
		for file, seconds := range c.files {
			path, at := filepath.Join(dir, file), time.Unix(seconds, 0)
			err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600), os.Chtimes(path, at, at))
			if err != nil {
				t.Fatal(err)
			}
		}
		err := checkNotNested(dir)
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), filepath.Join(dir, c.want))) {
			t.Errorf("%s: got %v, want the subdirectory %q", name, err, c.want)
		}
	}
}

func TestDataThatARecoveryKeepsCausesNoWarning(t *testing.T) {
	for name, want := range map[string]bool{"px": true, "recovery": false, "old-m1": false} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, name, "partitions"), 0o700); err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		warnOfNested(&got, dir)
		if (got.Len() > 0) != want {
			t.Errorf("%s: got %q, want a warning: %t", name, &got, want)
		}
	}
}
