package sqlitelog

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// networkTypes names the kernel's network file systems, by statfs type.
var networkTypes = map[uint32]string{
	unix.NFS_SUPER_MAGIC: "NFS", unix.SMB_SUPER_MAGIC: "SMB", unix.SMB2_SUPER_MAGIC: "SMB", unix.CIFS_SUPER_MAGIC: "SMB",
	unix.CEPH_SUPER_MAGIC: "CephFS", unix.V9FS_MAGIC: "9p", unix.AFS_SUPER_MAGIC: "AFS", unix.AFS_FS_MAGIC: "AFS",
	unix.CODA_SUPER_MAGIC: "Coda", unix.NCP_SUPER_MAGIC: "NCP",
	0x0bd00bd0: "Lustre", 0x47504653: "GPFS", 0x19830326: "BeeGFS", 0x20030528: "OrangeFS", 0xaad7aaea: "PanFS", 0x786f4256: "VirtualBox shared folder",
}

// blockSize returns the size of the blocks that statfs counts. Bsize is only the preferred I/O size, which is 256
// times larger on virtiofs, as used by containers on macOS.
func blockSize(st *unix.Statfs_t) uint64 {
	if st.Frsize > 0 {
		return uint64(st.Frsize)
	}
	return uint64(st.Bsize)
}

// rejectNetworkFileSystem rejects network file systems.
func rejectNetworkFileSystem(dir string) error {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return fmt.Errorf("cannot determine the file system of data directory %s: %w", dir, err)
	}
	kind := networkTypes[uint32(st.Type)]
	if uint32(st.Type) == unix.FUSE_SUPER_MAGIC {
		kind = networkFUSE(dir)
	}
	if kind != "" {
		return networkFileSystemError(dir, kind)
	}
	return nil
}

// networkFUSE returns the name of the FUSE program that serves dir if it is a network file system, and "" if it is
// local or unknown.
func networkFUSE(dir string) string {
	info, err := os.Stat(dir)
	if err != nil {
		return ""
	}
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return ""
	}
	device := info.Sys().(*syscall.Stat_t).Dev
	return networkMount(string(mounts), fmt.Sprintf("%d:%d", unix.Major(device), unix.Minor(device)))
}

// networkMount implements networkFUSE for a device, given the content of /proc/self/mountinfo.
func networkMount(mountinfo, device string) string {
	for line := range strings.Lines(mountinfo) {
		before, after, _ := strings.Cut(line, " - ")
		fields, served := strings.Fields(before), strings.Fields(after)
		if len(fields) < 3 || fields[2] != device || len(served) < 2 {
			continue
		}
		program := strings.TrimPrefix(served[0], "fuse.")
		if program == "fuse" { // older programs prefix the source: "sshfs#ada@host:/dir"
			program, _, _ = strings.Cut(served[1], "#")
		}
		if slices.Contains(networkFUSEPrograms, strings.ToLower(program)) || strings.Contains(served[1], "://") {
			return program
		}
	}
	return ""
}
