package transfer

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"time"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// FileFault describes a message whose file is missing or damaged.
type FileFault struct {
	roomlog.Attachment
	Err error // filestore.ErrNotFound, filestore.ErrDamaged, ErrNoSpace or a read error
}

func (f FileFault) String() string {
	return fmt.Sprintf("message %d in %s, %q: %v", f.Seq, f.Key.Room, f.File.Name, f.Err)
}

// FileReport is the result of comparing stored files with the messages that refer to them.
type FileReport struct {
	filestore.Summary             // the files that the destination has
	Repaired          int         // damaged files in the destination that were replaced
	Lost              []FileFault // files of which neither side has an intact copy, with the fault of the source
	OnlyInBackup      []FileFault // files that are intact in the backup, but not in the cluster
	Omitted           []FileFault // files for which the backup has no space
	Unchecked         []error     // why rooms could not be read to their end

	Used map[filestore.Key]bool // the files to which the messages refer; only ExportFiles sets it
}

// ExportFiles copies the log's files to a backup, verifies both copies against their messages, and replaces damaged
// copies in the backup. Files without a message are omitted. If some messages were skipped or unreadable, such files
// may be in use, and are copied without verification.
func ExportFiles(ctx context.Context, log roomlog.Log, backup filestore.Store, opts Options) (FileReport, error) {
	opts.applyDefaults()
	report := FileReport{Used: map[filestore.Key]bool{}}
	cluster, now := roomlog.Files(log), time.Now()
	err := report.eachAttachment(ctx, log, opts, func(a roomlog.Attachment) error {
		report.Used[a.Key] = true
		verified, isSaved := storedAt(ctx, backup, a)
		_, isInCluster := storedAt(ctx, cluster, a)
		if isSaved && isInCluster && !isDue(a.Key, verified, now, opts.VerifyInterval) {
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
			return report.store(ctx, backup, cluster, a, backupFault)
		case backupFault == nil:
			report.OnlyInBackup = append(report.OnlyInBackup, FileFault{a, fault})
			if opts.VerifyInterval > 0 { // The file stays due, so that every backup reports it.
				report.count(a)
				return nil
			}
			return report.store(ctx, backup, backup, a, nil) // which keeps the only good copy from being pruned
		}
		report.Lost = append(report.Lost, FileFault{a, fault})
		return nil
	})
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
			report.Lost = append(report.Lost, FileFault{a, backupFault})
			return nil
		}
		return report.store(ctx, cluster, backup, a, fault)
	})
	return report, err
}

// eachAttachment calls visit for each message with a file. It records unreadable rooms in r.Unchecked, and continues.
func (r *FileReport) eachAttachment(ctx context.Context, log roomlog.Log, opts Options, visit func(roomlog.Attachment) error) error {
	version, err := log.Version(ctx)
	if err != nil || version < roomlog.Version4 { // The first upload sets that version.
		return err
	}
	for partition := range opts.Partitions {
		if slices.Contains(opts.Skip, partition) {
			continue
		}
		for room, err := range roomlog.EachRoom(ctx, log, partition, "") {
			var attachments []roomlog.Attachment
			if err == nil {
				attachments, err = roomlog.Attachments(ctx, log, partition, room.Name)
			}
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err != nil {
				r.Unchecked = append(r.Unchecked, fmt.Errorf("partition %d: %w", partition, err))
			}
			for _, a := range attachments {
				err := visit(a)
				if errors.Is(err, filestore.ErrNotFound) && wasDeleted(ctx, log, a) { // while its file was being copied
					err = nil
				}
				if err := errors.Join(err, ctx.Err()); err != nil {
					return fmt.Errorf("the file of message %d in %s: %w", a.Seq, room.Name, err)
				}
			}
		}
		log.CloseIdle(partition)
	}
	return nil
}

// store copies a file that is intact in src. fault is what is wrong with the copy in dst, if anything.
func (r *FileReport) store(ctx context.Context, dst, src filestore.Store, a roomlog.Attachment, fault error) error {
	content, err := src.Open(ctx, a.Key)
	if err != nil {
		return err
	}
	defer content.Close()
	if fault != nil {
		// Put would keep what is there, except in a bucket.
		if err := dst.Delete(ctx, a.Key); err != nil && !errors.Is(err, filestore.ErrClaimPending) {
			return err
		}
	}
	if err := dst.Put(ctx, a.Key, a.File.Size, content); err != nil {
		return err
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

// verify returns an error unless a stored file matches the hash in its message.
func verify(ctx context.Context, store filestore.Store, a roomlog.Attachment) error {
	return filestore.CopyVerified(ctx, io.Discard, store, a.Key, a.File)
}

// wasDeleted reports whether a running cluster has removed a message, or closed its room, since the room was scanned.
func wasDeleted(ctx context.Context, log roomlog.Log, a roomlog.Attachment) bool {
	_, info, err := log.Head(ctx, a.Partition, a.Key.Room)
	if err != nil {
		return false
	}
	if info.IsClosed() || info.First > a.Seq {
		return true
	}
	records, err := log.Read(ctx, a.Partition, a.Key.Room, a.Seq, 1, maxLine)
	return err == nil && len(records) == 1 && records[0].IsDeleted()
}
