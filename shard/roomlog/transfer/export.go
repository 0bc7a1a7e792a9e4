package transfer

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/shard/roomlog"
)

// Options configures an export or an import. Partitions is required.
type Options struct {
	Partitions int                              // the cluster's number of partitions
	Skip       []int                            // partitions that an export skips
	Progress   func(records, of uint64)         // called often, from one goroutine; may be nil
	Note       func(format string, args ...any) // receives messages for the operator; may be nil

	// Losses describes damage that leaves no gap in a room. An export calls it after reading the rooms. It may be nil.
	Losses func(context.Context) ([]string, error)

	// AccessFile runs the steps of ExportFile that open or rename the file, which may require other permissions than
	// the log does. It may be nil.
	AccessFile func(path string, access func() error) error

	// CheckSpace returns ErrNoSpace if an export must not write that many more bytes. ExportFile then deletes its
	// partial file, and ExportFiles omits the file. It may be nil.
	CheckSpace func(bytes int64) error

	// VerifyInterval makes ExportFiles read each file that the backup already has only once in this time. If it is
	// zero, ExportFiles reads all files.
	VerifyInterval time.Duration

	DryRun bool // ImportFiles and CheckFiles only report

	isPartial bool // a FileReport may have missed losses
}

// ErrNoSpace means that the destination of an export is too full.
var ErrNoSpace = errors.New("not enough space for the backup")

// applyDefaults replaces nil callbacks with no-ops.
func (o *Options) applyDefaults() {
	if o.Progress == nil {
		o.Progress = func(uint64, uint64) {}
	}
	if o.AccessFile == nil {
		o.AccessFile = func(_ string, access func() error) error { return access() }
	}
	if o.CheckSpace == nil {
		o.CheckSpace = func(int64) error { return nil }
	}
	if o.Note == nil {
		o.Note = func(string, ...any) {}
	}
}

// exporter writes an export.
type exporter struct {
	log             roomlog.Log
	opts            Options
	w               *bufio.Writer
	json            *json.Encoder // writes lines to w
	total           *totalSum
	recordsDone     uint64   // records written, including those of an interrupted run
	recordsExpected uint64   // records in the log when the export began
	losses          []string // see IncompleteError
}

func newExporter(log roomlog.Log, w io.Writer, opts Options) *exporter {
	e := &exporter{log: log, opts: opts, w: bufio.NewWriterSize(w, 1<<16), total: newTotalSum()}
	e.json = json.NewEncoder(e.w)
	e.json.SetEscapeHTML(false)
	return e
}

// Export writes all rooms of log to w. If some records are unreadable, it writes the rest and returns an
// *IncompleteError.
func Export(ctx context.Context, log roomlog.Log, w io.Writer, opts Options) (Summary, error) {
	opts.applyDefaults()
	ctx = roomlog.Strictly(ctx)
	e := newExporter(log, w, opts)
	if err := e.writeHeader(ctx); err != nil {
		return Summary{}, err
	}
	return e.writePartitions(ctx, 0)
}

// ExportFile is like Export, but writes to path. It resumes an interrupted export to the same path.
func ExportFile(ctx context.Context, log roomlog.Log, path string, opts Options) (s Summary, err error) {
	opts.applyDefaults()
	ctx = roomlog.Strictly(ctx)
	var f *os.File
	err = opts.AccessFile(path, func() error {
		f, err = openPartialFile(path, len(opts.Skip) > 0)
		return err
	})
	if err != nil {
		return s, err
	}
	defer f.Close()
	out := &spaceWriter{file: atomicfile.PacedWriter{File: f}, check: opts.CheckSpace}
	for err = errTruncated; errors.Is(err, errTruncated); {
		s, err = exportTo(ctx, log, out, opts)
	}
	if out.full != nil { // The cluster may need the space that the partial file takes.
		return s, errors.Join(out.full, opts.AccessFile(path, func() error { return removePartialFile(f) }))
	}
	if _, isWritten := errors.AsType[*IncompleteError](err); err != nil && !isWritten {
		return s, err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return s, err
	}
	renameErr := opts.AccessFile(path, func() error {
		if err := os.Rename(path+".part", path); err != nil {
			return err
		}
		return atomicfile.SyncDir(filepath.Dir(path)) // the operator may delete the exported log after this
	})
	return s, cmp.Or(renameErr, err)
}

// exportTo writes all rooms of log to out, keeping what an interrupted export has already written there.
func exportTo(ctx context.Context, log roomlog.Log, out *spaceWriter, opts Options) (s Summary, err error) {
	f := out.file.File
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return s, err
	}
	e := newExporter(log, out, opts)
	from, err := e.resume(ctx, f)
	if err != nil {
		return s, err
	}
	if from < 0 {
		from = 0
		if err := e.writeHeader(ctx); err != nil {
			return s, err
		}
	} else {
		opts.Note("resuming at partition %d: %d records were already exported to %s", from, e.recordsDone, f.Name())
	}
	return e.writePartitions(ctx, from)
}

