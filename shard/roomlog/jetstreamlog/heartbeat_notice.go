package jetstreamlog

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// noticeSubject returns the subject whose newest stream sequence is the heartbeat registry's notice. Its messages are
// empty, so readers of the registry skip them.
func (r *registry) noticeSubject() string { return r.streamName + "._notice" }

// Renew records a heartbeat without reading the other entries.
func (r *registry) Renew(ctx context.Context, boot string) (notice uint64, err error) {
	ctx, done, err := r.log.calls.begin(ctx, readTimeout)
	if err != nil {
		return 0, err
	}
	defer done()
	if _, err := r.renewEntry(ctx, boot, nil); err != nil {
		return 0, err
	}
	if notice, ok := r.log.pollNewestSeq(ctx, r.streamName, r.noticeSubject()); ok {
		return notice, nil
	}
	m, err := r.log.getFromLeader(ctx, r.streamName, getMessageRequest{LastFor: r.noticeSubject()})
	if errors.Is(err, errNoMessage) {
		return 0, nil
	}
	return m.streamSeq, err
}

// Notify changes the heartbeat registry's notice.
func (r *registry) Notify(ctx context.Context) error {
	ctx, done, err := r.log.calls.begin(ctx, readTimeout)
	if err != nil {
		return err
	}
	defer done()
	_, err = r.writeNotice(ctx)
	return err
}

// writeNotice changes the notice, and returns its new value.
func (r *registry) writeNotice(ctx context.Context) (streamSeq uint64, err error) {
	// The write is unconditional, so it cannot be stale and needs no outcomeFinder.
	msgs := []*nats.Msg{nats.NewMsg(r.noticeSubject())}
	return r.log.publish(ctx, write{stream: r.streamName, msgs: msgs, failpoint: "roomlog.notify.inWrite"})
}

// Entry reads one entry of the heartbeat registry.
func (r *registry) Entry(ctx context.Context, boot string) (roomlog.Entry, bool, error) {
	ctx, done, err := r.log.calls.begin(ctx, readTimeout)
	if err != nil {
		return roomlog.Entry{}, false, err
	}
	defer done()
	e, found, err := r.readEntry(ctx, boot)
	return e.Entry, found, err
}

// readEntry reads one entry from the leader.
func (r *registry) readEntry(ctx context.Context, boot string) (e registryEntry, found bool, err error) {
	if !validToken(boot) {
		return e, false, nil
	}
	m, err := r.log.getFromLeader(ctx, r.streamName, getMessageRequest{LastFor: r.streamName + "." + boot})
	if errors.Is(err, errNoMessage) {
		return e, false, nil
	}
	if entries := decodeEntries(r.streamName, []message{m}); len(entries) > 0 {
		return entries[0], true, nil
	}
	return e, false, err
}
