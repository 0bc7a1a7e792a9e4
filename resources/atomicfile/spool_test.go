package atomicfile

import (
	"path/filepath"
	"runtime"
	"testing"
)

func TestSpoolFallsBackToTheHomeDirectory(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("other variables name these directories")
	}
	home := t.TempDir()
	missing := filepath.Join(home, "missing")
	t.Setenv("TMPDIR", missing)
	t.Setenv("HOME", home)
	for _, dir := range []string{"", missing} {
		spool, err := NewSpool(dir)
		if err != nil || filepath.Dir(spool.Name()) != home || spool.Close() != nil {
			t.Errorf("NewSpool(%q) = %v, %v, want a file in %s", dir, spool, err, home)
		}
	}
	t.Setenv("HOME", missing)
	if _, err := NewSpool(""); err == nil {
		t.Error("NewSpool succeeded without a usable directory")
	}
}
