package sqlitelog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestBlockSize(t *testing.T) {
	for name, c := range map[string]struct {
		st   unix.Statfs_t
		want uint64
	}{
		"ext4":          {unix.Statfs_t{Bsize: 4096, Frsize: 4096}, 4096},
		"virtiofs":      {unix.Statfs_t{Bsize: 1 << 20, Frsize: 4096}, 4096},
		"an old kernel": {unix.Statfs_t{Bsize: 4096}, 4096},
	} {
		if got := blockSize(&c.st); got != c.want {
			t.Errorf("%s: blocks have %d bytes, want %d", name, got, c.want)
		}
	}
}

// VACUUM makes a temporary copy of the database, and the system's temporary directory may be small, read-only or
// missing.
func TestLargeVacuumUsesPartitionsDirectory(t *testing.T) {
	testlevel.System(t) // It writes 65 MB several times.
	t.Parallel()
	l := open(t, filepath.Join(t.TempDir(), "o'clock"))
	acquireWithRoom(t, l, 7)
	p, err := l.openFile(7, false)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.withDB(func(db *pool) error {
		conn, err := db.Conn(t.Context())
		if err != nil {
			return err
		}
		defer conn.Close()
		if _, err := conn.ExecContext(t.Context(), "CREATE TABLE large (text BLOB); WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 65) INSERT INTO large SELECT zeroblob(1048576) FROM n"); err != nil {
			return err
		}
		done := make(chan error)
		go func() { done <- l.vacuum(t.Context(), conn) }()
		copies := map[string]bool{}
		for {
			select {
			case err := <-done:
				if !copies[l.partitionsDir()] {
					t.Errorf("copies were made in %v, want %s", copies, l.partitionsDir())
				}
				return err
			default:
			}
			files, err := os.ReadDir("/proc/self/fd")
			if err != nil {
				return err
			}
			for _, f := range files {
				if path, _ := os.Readlink("/proc/self/fd/" + f.Name()); strings.HasSuffix(path, " (deleted)") { // an open temporary file is unlinked; a closed one has no entry
					copies[filepath.Dir(path)] = true
				}
			}
		}
	}); err != nil {
		t.Fatal(err)
	}
}
