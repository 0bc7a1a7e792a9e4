package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestLogFileIsRotated checks that the limit holds across restarts and that the newest records are kept.
func TestLogFileIsRotated(t *testing.T) {
	path := filepath.Join(t.TempDir(), "px.log")
	const limit, records = 1000, 500
	for i := range records {
		l, err := OpenLogFile(path, limit)
		if err != nil {
			t.Fatal(err)
		}
		for j := range 3 {
			if _, err := fmt.Fprintf(l, "record %d.%d\n", i, j); err != nil {
				t.Fatal(err)
			}
		}
		l.Close()
	}
	var kept string
	for _, name := range []string{path + ".1", path} {
		b, err := os.ReadFile(name)
		if err != nil || len(b) > limit {
			t.Errorf("%s has %d bytes, %v", name, len(b), err)
		}
		kept += string(b)
	}
	lines := strings.Split(strings.TrimSpace(kept), "\n")
	if len(kept) < limit || len(lines) < 50 || lines[len(lines)-1] != "record 499.2" || lines[len(lines)-50] != "record 483.1" {
		t.Errorf("%d bytes are kept, which end with %.200q", len(kept), lines[max(0, len(lines)-50):])
	}
	if files, _ := filepath.Glob(path + "*"); len(files) != 2 {
		t.Errorf("there are %s", files)
	}
}

// TestLogRotationPreservesDevicesAndSymlinks checks that a device is never renamed, and that a symbolic link remains a link.
func TestLogRotationPreservesDevicesAndSymlinks(t *testing.T) {
	for name, files := range map[string]int{os.DevNull: 1, "elsewhere": 3} {
		dir := t.TempDir()
		link, target := filepath.Join(dir, "px.log"), name
		if name != os.DevNull {
			target = filepath.Join(dir, name)
		}
		if err := os.Symlink(target, link); err != nil {
			t.Skip(err)
		}
		if target != os.DevNull {
			if err := os.WriteFile(target, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		l, err := OpenLogFile(link, 10)
		if err != nil {
			t.Fatal(err)
		}
		for range 5 {
			if _, err := l.Write([]byte("a record\n")); err != nil {
				t.Fatal(err)
			}
		}
		l.Close()
		got, _ := os.ReadDir(dir)
		if to, err := os.Readlink(link); to != target || len(got) != files {
			t.Errorf("%s: the link leads to %q, %v; there are %v", target, to, err, got)
		}
	}
}
