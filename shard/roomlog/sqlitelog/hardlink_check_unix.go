//go:build unix

package sqlitelog

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// rejectHardLinkedCopy rejects a copy whose partition files are hard links to the original's, as made by cp -l. Each directory
// would have its own write-ahead log for the same database, so each would overwrite the other's data.
func rejectHardLinkedCopy(partitionsDir string) error {
	files, err := listPartitionFiles(partitionsDir)
	if err != nil {
		return err
	}
	for _, partition := range files.partitions {
		path := filepath.Join(partitionsDir, fmt.Sprintf("%03d.db", partition))
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		if st, ok := info.Sys().(*syscall.Stat_t); ok && st.Nlink > 1 {
			return fmt.Errorf("%s is a hard link to a room file of another data directory, and px would damage both: copy the directory without links (cp -a) and start px on that copy", path)
		}
	}
	return nil
}
