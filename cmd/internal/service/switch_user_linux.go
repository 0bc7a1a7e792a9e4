package service

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// SwitchToOwner makes a process that runs as root act as the owner of path, so that the files that it creates belong to
// that user. It does nothing for other processes. SwitchBack ends the switch.
func SwitchToOwner(path string) error {
	var stat unix.Stat_t
	if os.Geteuid() != 0 || unix.Stat(path, &stat) != nil || stat.Uid == 0 {
		return nil
	}
	if err := switchTo(int(stat.Uid), int(stat.Gid)); err != nil {
		return fmt.Errorf("cannot switch to the owner of %s (UID %d): %w", path, stat.Uid, err)
	}
	return nil
}

// SwitchToUser is like SwitchToOwner for the system user with the given name.
func SwitchToUser(name string) error {
	account, err := user.Lookup(name)
	if err != nil || os.Geteuid() != 0 || account.Uid == "0" {
		return err
	}
	uid, _ := strconv.Atoi(account.Uid) // On Linux, the IDs are numbers.
	gid, _ := strconv.Atoi(account.Gid)
	if err := switchTo(uid, gid); err != nil {
		return fmt.Errorf("cannot switch to the system user %s: %w", name, err)
	}
	return nil
}

func switchTo(uid, gid int) error {
	return errors.Join(syscall.Setgroups(groupsOf(uid)), syscall.Setegid(gid), syscall.Seteuid(uid))
}

// groupsOf returns the groups of a user, which may give access to files such as TLS keys.
func groupsOf(uid int) (groups []int) {
	account, err := user.LookupId(strconv.Itoa(uid))
	if err != nil {
		return nil
	}
	ids, _ := account.GroupIds() // Without them, the user has less access, not more.
	for _, id := range ids {
		if gid, err := strconv.Atoi(id); err == nil {
			groups = append(groups, gid)
		}
	}
	return groups
}

// IsSwitched reports whether SwitchToOwner is in effect.
func IsSwitched() bool { return os.Getuid() == 0 && os.Geteuid() != 0 }

// SwitchBack makes the process act as root again after SwitchToOwner.
func SwitchBack() error {
	if !IsSwitched() {
		return nil
	}
	return errors.Join(syscall.Seteuid(0), syscall.Setegid(os.Getgid()), syscall.Setgroups(nil))
}

// AsCaller runs access, which reads or writes path, with the file permissions that the process had before
// SwitchToOwner. If path or its directory belongs to the owner, as the backup directory does, access runs as the owner
// instead. Other goroutines, including those that access starts, always keep the owner's permissions.
func AsCaller(path string, access func() error) error {
	if !IsSwitched() || isOwnedByEffectiveUser(path) {
		return access()
	}
	runtime.LockOSThread() // The IDs for file access belong to one thread.
	defer runtime.UnlockOSThread()
	err := errors.Join(unix.Setfsuid(0), unix.Setfsgid(os.Getgid()))
	if err == nil {
		err = access()
	}
	return errors.Join(err, unix.Setfsgid(os.Getegid()), unix.Setfsuid(os.Geteuid()))
}

// isOwnedByEffectiveUser checks path or, if that does not exist, the nearest directory above it.
func isOwnedByEffectiveUser(path string) bool {
	for {
		var stat unix.Stat_t
		err := unix.Lstat(path, &stat)
		if !errors.Is(err, unix.ENOENT) || path == filepath.Dir(path) {
			return err == nil && int(stat.Uid) == os.Geteuid()
		}
		path = filepath.Dir(path)
	}
}
