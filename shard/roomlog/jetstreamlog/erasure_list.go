package jetstreamlog

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
)

// erasureList lists, by room, the changed records whose old text may still be in the servers' files. Truncated rooms are
// listed too, possibly without records. The list is stored as one message that each change replaces. The message is
// kept even when the list is empty, to show that the partition has changed records.
type erasureList map[string][]uint64

const (
	// headerSince has the time, in Unix milliseconds, since which the list has not been empty. Releases up to 0.10.0 omit it.
	headerSince = "Px-Since"
	// longListBytes is near the size at which NATS would reject the list, and with it the partition's edits and deletions.
	longListBytes = 768 << 10
)

// size returns the number of the list's rooms and records.
func (list erasureList) size() int {
	size := len(list)
	for _, seqs := range list {
		size += len(seqs)
	}
	return size
}

// listedSince returns the time since which a stored list has had entries, or the current time.
func listedSince(m message) time.Time {
	if millis, err := strconv.ParseInt(m.header.Get(headerSince), 10, 64); err == nil {
		return time.UnixMilli(millis)
	}
	return time.Now()
}

func unerasedSubject(p *partitionState) string { return p.filter[:len(p.filter)-1] + "_unerased" }

// readErasureList reads the partition's list of records whose old text is yet to be erased.
func (l *Log) readErasureList(ctx context.Context, p *partitionState) (list erasureList, err error) {
	newest, err := l.newestMessages(ctx, p, unerasedSubject(p))
	if err != nil {
		return nil, err
	}
	return decodeErasureList(newest[unerasedSubject(p)])
}

// knowsErasureList reports whether the partition certainly has an erasure list. Unlike reading the list, which may be
// old, this loads no block. The caller holds p.mu and has called prepareWrite.
func (l *Log) knowsErasureList(ctx context.Context, p *partitionState) bool {
	if !p.sawErasureList {
		ctx, cancel := context.WithTimeout(ctx, l.calls.scale(normalReplyTime))
		defer cancel()
		count, err := l.countVersions(ctx, p, unerasedSubject(p))
		p.sawErasureList = err == nil && count > 0
	}
	return p.sawErasureList
}

// decodeErasureList decodes the list of records that await erasure. The zero message yields an empty list.
func decodeErasureList(m message) (list erasureList, err error) {
	if len(m.data) == 0 {
		return erasureList{}, nil
	}
	if err := json.Unmarshal(m.data, &list); err != nil {
		return nil, damagedError(m, err)
	}
	return list, nil
}

// erasureListMessage encodes the list of records that await erasure as a NATS message that replaces former.
func (l *Log) erasureListMessage(p *partitionState, list erasureList, former message) (*nats.Msg, error) {
	b, err := json.Marshal(list)
	m := nats.NewMsg(unerasedSubject(p))
	m.Data = b
	m.Header.Set(headerRollup, "sub")
	if len(list) > 0 {
		m.Header.Set(headerSince, strconv.FormatInt(listedSince(former).UnixMilli(), 10))
	}
	l.limitRollup(p, m, former)
	return m, err
}
