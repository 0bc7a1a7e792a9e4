package backupdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
	"positivity-exchange/shard/roomlog/transfer"
)

// maxReserve is the free space that a backup leaves on its disk. On a small disk, it leaves a tenth.
const maxReserve = 2 << 30

// CheckSpace returns transfer.ErrNoSpace if writing that many bytes to dir would use the disk's reserve, which the
// cluster may need.
func CheckSpace(dir string, bytes int64) error {
	return service.AsCaller(dir, func() error {
		lacking, reserve := shortage(dir, bytes)
		if lacking <= 0 {
			return nil
		}
		return fmt.Errorf("%w, which must leave %s free on the disk of %q: delete older backups, or use another disk",
			transfer.ErrNoSpace, comms.FormatSize(reserve), dir)
	})
}

// shortage returns how many bytes must be deleted from dir's disk before that many can be written.
func shortage(dir string, bytes int64) (lacking, reserve int64) {
	free, size := sqlitelog.DiskSpace(dir)
	if size == 0 { // unknown
		return 0, 0
	}
	reserve = int64(min(size/10, maxReserve))
	return reserve + bytes - int64(free), reserve
}

// makeSpaceForExport deletes old exports until the new one fits. If they are too small, it first deletes copies of
// uploaded files that the cluster has intact. If all of that is not enough, it deletes nothing and returns false.
func (b *backup) makeSpaceForExport(ctx context.Context) (isFreed bool, err error) {
	var size byteCounter
	_, err = transfer.Export(ctx, b.log, &size, b.transfer)
	if _, isIncomplete := errors.AsType[*transfer.IncompleteError](err); err != nil && !isIncomplete {
		return false, err
	}
	lacking, _ := shortage(b.Dir, int64(size))
	lacking = max(lacking, 1) // The export has not fitted, and the disk allocates whole blocks.
	var copies []roomlog.Attachment
	old, isEnough := b.oldExports(lacking)
	if !isEnough {
		var bytes int64
		if copies, bytes, err = transfer.SpareCopies(ctx, b.log, b.files(), b.transfer, lacking); err != nil {
			return false, err
		}
		if old, isEnough = b.oldExports(lacking - bytes); !isEnough {
			return false, nil
		}
	}
	for _, a := range copies {
		if err := b.files().Delete(ctx, a.Key); err != nil {
			return false, err
		}
	}
	err = b.deleteForSpace(old)
	return err == nil, err
}

// oldExports returns the oldest exports that together have that many bytes. It never includes the newest complete one.
func (b *backup) oldExports(bytes int64) (old []fs.FileInfo, isEnough bool) {
	for all := b.exports(weekdayExports); bytes > 0 && len(all) > 1; all = all[1:] {
		old = append(old, all[0])
		bytes -= all[0].Size()
	}
	return old, bytes <= 0
}

func (b *backup) deleteForSpace(exports []fs.FileInfo) error {
	for _, export := range exports {
		b.note("deleting %s to make space for the backup", b.path(export.Name()))
		if err := b.removeExport(export.Name()); err != nil {
			return err
		}
	}
	return nil
}

// byteCounter is a writer that only counts.
type byteCounter int64

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}
