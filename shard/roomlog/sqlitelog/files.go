package sqlitelog

import (
	"path/filepath"

	"positivity-exchange/comms/server/filestore"
)

// Files implements roomlog.FileStorer. Files are kept beside the databases, so that they do not slow down erasure.
func (l *Log) Files() filestore.Store { return l.uploads }

func (l *Log) uploadsDir() filestore.Dir {
	path := filepath.Join(l.dir, "files")
	return filestore.Dir{Path: path, Sizes: &filestore.SizeCache{}, DiskSpace: func() (free, size uint64) {
		if free, size = DiskSpace(path); size == 0 { // The directory does not exist before the first upload.
			return DiskSpace(l.dir)
		}
		return free, size
	}}
}

// PredatesFiles implements roomlog.FileStorer.
func (l *Log) PredatesFiles() bool {
	f, err := readCluster(l.clusterPath())
	return err != nil || !f.Uploads
}
