package sqlitelog

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// fileFingerprint identifies a file or directory by inode and creation time, which differ for any file-level copy. A disk
// snapshot has the same fingerprint: the device number would distinguish it, but changes when a host or container
// restarts. createdAt is the creation time, or zero if the file system or the kernel does not report it.
func fileFingerprint(path string) (fingerprint string, createdAt time.Time, err error) {
	var st unix.Statx_t
	err = unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &st)
	// Linux before 4.11 lacks statx, and the seccomp filters of old container engines reject it.
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) {
		var basic unix.Stat_t
		err = unix.Stat(path, &basic)
		st.Ino = basic.Ino
	}
	if err != nil {
		return "", time.Time{}, fmt.Errorf("cannot inspect %s in the data directory: %w", path, err)
	}
	if st.Mask&unix.STATX_BTIME != 0 {
		createdAt = time.Unix(st.Btime.Sec, int64(st.Btime.Nsec))
	}
	return fmt.Sprintf("%d-%d.%09d", st.Ino, st.Btime.Sec, st.Btime.Nsec), createdAt, nil
}
