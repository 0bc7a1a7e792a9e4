package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// A store cannot show that a file is lost: its listing may be incomplete, and the cluster may have forgotten a folder. Only
// the messages show which files must exist. Checks, moves, backups and restores therefore all start from them.

const (
	// uncheckedID stands for the files of all unreadable rooms in filestore.Placement.Accepted.
	uncheckedID = "unreadable-rooms"
	// unreadableSuffix marks the accepted loss of a file that the bucket has, but cannot read.
	unreadableSuffix = "?"
	// maxAccepted keeps the placement within the size of a NATS message.
	maxAccepted = 50_000
)

// FileFault describes a message whose file is missing or damaged.
type FileFault struct {
	roomlog.Attachment
	Err error // filestore.ErrNotFound, ErrDamaged or ErrUnreadable; ErrNoSpace; or a read error
}

func (f FileFault) String() string {
	return fmt.Sprintf("message %d in %s, %q: %v", f.Seq, f.Key.Room, f.File.Name, f.Err)
}

// lossID identifies the loss in filestore.Placement.Accepted. An unreadable file has another ID than a missing one: it
// exists, so accepting its absence must not cover a passing failure of the bucket.
func (f FileFault) lossID() string {
	if errors.Is(f.Err, filestore.ErrUnreadable) {
		return f.Key.ID() + unreadableSuffix
	}
	return f.Key.ID()
}

// FileReport is the result of comparing stored files with the messages that refer to them.
type FileReport struct {
	filestore.Summary             // the files that the destination has
	Repaired          int         // damaged files in the destination that were replaced
	Lost              []FileFault // files of which neither side has an intact copy, with the fault of the source
	Accepted          []FileFault // like Lost, but the operator has accepted their loss
	Restored          []FileFault // files that ImportFiles has restored, with their former fault
	OnlyInBackup      []FileFault // files that are intact in the backup, but not in the cluster
	Omitted           []FileFault // files for which the backup has no space
	Unchecked         []error     // why rooms could not be read to their end

	Used      map[filestore.Key]bool // the files to which the messages refer; only ExportFiles sets it
	Recovered map[string]int         // by other folder of the bucket, how many files were copied from it
}

// WasInterrupted reports whether a room is unchecked for a reason that may pass.
func (r *FileReport) WasInterrupted() bool {
	return slices.ContainsFunc(r.Unchecked, func(err error) bool {
		isUnavailable := errors.Is(err, roomlog.ErrRefused) || errors.Is(err, roomlog.ErrNoAnswer)
		return isUnavailable && !errors.Is(err, roomlog.ErrDamaged)
	})
}

// Depth is how closely CheckFiles examines each file.
type Depth int

// The depths of a check.
const (
	CheckSize Depth = iota
	CheckContent
)

// CheckFiles compares the log's files with its messages. The log may be in use. It fails if the bucket is unavailable.
func CheckFiles(ctx context.Context, log roomlog.Log, opts Options, depth Depth) (report FileReport, err error) {
	err = report.eachAttachment(ctx, log, opts, func(a roomlog.Attachment) error { return report.check(ctx, log, a, depth) })
	if err == nil && (depth == CheckContent || len(report.Lost) > 0) {
		opts.isPartial = depth != CheckContent
		err = report.recordLosses(ctx, log, opts)
	}
	return report, err
}

// recordLosses stores the files that the cluster lacks, which the nodes report as a fault. If the report covers all files,
// it also ends the losses, accepted or not, of those that are intact again.
func (r *FileReport) recordLosses(ctx context.Context, log roomlog.Log, opts Options) error {
	tiered := roomlog.Tiered(log)
	if tiered == nil || opts.DryRun {
		return nil
	}
	isComplete := len(r.Unchecked)+len(opts.Skip) == 0 && !opts.isPartial
	isLost := map[string]bool{}
	for _, f := range slices.Concat(r.Lost, r.Accepted, r.OnlyInBackup, r.Omitted) {
		isLost[f.Key.ID()] = true
	}
	isRecovered := func(id string) bool { return isComplete && !isLost[strings.TrimSuffix(id, unreadableSuffix)] }
	return tiered.AmendLosses(ctx, func(p *filestore.Placement) {
		p.Accepted, p.Lost = slices.DeleteFunc(p.Accepted, isRecovered), slices.DeleteFunc(p.Lost, isRecovered)
		for _, f := range r.Restored {
			p.Lost = slices.DeleteFunc(p.Lost, func(id string) bool { return id == f.Key.ID() })
		}
		for _, f := range slices.Concat(r.Lost, r.OnlyInBackup) {
			p.AddLost(f.Key)
		}
	})
}

// IsStillLost reports whether CheckFiles would list a file in Lost again.
func IsStillLost(ctx context.Context, log roomlog.Log, f FileFault) bool {
	var report FileReport
	return report.check(ctx, log, f.Attachment, CheckSize) != nil || len(report.Lost) > 0
}

func (r *FileReport) check(ctx context.Context, log roomlog.Log, a roomlog.Attachment, depth Depth) error {
	cluster := roomlog.Files(log)
	if depth == CheckSize {
		if _, isStored := storedAt(ctx, cluster, a); isStored {
			r.count(a)
			return nil
		}
	}
	switch fault := verify(ctx, cluster, a); {
	case fault == nil:
		r.count(a)
		return nil
	case errors.Is(fault, filestore.ErrBucket):
		return fault
	default:
		return r.addLoss(ctx, log, FileFault{a, fault})
	}
}

// addLoss records a file without an intact copy. The file of a message that was deleted meanwhile is no loss.
func (r *FileReport) addLoss(ctx context.Context, log roomlog.Log, f FileFault) error {
	if wasDeleted(ctx, log, f.Attachment) {
		return nil
	}
	accepted, err := isAccepted(ctx, log, f.lossID())
	if accepted {
		r.Accepted = append(r.Accepted, f)
	} else {
		r.Lost = append(r.Lost, f)
	}
	return err
}

func isAccepted(ctx context.Context, log roomlog.Log, id string) (bool, error) {
	tiered := roomlog.Tiered(log)
	if tiered == nil {
		return false, nil
	}
	p, _, err := tiered.Embedded.Placement(ctx)
	return p.Accepts(id), err
}

// AcceptLosses makes the losses in a result of CheckFiles the ones that fail no later move or backup. It deletes nothing.
func AcceptLosses(ctx context.Context, log roomlog.Log, report FileReport) error {
	var ids []string
	for _, f := range slices.Concat(report.Lost, report.Accepted) {
		ids = append(ids, f.Key.ID(), f.lossID())
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	if len(ids) > maxAccepted {
		return fmt.Errorf("px can record at most %d lost files: restore some, or delete their messages", maxAccepted)
	}
	if len(report.Unchecked) > 0 {
		ids = append(ids, uncheckedID)
	}
	slices.Sort(ids)
	return roomlog.Tiered(log).Amend(ctx, func(p *filestore.Placement) { p.Accepted, p.Lost = ids, nil })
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
				if filestore.IsFileFault(err) { // The file has changed while it was being copied.
					err = r.addLoss(ctx, log, FileFault{a, err})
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

// verify returns an error unless a stored file matches the hash in its message. See filestore.Classify.
func verify(ctx context.Context, store filestore.Store, a roomlog.Attachment) error {
	return filestore.Classify(ctx, store, func() error { return filestore.CopyVerified(ctx, io.Discard, store, a.Key, a.File) })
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
