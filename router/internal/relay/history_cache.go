package relay

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

const (
	maxCachedPages    = 4                // pages cached per room
	cachePageSize     = 256              // records per request
	cacheFetchTimeout = 10 * time.Second // time limit for fetching one page
)

// pageCache supplies a room's older records to slow clients. It fetches each page from the shard once for all of
// them.
type pageCache struct {
	session *client.Relay
	room    string
	pages   chan cachedPages // holds the cached pages; receiving them locks the cache, sending unlocks it
	edits   *atomic.Uint64   // counts edits and deletions; pages fetched before one may contain old text
}

// cachedPages holds the most recently fetched pages. Each is in ascending order and has no gaps.
type cachedPages struct {
	records [][]comms.Record
	edits   uint64 // pageCache.edits when the pages were fetched
}

func newPageCache(session *client.Relay, room string) pageCache {
	p := pageCache{session, room, make(chan cachedPages, 1), &atomic.Uint64{}}
	p.pages <- cachedPages{}
	return p
}

// recordsFrom returns the rest of the page that contains seq, starting at seq. If retention has removed that record, the
// result starts at the oldest remaining one. Callers should use the whole result, because pages are evicted quickly
// when many clients are behind.
func (p pageCache) recordsFrom(ctx context.Context, seq uint64) ([]comms.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, cacheFetchTimeout)
	defer cancel()
	var known cachedPages
	select {
	case known = <-p.pages:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { p.pages <- known }()
	for {
		if changes := p.edits.Load(); known.edits != changes {
			known = cachedPages{edits: changes}
		}
		for _, page := range known.records {
			if rest := startingAt(page, seq); rest != nil {
				return rest, nil
			}
		}
		page, err := p.session.History(ctx, comms.Person{}, comms.History{Room: p.room, From: seq, Limit: cachePageSize})
		if err != nil {
			return nil, err
		}
		seq = max(seq, page.First)
		if startingAt(page.Records, seq) == nil {
			return nil, fmt.Errorf("cannot read the history: storage has lost record %d of #%s", seq, p.room)
		}
		known.records = append(known.records[max(0, len(known.records)+1-maxCachedPages):], page.Records)
	}
}

// encodeRange implements fanout.Source.Records, encoding each record with encode. If retention has removed the records
// that follow after, it instead returns the event that the function removed creates for the last removed sequence.
func (p pageCache) encodeRange(ctx context.Context, after, upTo uint64, maxBytes int, encode func(to []byte, r comms.Record) []byte, removed func(upTo uint64) []byte) (events []byte, last uint64, err error) {
	for last = after; last < upTo && len(events) < maxBytes; {
		records, err := p.recordsFrom(ctx, last+1)
		if err != nil && last == after {
			return nil, last, err
		}
		if err != nil {
			break
		}
		if first := records[0].Seq; last == after && first > last+1 {
			last = min(first-1, upTo)
			return removed(last), last, nil
		}
		for _, r := range records[:min(uint64(len(records)), upTo-last)] {
			if len(events) >= maxBytes || r.Seq != last+1 {
				break
			}
			events = encode(events, r)
			last++
		}
	}
	return events, last, nil
}

// startingAt returns the part of page that starts at seq, or nil if page does not contain seq.
func startingAt(page []comms.Record, seq uint64) []comms.Record {
	if len(page) == 0 || seq < page[0].Seq || seq > page[len(page)-1].Seq || page[seq-page[0].Seq].Seq != seq {
		return nil
	}
	return page[seq-page[0].Seq:]
}

// clear drops the cached pages. It does nothing while a page is being fetched.
func (p pageCache) clear() {
	select {
	case <-p.pages:
		p.pages <- cachedPages{}
	default:
	}
}
