package service

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// writeLog opens the log file at path, and writes a third of its limit, followed by a line with a number.
func writeLog(t *testing.T, path string, number int) {
	t.Helper()
	l, err := OpenLogFile(path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := fmt.Fprintf(l, "%s\nrecord %d\n", strings.Repeat("x", maxLogMiB<<20/3), number); err != nil {
		t.Fatal(err)
	}
}

// TestLogFileIsRotated checks that the limit holds across restarts and that the newest records are kept.
func TestLogFileIsRotated(t *testing.T) {
	path := filepath.Join(t.TempDir(), "px.log")
	for i := range 7 {
		writeLog(t, path, i)
	}
	files, _ := filepath.Glob(path + "*")
	if len(files) != 2 {
		t.Fatalf("got %s, want the current file and one full one", files)
	}
	for i, want := range []string{"record 6\n", "record 5\n"} {
		b, err := os.ReadFile(files[i])
		if err != nil || len(b) > maxLogMiB<<20 || !strings.HasSuffix(string(b), want) {
			t.Errorf("%s has %d bytes, %v; want it to end with %q within the limit", files[i], len(b), err, want)
		}
		if info, err := os.Stat(files[i]); err != nil || runtime.GOOS != "windows" && info.Mode() != 0o600 {
			t.Errorf("%s: got %v, %v, want mode 0600", files[i], info, err)
		}
	}
}

func TestLogRotationPreservesSymlinks(t *testing.T) {
	dir := t.TempDir()
	link, target := filepath.Join(dir, "px.log"), filepath.Join(dir, "elsewhere")
	writeLog(t, target, 0)
	if err := os.Symlink(target, link); err != nil {
		t.Skip(err)
	}
	for i := range 3 {
		writeLog(t, link, i)
	}
	files, _ := os.ReadDir(dir)
	if to, err := os.Readlink(link); to != target || len(files) != 3 {
		t.Errorf("the link leads to %q, %v; there are %v", to, err, files)
	}
}

func TestDeviceIsNotRotated(t *testing.T) {
	l, err := OpenLogFile(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, isFile := l.(*os.File); !isFile {
		t.Errorf("got %T, want the device itself", l)
	}
}
