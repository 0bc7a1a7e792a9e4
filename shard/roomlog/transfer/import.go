package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Limits for one append during an import.
const (
	batchRecords = 256
	batchBytes   = 512 << 10
)

// importer loads an export into a log, one partition at a time.
type importer struct {
	log  roomlog.Log
	opts Options
	boot string // boot ID in owner records; unchanged when the import is restarted

	total           *totalSum    // checksum of the finished partitions
	recordsExpected uint64       // number of records according to the export's header
	recordsDone     uint64       // records stored, including those of an earlier run
	finished        map[int]bool // set of partitions whose import is complete
	finishedEarlier int          // number of partitions that an earlier run has finished

	// State of the current partition.
	partition   int               // the partition being imported; -1 if there is none
	sum         *partitionSum     // checksum of the partition's export lines so far
	owner       roomlog.Owner     // the log's owner record
	heads       map[string]uint64 // newest stored sequence of each room
	wasComplete bool              // an earlier run has imported and released the partition
	batch       []roomlog.Record  // records to append, all of one epoch
	batchSize   int               // bytes of content in batch
}

// Import loads an export into log, which must be empty unless an import of the same export was interrupted there. No
// shard may use the log until the import has finished: see roomlog.Importing.
func Import(ctx context.Context, log roomlog.Log, r io.Reader, opts Options) (s Summary, err error) {
	opts.applyDefaults()
	in := newImportReader(r)
	h, err := in.readHeader(opts.Partitions)
	if err != nil {
		return s, err
	}
	i := &importer{log: log, opts: opts, boot: "import-" + h.Log, total: newTotalSum(), recordsExpected: h.Records, finished: map[int]bool{}, partition: -1}
	leave, err := i.register(ctx)
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, leave()) }()
	if i.finishedEarlier < opts.Partitions {
		if err := i.setVersion(ctx, h.Version+roomlog.Importing); err != nil {
			return s, err
		}
	}
	for {
		line, err := in.next()
		if err != nil {
			return s, errors.Join(fmt.Errorf("%w (the import is incomplete: to resume it, import an undamaged copy of the export, or keep the partial data with px import --keep-partial)", err), i.storeBatch(ctx))
		}
		if err := ctx.Err(); err != nil {
			return s, err
		}
		switch line := line.(type) {
		case *roomLine:
			err = i.importRoom(ctx, line)
		case *recordLine:
			err = i.importRecord(ctx, line)
		case *endLine:
			err = i.endPartition(ctx, line)
		case *totalLine:
			if line.Incomplete {
				opts.Note("warning: this export was made from damaged storage, and lacks some records or rooms")
				line.Incomplete = false
			}
			if got := i.total.line(); got != *line {
				return s, fmt.Errorf("the export is damaged: it declares %s but contains %s", Summary{line.Rooms, line.Records, line.Hash}, i.total.Summary)
			}
			if err := in.checkAtEOF(); err != nil {
				return s, err
			}
			if err := i.finishRemaining(ctx, i.finishUnused); err != nil {
				return s, err
			}
			return i.total.Summary, i.setVersion(ctx, h.Version)
		default:
			err = errors.New("duplicate header")
		}
		if err != nil {
			return s, fmt.Errorf("line %d: %w", in.n, err)
		}
	}
}

// setVersion sets the log's version if it differs.
func (i *importer) setVersion(ctx context.Context, version int) error {
	return retryRefused(ctx, func() error {
		now, err := i.log.Version(ctx)
		if err != nil || now == version {
			return err
		}
		return i.log.SetVersion(ctx, version)
	})
}

// importRoom creates a room, unless the log already has it.
func (i *importer) importRoom(ctx context.Context, line *roomLine) error {
	if i.partition < 0 {
		if err := i.beginPartition(ctx, line.Partition); err != nil {
			return err
		}
	}
	if line.Partition != i.partition || i.sum.rooms[line.Room] != nil {
		return fmt.Errorf("the export is damaged: room %s of partition %d is out of order", line.Room, line.Partition)
	}
	i.sum.addRoom(*line)
	if _, there := i.heads[line.Room]; there {
		return nil
	}
	// Set the room's current topic and settings immediately. The records that originally set them follow.
	creation := line.creation()
	err := i.addToBatch(ctx, line.Epoch, creation)
	if err == nil && creation.Content != line.Description {
		err = i.addToBatch(ctx, line.Epoch, roomlog.Record{Room: line.Room, Kind: roomlog.KindTopic, Content: line.Description})
	}
	for _, key := range slices.Sorted(maps.Keys(line.Facts)) { // sorted, because setting a role resets its status and end time
		if err == nil {
			err = i.addToBatch(ctx, line.Epoch, roomlog.Record{Room: line.Room, Kind: roomlog.KindSet, Content: roomlog.SetContent("", comms.Fact{Key: key, Value: line.Facts[key]})})
		}
	}
	return err
}

