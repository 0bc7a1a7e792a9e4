package httpapi

import (
	"cmp"
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// maxIndexed is how many rooms a router keeps a dayIndex for.
const maxIndexed = 4096

// dayIndex maps days to the records of a room. Timestamps need not ascend with sequences, so a binary search cannot
// replace it. It is built by reading the room once, and then extended with new records. A record's time never
// changes.
type dayIndex struct {
	lock chan struct{} // holds a value while a request uses the fields below
	runs []dayRun      // consecutive records of the same day, in ascending order of sequence
	last comms.Position
}

// dayRun is a range of consecutive records whose timestamps fall on the same day.
type dayRun struct {
	day time.Time
	seqRange
}

// seqRange is a range of sequences, both ends included.
type seqRange struct{ first, last uint64 }

// dayOf returns the beginning of a record's day in UTC.
func dayOf(r comms.Record) time.Time { return time.UnixMilli(r.Time).UTC().Truncate(24 * time.Hour) }

// dayIndexes has the indexes of the published rooms that were requested. The zero value is ready for use.
type dayIndexes struct {
	mu     contain.Mutex
	byRoom map[string]*dayIndex
}

// indexFor returns the index of a room, which may be empty.
func (d *dayIndexes) indexFor(room string) *dayIndex {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byRoom[room] == nil {
		if d.byRoom == nil || len(d.byRoom) == maxIndexed {
			d.byRoom = map[string]*dayIndex{}
		}
		d.byRoom[room] = &dayIndex{lock: make(chan struct{}, 1)}
	}
	return d.byRoom[room]
}

// history is a function that returns a page of one room's records.
type history func(context.Context, comms.History) (comms.HistoryPage, error)

// update reads the records that the index lacks, and returns the room's day pages. If ctx ends first, the next call
// continues the work.
func (x *dayIndex) update(ctx context.Context, read history) ([]dayPart, error) {
	select {
	case x.lock <- struct{}{}:
		defer func() { <-x.lock }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	for {
		// Read the last indexed record again. If storage has lost its newest records, that record is gone or has
		// another epoch.
		page, err := read(ctx, comms.History{From: max(x.last.Seq, 1), Limit: comms.MaxPage})
		if err != nil {
			return nil, err
		}
		if r := page.Records; x.last.Seq > 0 && (len(r) == 0 || r[0].Seq != x.last.Seq || r[0].Epoch != x.last.Epoch) {
			x.runs, x.last = nil, comms.Position{}
			continue
		}
		known := x.last.Seq
		for _, r := range page.Records {
			x.add(r)
		}
		if x.last.Seq == known && known < page.Head { // the response had space only for the record that is already indexed
			if page, err = read(ctx, comms.History{From: known + 1, Limit: 1}); err != nil || len(page.Records) == 0 {
				return nil, cmp.Or(err, errNoPage)
			}
			x.add(page.Records[0])
		}
		if x.last.Seq >= page.Head {
			x.runs = slices.DeleteFunc(x.runs, func(r dayRun) bool { return r.last < page.First })
			if len(x.runs) > 0 {
				x.runs[0].first = max(x.runs[0].first, page.First)
			}
			return splitIntoPages(x.runs), nil
		}
	}
}

// add appends the room's next record to the index, unless it is already indexed.
func (x *dayIndex) add(r comms.Record) {
	if r.Seq <= x.last.Seq {
		return
	}
	x.last = comms.Position{Seq: r.Seq, Epoch: r.Epoch}
	if n, day := len(x.runs), dayOf(r); n > 0 && x.runs[n-1].day.Equal(day) {
		x.runs[n-1].last = r.Seq
	} else {
		x.runs = append(x.runs, dayRun{day, seqRange{r.Seq, r.Seq}})
	}
}

// partSize is the maximum number of records in a dayPart. The limit counts all records, not only the displayed
// messages, so that a message stays on the same page whatever is posted or deleted later.
const partSize = comms.MaxPage

// dayPart identifies the records of one web page: a whole day, or a part of a day with many records.
type dayPart struct {
	day    time.Time
	number int // index of this part within its day, from 0
	ranges []seqRange
}

// splitIntoPages splits the runs into pages, ordered by day and number.
func splitIntoPages(runs []dayRun) (parts []dayPart) {
	var space uint64 // how many more records fit in the last part
	for _, run := range slices.SortedStableFunc(slices.Values(runs), func(a, b dayRun) int { return a.day.Compare(b.day) }) {
		for run.first <= run.last {
			switch n := len(parts); {
			case n == 0 || !parts[n-1].day.Equal(run.day):
				parts, space = append(parts, dayPart{day: run.day}), partSize
			case space == 0:
				parts, space = append(parts, dayPart{day: run.day, number: parts[n-1].number + 1}), partSize
			}
			part, taken := &parts[len(parts)-1], min(space, run.last+1-run.first)
			part.ranges = append(part.ranges, seqRange{run.first, run.first + taken - 1})
			run.first, space = run.first+taken, space-taken
		}
	}
	return parts
}
