package backupdir

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// FindExport returns the export with which to repair a cluster. backup is an export, or a directory, of whose exports
// the newest complete one is best. Those of other clusters do not count.
func FindExport(ctx context.Context, backup string, log roomlog.Log, partitions int) (path string, err error) {
	paths, contents := []string{backup}, map[string]transfer.Contents{}
	err = service.AsCaller(backup, func() error {
		info, err := os.Stat(backup)
		if err == nil && info.IsDir() {
			paths, err = Exports(backup)
		}
		for _, path := range paths {
			if c, readErr := transfer.ReadContents(path, partitions); readErr == nil {
				contents[path] = c
			} else if path == backup {
				return cmp.Or(err, readErr)
			}
		}
		return err
	})
	if err != nil {
		return "", fmt.Errorf("cannot read the backup %s: %w", backup, err)
	}
	for _, candidate := range paths {
		c, isReadable := contents[candidate]
		best := contents[path]
		isBetter := path == "" || best.Damaged && !c.Damaged || best.Damaged == c.Damaged && c.Newest.After(best.Newest)
		if !isReadable || !isBetter {
			continue
		}
		if isRelated, err := c.IsRelatedToLog(ctx, log, partitions); err != nil && c.Storage() != log.Identity() {
			return "", err
		} else if isRelated || err != nil {
			path = candidate
		}
	}
	if path == "" {
		return "", fmt.Errorf("%s has no export of this cluster: pass the directory of px backup, or a file of px export", backup)
	}
	return path, nil
}