// resume keeps the complete partitions of an interrupted export, up to the first that has since changed in the log,
// and truncates the rest. It returns the partition to continue with, or -1 if the file has no header.
func (e *exporter) resume(ctx context.Context, f *os.File) (from int, err error) {
	bad := func(err error) (int, error) {
		return 0, fmt.Errorf("cannot resume the export in %s: %w (remove this file to start over)", f.Name(), err)
	}
	in := newLineReader(f)
	h, err := in.readHeader(e.opts.Partitions)
	if errors.Is(err, errEndsEarly) {
		return -1, e.truncate(f, 0)
	}
	if err != nil {
		return bad(err)
	}
	if h.Log != e.log.Identity() {
		return bad(fmt.Errorf("the file was exported from the storage with ID %s, but this storage has ID %s", h.Log, e.log.Identity()))
	}
	if now, err := e.version(ctx); err != nil || h.Version != now {
		return bad(errors.Join(err, fmt.Errorf("the file has format version %d, but storage now has version %d", h.Version, now)))
	}
	e.recordsExpected = h.Records
	keep := in.offset
	s := newPartitionSum()
	for {
		line, err := in.next()
		if errors.Is(err, errEndsEarly) {
			return from, e.truncate(f, keep)
		}
		if err != nil {
			return bad(err)
		}
		switch line := line.(type) {
		case *roomLine:
			s.addRoom(*line)
		case *recordLine:
			if s.rooms[line.In] == nil {
				return bad(fmt.Errorf("line %d has a record of a room that the file has not declared", in.n))
			}
			if line.record().IsStandIn() { // Read the partition again, to report its gaps.
				return from, e.truncate(f, keep)
			}
			s.addRecord(line.record())
		case *endLine:
			if got := s.endLine(line.End); got != *line {
				return bad(fmt.Errorf("the file's data for partition %d is damaged", line.End))
			}
			same, err := e.logMatchesExport(ctx, from, line.End, s)
			if err != nil {
				return 0, err
			}
			if !same {
				return from, e.truncate(f, keep)
			}
			e.total.add(*line)
			e.recordsDone += line.Records
			from, keep, s = line.End+1, in.offset, newPartitionSum()
		case *totalLine: // the export was complete, but the log may have grown since
			return from, e.truncate(f, keep)
		}
	}
}

// logMatchesExport reports whether part of an interrupted export still matches the log: the partition numbered to has
// exactly the rooms in the checksum s, and the partitions numbered from up to to-1, which the export omitted, still
// have no rooms.
func (e *exporter) logMatchesExport(ctx context.Context, from, to int, s *partitionSum) (bool, error) {
	for p := from; p <= to; p++ {
		var all []*roomReader
		if !slices.Contains(e.opts.Skip, p) {
			var err error
			all, err = readersOf(ctx, e.log, p)
			if errors.Is(err, roomlog.ErrDamaged) {
				return false, nil
			}
			if err != nil {
				return false, fmt.Errorf("partition %d: %w", p, err)
			}
		}
		if p < to && len(all) > 0 || p == to && len(all) != len(s.rooms) {
			return false, nil
		}
		hideClosedRoomText(all)
		for _, c := range all {
			if r := s.rooms[c.info.Name]; r == nil || c.lacksEnd || r.head != c.head || r.first != c.info.First || r.description != c.info.Description {
				return false, nil
			}
		}
	}
	return true, nil
}

// truncate truncates the file at the given offset and continues writing there.
func (e *exporter) truncate(f *os.File, at int64) error {
	_, err := f.Seek(at, io.SeekStart)
	if err := errors.Join(err, f.Truncate(at)); err != nil && !errors.Is(err, fs.ErrInvalid) {
		return err
	}
	return nil
}

// version returns the log's storage format version.
func (e *exporter) version(ctx context.Context) (v int, err error) {
	err = retryRefused(ctx, func() (err error) { v, err = e.log.Version(ctx); return err })
	return v, err
}

// writeHeader counts the log's rooms and records and writes the first line.
func (e *exporter) writeHeader(ctx context.Context) error {
	v, err := e.version(ctx)
	if err != nil {
		return err
	}
	h := header{Version: v, Log: e.log.Identity(), Partitions: e.opts.Partitions}
	for p := range e.opts.Partitions {
		if slices.Contains(e.opts.Skip, p) {
			continue
		}
		all, err := readersOf(ctx, e.log, p)
		if err != nil && !errors.Is(err, roomlog.ErrDamaged) { // writePartition reports damage
			return fmt.Errorf("partition %d: %w", p, err)
		}
		h.Rooms += uint64(len(all))
		for _, c := range all {
			h.Records += c.head.Seq + 1 - c.next
		}
	}
	e.recordsExpected = h.Records
	return e.json.Encode(h)
}

