package jetstreamlog

import (
	"context"
	"errors"
	"slices"
	"sync"
)

// streamPos maps a record to its position in the stream.
type streamPos struct {
	seq       uint64 // the record's sequence in its room
	streamSeq uint64 // stream sequence of the message that contains it
}

const (
	seekTolerance   = 16   // reading this many extra records is cheaper than another search step
	posCachePerRoom = 4    // cached positions per room
	posCacheRooms   = 4096 // rooms in the cache
)

// posCache caches the stream positions of records, so that seekRecord finds a room's next page with few requests.
// Entries become wrong if a stream loses its newest messages.
type posCache struct {
	mu        sync.Mutex
	bySubject map[string][]streamPos // by room subject; most recently added last
}

// add caches the position of a record.
func (k *posCache) add(subject string, found streamPos) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.bySubject) >= posCacheRooms && k.bySubject[subject] == nil {
		clear(k.bySubject)
	}
	known := slices.DeleteFunc(k.bySubject[subject], func(p streamPos) bool { return p.seq == found.seq })
	if len(known) == posCachePerRoom {
		known = known[1:]
	}
	k.bySubject[subject] = append(known, found)
}

// forget drops all cached positions of subject.
func (k *posCache) forget(subject string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.bySubject, subject)
}

// lookup returns the cached position of the record with sequence seq.
func (k *posCache) lookup(subject string, seq uint64) (streamPos, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range k.bySubject[subject] {
		if p.seq == seq {
			return p, true
		}
	}
	return streamPos{}, false
}

// narrow tightens the bounds low and high with cached positions, so that low is at or before sequence want and high
// is after it.
func (k *posCache) narrow(subject string, want uint64, low, high streamPos) (streamPos, streamPos) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range k.bySubject[subject] {
		switch {
		case p.seq <= want && p.streamSeq > low.streamSeq && p.streamSeq < high.streamSeq:
			low = p
		case p.seq > want && p.streamSeq < high.streamSeq && p.streamSeq > low.streamSeq:
			high = p
		}
	}
	return low, high
}

// seekRecord returns a stream sequence at which the subject's records start at sequence want, or shortly before it.
// high is the position of the newest record, whose sequence must be at least want.
//
// It alternates interpolation and bisection, so even in a room with bursty traffic it needs at most twice as many
// steps as a binary search.
func (l *Log) seekRecord(ctx context.Context, stream, subject string, want uint64, high streamPos) (uint64, error) {
	low, high := l.positions.narrow(subject, want, streamPos{streamSeq: 1}, high)
	for step := 0; want-low.seq > seekTolerance && high.streamSeq-low.streamSeq > seekTolerance; step++ {
		guess := low.streamSeq + (high.streamSeq-low.streamSeq)/2
		if step%2 == 0 {
			share := float64(want-low.seq-seekTolerance/2) / float64(high.seq-low.seq)
			guess = min(low.streamSeq+1+uint64(min(share, 1)*float64(high.streamSeq-low.streamSeq)), high.streamSeq-1)
		}
		m, err := l.nextMessage(ctx, stream, subject, guess)
		if err != nil {
			return 0, err
		}
		found, err := decodeRecordRange(m)
		if err != nil {
			return 0, err
		}
		if found.first > want {
			high = streamPos{found.first, guess} // the room has no message from stream sequence guess up to m
		} else {
			low = streamPos{found.first, m.streamSeq}
		}
	}
	return low.streamSeq, nil
}

// nextMessage returns the first message of subject at or after a stream sequence.
func (l *Log) nextMessage(ctx context.Context, stream, subject string, from uint64) (message, error) {
	r := getMessageRequest{Seq: from, NextFor: subject}
	if found, _, err := l.getFromReplica(ctx, stream, r); err == nil && len(found) == 1 {
		return found[0], nil
	}
	// The replica is lagging or offline. The leader has all acknowledged messages.
	m, err := l.getFromLeader(ctx, stream, r)
	if errors.Is(err, errNoMessage) {
		err = unreachableError(stream, err)
	}
	return m, err
}
