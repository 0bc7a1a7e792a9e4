package transfer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// A file that a cluster lacks may be in another folder of the bucket: one that the cluster has forgotten, or that of the
// cluster from which it was restored. Nothing in this file changes such a folder.

// OtherFolders returns the folders of the bucket that the cluster does not use, the newest first.
func OtherFolders(ctx context.Context, log roomlog.Log) ([]string, error) {
	tiered := roomlog.Tiered(log)
	p, _, err := tiered.Embedded.Placement(ctx)
	if err != nil {
		return nil, err
	}
	names, err := tiered.Bucket.Folders(ctx)
	slices.Reverse(names)
	return slices.DeleteFunc(names, func(name string) bool { return name == p.Folder }), err
}

// FullestFolders returns those of the folders that have the most of the wanted files, and that number, unless it is 0.
func FullestFolders(ctx context.Context, bucket filestore.Bucket, names []string, wanted []FileFault) (fullest []string, most int, err error) {
	for _, name := range names {
		folder, found := bucket.Folder(name), 0
		keys, listErr := folder.List(ctx, "")
		for _, f := range wanted {
			_, isThere := slices.BinarySearchFunc(keys, f.Key, filestore.Key.Compare)
			if listErr != nil { // Downloads may work although listings do not.
				_, err := folder.Stat(ctx, f.Key)
				if err != nil && !errors.Is(err, filestore.ErrNotFound) {
					return nil, 0, err
				}
				isThere = err == nil
			}
			if isThere {
				found++
			}
		}
		if found > most {
			fullest, most = nil, found
		}
		if found == most && found > 0 {
			fullest = append(fullest, name)
		}
	}
	return fullest, most, nil
}

// RecoverFrom copies the report's lost files from other folders of the bucket, and updates the report.
func (r *FileReport) RecoverFrom(ctx context.Context, log roomlog.Log, names []string) error {
	r.Recovered = map[string]int{}
	for _, faults := range []*[]FileFault{&r.Lost, &r.Accepted} {
		var left []FileFault
		for i, f := range *faults {
			fault, err := r.recoverFile(ctx, roomlog.Tiered(log), names, f)
			if err != nil {
				*faults = append(left, (*faults)[i:]...)
				return err
			}
			if fault != nil {
				left = append(left, FileFault{f.Attachment, fault})
			}
		}
		*faults = left
	}
	return r.recordLosses(ctx, log, Options{})
}

// recoverFile copies a file from the first folder that has it intact. Otherwise it returns why the file is still lost.
func (r *FileReport) recoverFile(ctx context.Context, cluster *filestore.Tiered, names []string, f FileFault) (fault, err error) {
	fault = f.Err
	for _, name := range names {
		folder := cluster.Bucket.Folder(name)
		switch err := verify(ctx, folder, f.Attachment); {
		case err == nil:
			if err := r.store(ctx, cluster, folder, f.Attachment, filestore.ErrNotFound); err != nil {
				return nil, err
			}
			r.Recovered[name]++
			return nil, nil
		case !filestore.IsFileFault(err):
			return nil, err
		case !errors.Is(err, filestore.ErrNotFound):
			fault = fmt.Errorf("in the folder %s: %w", name, err)
		}
	}
	return fault, nil
}
