package sqlitelog

import "fmt"

// networkFUSEPrograms lists FUSE programs that serve network file systems, by mount subtype, as in "fuse.sshfs".
var networkFUSEPrograms = []string{
	"sshfs", "glusterfs", "ceph", "ceph-fuse", "lustre", "mfs", "moosefs", "lizardfs", "saunafs", "juicefs", "seaweedfs", "beegfs", "xtreemfs",
	"davfs", "davfs2", "curlftpfs", "smbnetfs", "nfs", "fuse-nfs", "afuse", "rclone", "s3fs", "goofys", "mountpoint-s3", "gcsfuse", "blobfuse", "blobfuse2",
	"ossfs", "cosfs", "obsfs", "hdfs", "fuse_dfs", "gvfsd-fuse", "kio-fuse",
}

// networkFileSystemError returns the error for a directory on a network file system. SQLite's locks may not work across hosts
// there, and its shared memory never does.
func networkFileSystemError(dir, kind string) error {
	return fmt.Errorf("data directory %s is on a network file system (%s), which can corrupt SQLite files: copy it to a local disk and set --data; for shards on several hosts, use NATS with --store. If the disk is actually local, such as a gVisor volume, add --local-disk", dir, kind)
}
