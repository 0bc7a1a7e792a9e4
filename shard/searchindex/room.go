package searchindex

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

const (
	// maxLoadBlocks limits one read from the log. Reads start smaller, because many searches end within a few blocks.
	maxLoadBlocks = 64
	// buildLoadBlocks is the size of a read in the background, which should occupy a processor only briefly.
	buildLoadBlocks = 16
	// buildPause is how many times longer Build pauses than it works, so that chat traffic keeps the processors.
	buildPause = 5
)

// Room names the records of a room that an operation covers.
type Room struct {
	Partition   *Partition
	Name        string
	First, Last uint64 // sequence numbers; First is at least 1, and Last is less if there are no records
}

// Build indexes the records that are not yet indexed, newest first and slowly, until the index is full or closed.
func (room Room) Build(ctx context.Context) error {
	r := reader{Room: room}
	for seq := room.Last; seq >= room.First && room.Partition.isGrowing(); seq = max(firstOf(blockOf(seq)), 1) - 1 {
		if r.cached(blockOf(seq)) != nil {
			continue
		}
		began := time.Now()
		r.loadSize = buildLoadBlocks
		if err := r.loadMissing(ctx, blockOf(seq), backward); err != nil {
			return err
		}
		if err := ctxtime.Sleep(ctx, min(buildPause*time.Since(began), time.Second)); err != nil {
			return err
		}
		room.Partition.index.text.syncIfDue()
	}
	return nil
}

// reader provides a room's blocks to one operation, from the index or from the log.
type reader struct {
	Room
	loadSize   uint64                 // number of blocks in the next read from the log
	loaded     map[uint64]loadedBlock // the blocks of the last read, which the index may not have kept
	hasIndexed bool                   // a missing block has been read; the text of an indexed one does not count
}

// loadedBlock is a block together with its records.
type loadedBlock struct {
	*block
	entries []entry
}

// isDamaged reports whether the block has a stand-in, which the index must not keep.
func (b loadedBlock) isDamaged() bool {
	return slices.ContainsFunc(b.entries, func(e entry) bool { return e.isDamaged })
}

// direction is the order in which an operation visits blocks.
type direction bool

const (
	forward  direction = true
	backward direction = false
)

// cached returns a block if that needs no read, and otherwise nil.
func (r *reader) cached(number uint64) *block {
	if b, ok := r.loaded[number]; ok {
		return b.block
	}
	return r.Partition.block(r.Name, number, r.Last)
}

// block returns a block from the index or the log. The deadline applies only once the operation has added to the index,
// so that repeating it makes progress. It never applies to a full index.
func (r *reader) block(ctx context.Context, number uint64, to direction, deadline time.Time) (*block, error) {
	if b := r.cached(number); b != nil {
		return b, nil
	}
	isLate := r.hasIndexed && time.Now().After(deadline)
	if isLate && r.Partition.isGrowing() {
		return nil, ErrIndexing
	}
	if err := r.loadMissing(ctx, number, to); err != nil {
		return nil, err
	}
	return r.loaded[number].block, nil
}

// loadMissing loads a block, and some of the missing blocks that the operation will need next.
func (r *reader) loadMissing(ctx context.Context, number uint64, to direction) error {
	numbers := blockRange{number, number}
	for count := uint64(1); count < r.loadSize; count++ {
		if to == forward && numbers.last < blockOf(r.Last) && r.cached(numbers.last+1) == nil {
			numbers.last++
		} else if to == backward && numbers.first > blockOf(r.First) && r.cached(numbers.first-1) == nil {
			numbers.first--
		}
	}
	r.loadSize, r.hasIndexed = min(max(4*r.loadSize, 4), maxLoadBlocks), true
	return r.load(ctx, numbers)
}

// load reads blocks from the log into r.loaded, and adds them to the index.
func (r *reader) load(ctx context.Context, numbers blockRange) error {
	p := r.Partition
	l, loaded := p.beginLoad(r.Name), map[uint64]loadedBlock{}
	defer p.endLoad(l, loaded)
	entries, err := r.readLog(ctx, numbers)
	if err != nil {
		return err
	}
	var keys wordsearch.KeySet
	file := p.index.text.open()
	for number := numbers.first; number <= numbers.last; number++ {
		if len(entries[number]) == 0 { // The records have expired since the operation began.
			loaded[number] = loadedBlock{block: &block{filter: []uint64{0}}}
			continue
		}
		b := newBlock(entries[number], &keys)
		if file != nil && !p.index.IsFull() {
			if b.text, err = file.write(encodeEntries(entries[number])); err != nil {
				p.index.text.close()
			}
		}
		loaded[number] = loadedBlock{b, entries[number]}
	}
	r.loaded = loaded
	return nil
}

// readLog returns the records of blocks, by block number.
func (r *reader) readLog(ctx context.Context, numbers blockRange) (map[uint64][]entry, error) {
	const maxBytes = 1 << 20
	entries, end := map[uint64][]entry{}, lastOf(numbers.last)
	for from := max(firstOf(numbers.first), 1); from <= min(end, r.Last); {
		records, err := r.Partition.index.log.Read(ctx, r.Partition.id, r.Name, from, int(end-from+1), maxBytes)
		if err != nil || len(records) == 0 {
			return entries, err
		}
		for i := range records {
			number := blockOf(records[i].Seq)
			if entries[number] == nil {
				entries[number] = make([]entry, 0, blockRecords)
			}
			entries[number] = append(entries[number], newEntry(&records[i]))
		}
		from = records[len(records)-1].Seq + 1
	}
	return entries, nil
}

// entries returns the records of a block, in ascending order. They may extend beyond First and Last.
func (r *reader) entries(ctx context.Context, number uint64) ([]entry, error) {
	if b, ok := r.loaded[number]; ok {
		return b.entries, nil
	}
	if b := r.cached(number); b != nil {
		if data, ok := b.text.read(); ok {
			return decodeEntries(data), nil
		}
	}
	if err := r.load(ctx, blockRange{number, number}); err != nil {
		return nil, err
	}
	return r.loaded[number].entries, nil
}

// recordReader reads single records, and is fastest for neighbouring ones.
type recordReader struct {
	reader
	deadline time.Time
	current  []entry // the block of the last record that was read
}

// entry returns a record, or the zero entry if it has expired.
func (r *recordReader) entry(ctx context.Context, seq uint64) (entry, error) {
	if seq < r.First || seq > r.Last {
		return entry{}, nil
	}
	if len(r.current) == 0 || blockOf(r.current[0].Seq) != blockOf(seq) {
		_, err := r.block(ctx, blockOf(seq), forward, r.deadline)
		if err == nil {
			r.current, err = r.entries(ctx, blockOf(seq))
		}
		if err != nil {
			return entry{}, err
		}
	}
	for i := range r.current {
		if r.current[i].Seq == seq {
			return r.current[i], nil
		}
	}
	return entry{}, nil
}

// record is like entry, for the attention rule.
func (r *recordReader) record(ctx context.Context, seq uint64) (comms.Record, error) {
	e, err := r.entry(ctx, seq)
	switch {
	case e.kind == roomlog.KindTopic:
		e.Kind = comms.KindTopic
	case e.Seq != 0:
		e.Kind = comms.KindMessage
	}
	return e.Record, err
}
