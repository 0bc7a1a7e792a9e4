//go:build darwin || freebsd || netbsd

package sqlitelog

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// fileFingerprint identifies a file or directory by inode and creation time, which differ for any file-level copy. A disk
// snapshot has the same fingerprint: the device number would distinguish it, but changes when a host or container
// restarts. createdAt is the creation time.
func fileFingerprint(path string) (fingerprint string, createdAt time.Time, err error) {
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		return "", time.Time{}, fmt.Errorf("cannot inspect %s in the data directory: %w", path, err)
	}
	return fmt.Sprintf("%d-%d.%09d", st.Ino, st.Btim.Sec, st.Btim.Nsec), time.Unix(st.Btim.Unix()), nil
}
