package jetstreamlog

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// noticeSubject returns the subject whose newest stream sequence is the heartbeat registry's notice. Its messages are
// empty, so readers of the registry skip them.
func (l *Log) noticeSubject() string { return registryStream(l.cluster) + "._notice" }

// Renew records a heartbeat without reading the other entries.
func (l *Log) Renew(ctx context.Context, boot string) (notice uint64, err error) {
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return 0, err
	}
	defer done()
	if _, err := l.renewEntry(ctx, boot, nil); err != nil {
		return 0, err
	}
	m, err := l.getFromLeader(ctx, registryStream(l.cluster), getMessageRequest{LastFor: l.noticeSubject()})
	if errors.Is(err, errNoMessage) {
		return 0, nil
	}
	return m.streamSeq, err
}

// Notify changes the heartbeat registry's notice.
func (l *Log) Notify(ctx context.Context) error {
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return err
	}
	defer done()
	_, err = l.writeNotice(ctx)
	return err
}

// writeNotice changes the notice, and returns its new value.
func (l *Log) writeNotice(ctx context.Context) (streamSeq uint64, err error) {
	// The write is unconditional, so it cannot be stale and needs no outcomeFinder.
	msgs := []*nats.Msg{nats.NewMsg(l.noticeSubject())}
	return l.publish(ctx, write{stream: registryStream(l.cluster), msgs: msgs, failpoint: "roomlog.notify.inWrite"})
}

// Entry reads one entry of the heartbeat registry.
func (l *Log) Entry(ctx context.Context, boot string) (roomlog.Entry, bool, error) {
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return roomlog.Entry{}, false, err
	}
	defer done()
	e, found, err := l.readEntry(ctx, boot)
	return e.Entry, found, err
}

// readEntry reads one entry from the leader.
func (l *Log) readEntry(ctx context.Context, boot string) (e registryEntry, found bool, err error) {
	if !validToken(boot) {
		return e, false, nil
	}
	stream := registryStream(l.cluster)
	m, err := l.getFromLeader(ctx, stream, getMessageRequest{LastFor: stream + "." + boot})
	if errors.Is(err, errNoMessage) {
		return e, false, nil
	}
	if entries := decodeEntries(stream, []message{m}); len(entries) > 0 {
		return entries[0], true, nil
	}
	return e, false, err
}