// importRecord stores a record, unless the log already has it.
func (i *importer) importRecord(ctx context.Context, line *recordLine) error {
	if i.partition < 0 || i.sum.rooms[line.In] == nil {
		return fmt.Errorf("the export is damaged: a record of room %s comes before the line that declares the room", line.In)
	}
	r := line.record()
	i.sum.addRecord(r)
	if head, there := i.heads[r.Room]; there && r.Seq <= head {
		i.recordsDone++
		i.opts.Progress(i.recordsDone, i.recordsExpected)
		return nil
	}
	return i.addToBatch(ctx, r.Epoch, *r)
}

// addToBatch adds a record to the batch, storing the batch first if it is full or has a different epoch. A room's
// creation and its first record always stay in the same batch.
func (i *importer) addToBatch(ctx context.Context, epoch uint64, r roomlog.Record) error {
	r.Epoch = epoch
	last := roomlog.Record{Seq: 1}
	if len(i.batch) > 0 {
		last = i.batch[len(i.batch)-1]
	}
	begins := last.Seq == 0 && r.Room == last.Room
	if len(i.batch) > 0 && !begins && (last.Epoch != epoch || len(i.batch) >= batchRecords || i.batchSize+len(r.Content) > batchBytes) {
		if err := i.storeBatch(ctx); err != nil {
			return err
		}
	}
	i.batch = append(i.batch, r)
	i.batchSize += len(r.Content)
	return nil
}

// beginPartition makes partition the current one, and reads what the log already has of it.
func (i *importer) beginPartition(ctx context.Context, partition int) error {
	if partition < 0 || partition >= i.opts.Partitions {
		return fmt.Errorf("the export is damaged: it refers to partition %d, which does not exist", partition)
	}
	i.partition, i.sum, i.heads, i.wasComplete = partition, newPartitionSum(), map[string]uint64{}, false
	var err error
	if i.owner, err = i.readImportOwner(ctx, partition); err != nil || i.owner.Epoch == 0 {
		return err
	}
	i.wasComplete = i.owner.Released
	return i.readHeads(ctx)
}

// readImportOwner reads a partition's owner record. It returns an error if anything other than this import has used
// the partition.
func (i *importer) readImportOwner(ctx context.Context, partition int) (o roomlog.Owner, err error) {
	err = retryRefused(ctx, func() (err error) { o, err = i.log.Owner(ctx, partition); return err })
	if err == nil && o.Epoch != 0 && o.Boot != i.boot {
		err = fmt.Errorf("partition %d was used before (in epoch %d, by %s), but an import requires empty storage: use a new --data directory, or a new --cluster name on NATS", partition, o.Epoch, o.Name)
	}
	return o, err
}

// readHeads reads the heads of the current partition's stored rooms.
func (i *importer) readHeads(ctx context.Context) error {
	all, err := readersOf(ctx, i.log, i.partition)
	for _, c := range all {
		i.heads[c.info.Name] = c.head.Seq
	}
	if err != nil {
		return fmt.Errorf("partition %d: %w", i.partition, err)
	}
	return nil
}