// writePartitions writes all partitions starting at from, and then the total line.
func (e *exporter) writePartitions(ctx context.Context, from int) (Summary, error) {
	for p := from; p < e.opts.Partitions; p++ {
		if slices.Contains(e.opts.Skip, p) {
			e.opts.Note("partition %d was skipped: its rooms are not in the export", p)
			continue
		}
		if err := e.writePartition(ctx, p); err != nil {
			return Summary{}, errors.Join(fmt.Errorf("partition %d: %w", p, err), e.w.Flush())
		}
	}
	if err := e.reportStrays(ctx); err != nil {
		return Summary{}, errors.Join(err, e.w.Flush())
	}
	if e.opts.Losses != nil {
		losses, err := e.opts.Losses(ctx)
		if err != nil {
			return Summary{}, errors.Join(err, e.w.Flush())
		}
		e.losses = append(e.losses, losses...)
	}
	line := e.total.line()
	line.Incomplete = len(e.losses) > 0
	if err := errors.Join(e.json.Encode(line), e.w.Flush()); err != nil || !line.Incomplete {
		return e.total.Summary, err
	}
	return e.total.Summary, &IncompleteError{Losses: e.losses}
}

// reportStrays adds a loss for each partition with records that no read reaches. It includes the partitions that an
// interrupted run has written.
func (e *exporter) reportStrays(ctx context.Context) error {
	finder, canStray := e.log.(roomlog.StrayFinder)
	if !canStray {
		return nil
	}
	for p := range e.opts.Partitions {
		if slices.Contains(e.opts.Skip, p) {
			continue
		}
		err := retryRefused(ctx, func() error { return finder.FindStrays(ctx, p) })
		if errors.Is(err, roomlog.ErrDamaged) {
			e.losses = append(e.losses, fmt.Sprintf("partition %d: %v", p, err))
		} else if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
			return fmt.Errorf("partition %d: %w", p, err)
		}
	}
	return nil
}

// writePartition writes the lines of one partition, or nothing if it has no rooms.
func (e *exporter) writePartition(ctx context.Context, p int) error {
	all, err := consistentReadersOf(ctx, e.log, p)
	report := func(loss string) { e.losses = append(e.losses, loss) }
	if errors.Is(err, roomlog.ErrDamaged) {
		report(fmt.Sprintf("partition %d: none of its rooms can be read: %v (to accept that loss, add --skip-partition %[1]d)", p, err))
		return nil
	}
	if err != nil || len(all) == 0 {
		return err
	}
	for _, c := range all {
		if err := e.correctSettings(ctx, p, c); err != nil {
			return err
		}
		c.salvage = &salvage{report: report}
		if c.info.First > 0 {
			c.salvage.facts = maps.Clone(c.info.Facts)
		}
		if c.lacksEnd {
			report(fmt.Sprintf("room %s lacks all records after %d", c.info.Name, c.head.Seq))
		}
	}
	if err := readCreations(ctx, e.log, p, all); err != nil {
		return err
	}
	hideClosedRoomText(all)
	s := newPartitionSum()
	err = walkInExportOrder(ctx, e.log, p, all, func(r roomLine) error {
		s.addRoom(r)
		return e.json.Encode(r)
	}, func(r *roomlog.Record) error {
		s.addRecord(r)
		e.recordsDone++
		e.opts.Progress(e.recordsDone, max(e.recordsExpected, e.recordsDone))
		if err := ctx.Err(); err != nil {
			return err
		}
		return e.json.Encode(recordLine{r.Seq, r.Room, r.Epoch, r.Kind, r.Own, r.User, r.ID, r.Time, r.Content})
	})
	if err != nil {
		return err
	}
	end := s.endLine(p)
	e.total.add(end)
	if err := e.json.Encode(end); err != nil {
		return err
	}
	return e.w.Flush()
}

// correctSettings makes a room's intact records prevail over its stored topic and settings.
func (e *exporter) correctSettings(ctx context.Context, partition int, c *roomReader) error {
	checker, needsCheck := e.log.(roomlog.SettingsChecker)
	if !needsCheck || c.lacksEnd {
		return nil
	}
	var corrections roomlog.Corrections
	err := retryRefused(ctx, func() (err error) {
		corrections, err = checker.CheckSettings(ctx, partition, c.info.Name)
		return err
	})
	if !corrections.IsEmpty() {
		e.opts.Note("warning: the stored topic or settings of room %s are damaged; the export has those of its records", c.info.Name)
		corrections.Apply(&c.info)
	}
	return unlessUnreadable(err) // Reading the room reports its damage.
}
