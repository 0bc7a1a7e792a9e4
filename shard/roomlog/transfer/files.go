package transfer

import (
	"context"
	"errors"
	"hash/crc32"
	"slices"
	"time"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// ExportFiles copies the log's files to a backup, verifies both copies against their messages, and replaces damaged
// copies in the backup. Files without a message are omitted. If some messages were skipped or unreadable, such files
// may be in use, and are copied without verification.
func ExportFiles(ctx context.Context, log roomlog.Log, backup filestore.Store, opts Options) (FileReport, error) {
	opts.applyDefaults()
	report := FileReport{Used: map[filestore.Key]bool{}}
	cluster, now := roomlog.Files(log), time.Now()
	var placement filestore.Placement
	if tiered := roomlog.Tiered(log); tiered != nil {
		placement, _, _ = tiered.Embedded.Placement(ctx) // Reading the files reports an error.
	}
	err := report.eachAttachment(ctx, log, opts, func(a roomlog.Attachment) error {
		report.Used[a.Key] = true
		verified, isSaved := storedAt(ctx, backup, a)
		_, isInCluster := storedAt(ctx, cluster, a)
		isSuspect := slices.Contains(placement.Lost, a.Key.ID())
		if isSaved && isInCluster && !isSuspect && !isDue(a.Key, verified, now, opts.VerifyInterval) {
			report.count(a)
			return nil
		}
		if !isSaved && isInCluster {
			if err := opts.CheckSpace(a.File.Size); err != nil {
				report.Omitted = append(report.Omitted, FileFault{a, ErrNoSpace})
				return nil
			}
		}
		fault := verify(ctx, cluster, a)
		if errors.Is(fault, filestore.ErrBucket) { // The file is not lost, and all others would fail too.
			return fault
		}
		if fault != nil && wasDeleted(ctx, log, a) {
			return nil
		}
		backupFault := verify(ctx, backup, a)
		switch {
		case fault == nil:
			return filestore.Classify(ctx, cluster, func() error { return report.store(ctx, backup, cluster, a, backupFault) })
		case backupFault == nil:
			report.OnlyInBackup = append(report.OnlyInBackup, FileFault{a, fault})
			if opts.VerifyInterval > 0 { // The file stays due, so that every backup reports it.
				report.count(a)
				return nil
			}
			return report.store(ctx, backup, backup, a, nil) // which keeps the only good copy from being pruned
		}
		return report.addLoss(ctx, log, FileFault{a, fault})
	})
	if err == nil {
		report.recordLosses(ctx, log, opts) //nolint:errcheck // a backup must succeed on storage that rejects writes
	}
	if err != nil || len(opts.Skip) == 0 && len(report.Unchecked) == 0 {
		return report, err
	}
	copier := filestore.NewCopier(backup, cluster)
	copier.Include = func(key filestore.Key) (bool, error) { return !report.Used[key], nil }
	rest, err := copier.Copy(ctx)
	report.Files += rest.Files
	report.Bytes += rest.Bytes
	return report, err
}

// storedAt returns when a file was last stored, and whether it is there with the right size. It does not read the file.
func storedAt(ctx context.Context, store filestore.Store, a roomlog.Attachment) (at time.Time, ok bool) {
	info, err := store.Stat(ctx, a.Key)
	return info.Uploaded, err == nil && info.Complete && info.Size == a.File.Size
}

// isDue reports whether a file must be verified again. Each file has its own moment in the interval, so that every
// backup reads a similar share, however many files were copied on one day.
func isDue(key filestore.Key, verified, now time.Time, interval time.Duration) bool {
	if interval == 0 {
		return true
	}
	offset := (interval >> 32) * time.Duration(crc32.ChecksumIEEE([]byte(key.Hash)))
	return !verified.Add(offset).Truncate(interval).Equal(now.Add(offset).Truncate(interval))
}

// SpareCopies returns files in a backup that the cluster has intact, and their size. It stops at the wanted size.
func SpareCopies(ctx context.Context, log roomlog.Log, backup filestore.Store, opts Options, want int64) ([]roomlog.Attachment, int64, error) {
	var report FileReport
	var spare []roomlog.Attachment
	err := report.eachAttachment(ctx, log, opts, func(a roomlog.Attachment) error {
		_, isSaved := storedAt(ctx, backup, a)
		if isSaved && report.Bytes < want && verify(ctx, roomlog.Files(log), a) == nil {
			spare = append(spare, a)
			report.count(a)
		}
		return nil
	})
	return spare, report.Bytes, err
}

// ImportFiles restores the missing and damaged files of the log's messages from a backup. The log may be in use. A
// backup that several exports share also has files that were deleted or uploaded later, which are not restored.
func ImportFiles(ctx context.Context, log roomlog.Log, backup filestore.Store, opts Options) (FileReport, error) {
	var report FileReport
	cluster := roomlog.Files(log)
	err := report.eachAttachment(ctx, log, opts, func(a roomlog.Attachment) error {
		fault := verify(ctx, cluster, a)
		if errors.Is(fault, filestore.ErrBucket) { // The file is not lost, and all others would fail too.
			return fault
		}
		if fault == nil {
			report.count(a)
			return nil
		}
		if wasDeleted(ctx, log, a) {
			return nil
		}
		if backupFault := verify(ctx, backup, a); backupFault != nil {
			return report.addLoss(ctx, log, FileFault{a, backupFault})
		}
		report.Restored = append(report.Restored, FileFault{a, fault})
		if opts.DryRun {
			return nil
		}
		return report.store(ctx, cluster, backup, a, fault)
	})
	if err != nil {
		return report, err
	}
	return report, report.recordLosses(ctx, log, opts)
}

// store copies a file that is intact in src. fault is what is wrong with the copy in dst, if anything.
func (r *FileReport) store(ctx context.Context, dst, src filestore.Store, a roomlog.Attachment, fault error) error {
	content, err := src.Open(ctx, a.Key)
	if err != nil {
		return err
	}
	defer content.Close()
	if fault != nil {
		keeper := dst // Put would keep what is there, except in a bucket.
		if tiered, ok := dst.(*filestore.Tiered); ok {
			keeper = tiered.Embedded
		}
		if err := keeper.Delete(ctx, a.Key); err != nil {
			return err
		}
	}
	if err := dst.Put(ctx, a.Key, a.File.Size, content); err != nil {
		return err
	}
	if errors.Is(fault, filestore.ErrUnreadable) { // The key may lack the permission to read.
		if err := verify(ctx, dst, a); err != nil {
			return err
		}
	}
	if fault != nil && !errors.Is(fault, filestore.ErrNotFound) {
		r.Repaired++
	}
	r.count(a)
	return nil
}

func (r *FileReport) count(a roomlog.Attachment) {
	r.Files++
	r.Bytes += a.File.Size
}