// storeBatch appends the batch under its epoch.
func (i *importer) storeBatch(ctx context.Context) error {
	if len(i.batch) == 0 {
		return nil
	}
	batch := i.batch
	defer func() { i.batch, i.batchSize = i.batch[:0], 0 }()
	if i.wasComplete {
		return fmt.Errorf("partition %d was imported before and has lost records since: repeat the import into empty storage", i.partition)
	}
	epoch := batch[0].Epoch
	if epoch < i.owner.Epoch {
		return fmt.Errorf("cannot import records of epoch %d, because their partition is already at the later epoch %d: the export is damaged, or another process changed the storage", epoch, i.owner.Epoch)
	}
	if i.owner.Epoch < epoch {
		if err := retryRefused(ctx, func() error { return i.acquire(ctx, epoch) }); err != nil {
			return err
		}
	}
	return retryRefused(ctx, func() error {
		err := i.log.Append(ctx, i.partition, epoch, batch)
		if err == nil {
			for _, r := range batch {
				i.heads[r.Room] = max(i.heads[r.Room], r.Seq)
				if r.Seq > 0 {
					i.recordsDone++
				}
			}
			i.opts.Progress(i.recordsDone, i.recordsExpected)
			return nil
		}
		// Skip what an earlier run, or an attempt with a lost response, has already stored.
		if lookErr := i.readHeads(ctx); lookErr != nil {
			return errors.Join(err, lookErr)
		}
		batch = i.unstoredRecords(batch)
		if len(batch) == 0 {
			return nil
		}
		if errors.Is(err, roomlog.ErrUnknown) {
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		return err
	})
}

// unstoredRecords returns the records of batch that the log does not have.
func (i *importer) unstoredRecords(batch []roomlog.Record) (left []roomlog.Record) {
	for _, r := range batch {
		head, there := i.heads[r.Room]
		switch {
		case r.Seq == 0:
			if !there {
				left = append(left, r)
			}
		case !there || r.Seq > head:
			left = append(left, r)
		default:
			i.recordsDone++
		}
	}
	return left
}

// acquire acquires the current partition under epoch, or under the epoch after the stored one if that is higher.
// Records thus keep the epochs that they have in the export, so that clients can resume from their last position.
func (i *importer) acquire(ctx context.Context, epoch uint64) error {
	own, err := i.log.Acquire(ctx, i.partition, i.owner, roomlog.Owner{Epoch: epoch, Name: importName, Boot: i.boot})
	if err == nil {
		i.owner = own
		return nil
	}
	// The write may have succeeded even though the response was lost.
	now, readErr := i.log.Owner(ctx, i.partition)
	if readErr == nil && now.Epoch > i.owner.Epoch && now.Boot == i.boot {
		i.owner = now
		return nil
	}
	if errors.Is(err, roomlog.ErrUnknown) {
		return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	return err
}

// endPartition stores the rest of a partition, reads all of it back, compares it with the
// export, and releases it.
func (i *importer) endPartition(ctx context.Context, line *endLine) error {
	if i.partition != line.End {
		return fmt.Errorf("the export is damaged: the line that ends partition %d is out of order", line.End)
	}
	if err := i.storeBatch(ctx); err != nil {
		return err
	}
	if got := i.sum.endLine(i.partition); got != *line {
		return fmt.Errorf("partition %d of the export is damaged: it declares %d rooms, %d records, sha256 %s but contains %d rooms, %d records, sha256 %s", line.End, line.Rooms, line.Records, line.Hash, got.Rooms, got.Records, got.Hash)
	}
	stored, err := hashPartition(ctx, i.log, i.partition)
	if err != nil {
		return err
	}
	if stored != *line {
		return fmt.Errorf("verification of the import failed: partition %d holds %d rooms, %d records, sha256 %s, but the export declares %d rooms, %d records, sha256 %s", line.End, stored.Rooms, stored.Records, stored.Hash, line.Rooms, line.Records, line.Hash)
	}
	if err := i.releasePartition(ctx); err != nil {
		return err
	}
	i.total.add(*line)
	i.finished[i.partition], i.partition = true, -1
	return nil
}

// releasePartition releases the partition under a new epoch, unless an earlier run has done so.
func (i *importer) releasePartition(ctx context.Context) error {
	if !i.wasComplete {
		// The source cluster may have kept running after the export, and so may another cluster that was restored
		// from the same export. An epoch taken from the current time is higher than any that those clusters have
		// used.
		epoch := roomlog.NewEpoch(i.owner.Epoch, time.Now())
		if err := retryRefused(ctx, func() error { return i.acquire(ctx, epoch) }); err != nil {
			return err
		}
		if err := retryRefused(ctx, func() error { return i.release(ctx) }); err != nil {
			return err
		}
	}
	i.log.CloseIdle(i.partition)
	return nil
}

// release releases the partition, and checks the owner record if the outcome is in doubt.
func (i *importer) release(ctx context.Context) error {
	err := i.log.Release(ctx, i.partition, i.owner.Epoch, roomlog.Release{})
	if err == nil {
		return nil
	}
	now, readErr := i.log.Owner(ctx, i.partition)
	if readErr == nil && now.Epoch == i.owner.Epoch && now.Released {
		return nil
	}
	if errors.Is(err, roomlog.ErrUnknown) {
		return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	return err
}
