package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/router/payload"
)

const (
	lookBack           = 2000                  // number of recent messages that a new tracker searches for alerts
	lookBackRecords    = 50_000                // maximum records that a new tracker reads, in case edits and reactions outnumber the messages
	maxTrackerBytes    = 4 << 20               // memory limit for the messages of one tracker
	messageOverhead    = 256                   // bytes that a remembered message costs in addition to its text
	trackerIdleCheck   = time.Minute           // interval between checks whether a tracker is still needed
	recordPollInterval = 20 * time.Millisecond // interval between polls for the record of a newly posted message
	maxRecordPolls     = 100                   // polls for a posted message, after which its ID is assumed to belong to an older, untracked one
)

// alertTracker tracks the alert messages of one webhook in its room. Its state comes only from the room's records,
// because other routers also post such messages, and users reply to them and delete them. It follows the room while
// alerts are firing.
type alertTracker struct {
	handler *Handler
	from    *authenticatedWebhook
	ready   chan struct{} // closed once the history is loaded, or err is set
	err     error
	refs    int // requests that use the tracker; guarded by Handler.mu

	mu       contain.Mutex
	loading  bool            // the history is being loaded; new records wait in pending
	pending  []comms.Record  // records that arrived while the history was loading, oldest first
	messages []*alertMessage // the tracked alert messages, sorted by sequence
}

// alertMessage is a stored message about alerts.
type alertMessage struct {
	payload.AlertMessage
	group     string
	claimedBy string // the first user to reply, who thereby claims the alerts; "" if none
}

// postAlerts posts a message for alerts that have not been announced in the room yet, and edits the messages about
// the others.
func (h *Handler) postAlerts(ctx context.Context, from *authenticatedWebhook, n payload.Notice) (unnotified string, err error) {
	b := h.acquireTracker(from)
	defer h.releaseTracker(b)
	select {
	case <-b.ready:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if b.err != nil {
		return "", b.err
	}
	for ctx.Err() == nil {
		plan := n.Alerts.Plan(b.messagesOfGroup(n.Group))
		if plan.Text != "" {
			if unnotified, err = b.post(ctx, n.Group, plan); err != nil {
				return "", err
			}
			continue
		}
		if err := b.editAll(ctx, plan.Edits); !errors.Is(err, errExpired) {
			return unnotified, err
		}
	}
	return "", ctx.Err()
}

// post stores a new alert message and waits until the tracker has received its record. Routers that announce the same
// alert use the same message ID, so the room stores only one of their messages. The caller then calls Alerts.Plan
// again, which shows whether the stored message covers all of this router's alerts.
func (b *alertTracker) post(ctx context.Context, group string, plan payload.AlertPlan) (unnotified string, err error) {
	key := plan.Key
	for {
		isPosted := func() bool {
			return slices.ContainsFunc(b.messagesOfGroup(group), func(m payload.AlertMessage) bool { return m.Key == key })
		}
		p := client.Pending{Room: b.from.Room, ID: attention.AlertPrefix + group + "." + key, Content: plan.Text, Kind: comms.KindMessage}
		unnotified, err = b.handler.Rooms.Say(ctx, b.from.person(), p, true)
		if err != nil && refusal.Code(err) != comms.CodeConflict {
			return "", err
		}
		for range maxRecordPolls {
			if isPosted() {
				return unnotified, nil
			}
			if err := ctxtime.Sleep(ctx, recordPollInterval); err != nil {
				return "", err
			}
		}
		// No record has arrived, so the shard took the message for a duplicate of one that has expired or that the
		// tracker has dropped. Post it again under a new ID.
		key = fmt.Sprint(plan.Key, ".", time.Now().Unix()/60)
	}
}

// acquireTracker returns a webhook's tracker, and starts one if necessary. Call releaseTracker afterwards.
func (h *Handler) acquireTracker(from *authenticatedWebhook) *alertTracker {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.trackers[from.key]
	if b == nil {
		b = &alertTracker{handler: h, from: from, ready: make(chan struct{}), loading: true}
		h.trackers[from.key] = b
		h.Go(b.run)
	}
	b.refs++
	return b
}

func (h *Handler) releaseTracker(b *alertTracker) {
	h.mu.Lock()
	defer h.mu.Unlock()
	b.refs--
}

// run keeps the tracker up to date for as long as it is needed.
func (b *alertTracker) run() {
	ctx, cancel := context.WithCancel(b.handler.ctx)
	defer cancel()
	ended, err := b.handler.Rooms.Follow(ctx, b.from.person(), b.from.Room, b.onRecord)
	if err == nil {
		err = b.loadHistory(ctx)
	}
	b.err = err
	close(b.ready)
	tick := time.NewTicker(trackerIdleCheck)
	defer tick.Stop()
	for stopped := err != nil; !b.unregisterIfDone(stopped); {
		select {
		case <-tick.C:
		case <-ended:
			stopped = true
		case <-ctx.Done():
			stopped = true
		}
	}
}

// unregisterIfDone unregisters the tracker if it has stopped or is no longer needed, and reports whether it did.
func (b *alertTracker) unregisterIfDone(stopped bool) bool {
	h := b.handler
	h.mu.Lock()
	defer h.mu.Unlock()
	if !stopped && (b.refs > 0 || b.hasFiringAlerts()) {
		return false
	}
	delete(h.trackers, b.from.key)
	return true
}

// hasFiringAlerts reports whether any tracked alert is still firing.
func (b *alertTracker) hasFiringAlerts() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.ContainsFunc(b.messages, (*alertMessage).isFiring)
}

func (m *alertMessage) isFiring() bool {
	defer contain.Recover(nil)
	return payload.Fires(m.Text) && !m.Expired
}

// messagesOfGroup returns the messages about a group of alerts, oldest first.
func (b *alertTracker) messagesOfGroup(group string) (found []payload.AlertMessage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.messages {
		if m.group == group {
			found = append(found, m.AlertMessage)
		}
	}
	return found
}

// find returns the message with the given sequence, or nil and the index at which it would be inserted. The caller
// holds mu.
func (b *alertTracker) find(seq uint64) (*alertMessage, int) {
	i, found := slices.BinarySearchFunc(b.messages, seq, func(m *alertMessage, seq uint64) int { return cmp.Compare(m.Seq, seq) })
	if !found {
		return nil, i
	}
	return b.messages[i], i
}

// loadHistory searches the room's newest records for alert messages.
func (b *alertTracker) loadHistory(ctx context.Context) error {
	firstReplier := map[uint64]string{} // the author of the first reply to each message
	for before, messages, records := uint64(comms.MaxSeq), 0, 0; before > 1 && messages < lookBack && records < lookBackRecords; {
		page, err := b.handler.Rooms.History(ctx, comms.History{Room: b.from.Room, Before: before, Limit: comms.MaxPage, Brief: true})
		if err != nil {
			return err
		}
		if len(page.Records) == 0 {
			break
		}
		before, records = page.Records[0].Seq, records+len(page.Records)
		b.mu.Lock()
		for _, r := range slices.Backward(page.Records) {
			if _, isFact := r.Fields.Fact(); isFact {
				continue
			}
			messages++
			if to, _, is := r.Answer(); is && r.User != b.from.User {
				firstReplier[to.Seq] = r.User
			}
			if b.add(r) && firstReplier[r.Seq] != "" {
				b.assignResponder(r.Seq, firstReplier[r.Seq])
			}
		}
		b.mu.Unlock()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.loading = false
	for _, r := range b.pending {
		b.apply(r)
	}
	b.pending = nil
	return nil
}

// onRecord applies a new record, or queues it while the history is being loaded.
func (b *alertTracker) onRecord(r comms.Record) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.loading {
		b.pending = append(b.pending, r)
	} else {
		b.apply(r)
	}
}

// apply updates the tracker with a record: an alert message, a reply to one, or an edit. The caller holds mu.
func (b *alertTracker) apply(r comms.Record) {
	if b.add(r) {
		return
	}
	if to, _, is := r.Answer(); is && r.User != b.from.User {
		b.assignResponder(to.Seq, r.User)
	}
	change, _ := r.Fields.Fact()
	changed, _ := change.Messages()
	for _, seq := range changed {
		if m, _ := b.find(seq); m != nil {
			m.Text = change.Value // "" if the message was deleted
			b.evictOverMemoryLimit()
		}
	}
}

// add remembers a record if it is a message about alerts, and reports whether it is one. The caller holds mu.
func (b *alertTracker) add(r comms.Record) bool {
	rest, is := strings.CutPrefix(r.ID, attention.AlertPrefix)
	if !is || r.User != b.from.User || r.Fields.ChangesMessages() {
		return false
	}
	if m, i := b.find(r.Seq); m == nil {
		group, key, _ := strings.Cut(rest, ".")
		stored := payload.AlertMessage{Seq: r.Seq, Key: key, Text: r.Content, Stored: time.UnixMilli(r.Time)}
		b.messages = slices.Insert(b.messages, i, &alertMessage{AlertMessage: stored, group: group})
		b.evictOverMemoryLimit()
	}
	return true
}

// evictOverMemoryLimit forgets the oldest messages when the tracker exceeds its memory limit. Messages about resolved
// alerts go first, but those about firing alerts also accumulate if the sender never reports a resolution. The newest
// quarter of the messages always stays, because requests in progress wait for their messages to appear in the tracker.
// The caller holds mu.
func (b *alertTracker) evictOverMemoryLimit() {
	size := 0
	for _, m := range b.messages {
		size += messageOverhead + len(m.Text)
	}
	for _, firing := range []bool{false, true} {
		if size <= maxTrackerBytes {
			return
		}
		newer := size
		b.messages = slices.DeleteFunc(b.messages, func(m *alertMessage) bool {
			cost := messageOverhead + len(m.Text)
			newer -= cost
			forget := size > maxTrackerBytes && newer > maxTrackerBytes/4 && m.isFiring() == firing
			if forget {
				size -= cost
			}
			return forget
		})
	}
}

// assignResponder records that user is handling the alerts in the message with sequence seq, unless another user has
// already claimed them. The caller holds mu.
func (b *alertTracker) assignResponder(seq uint64, user string) {
	m, _ := b.find(seq)
	if m == nil || m.claimedBy != "" || !m.isFiring() {
		return
	}
	m.claimedBy = user
	b.handler.Go(func() {
		ctx, cancel := context.WithTimeout(b.handler.ctx, storeTimeout)
		defer cancel()
		if err := b.edit(ctx, seq, ""); err != nil { // on failure, the next notification adds the user's name to the message
			b.handler.Logger.Debug("cannot add the responder's name to an alert message; px adds the name when the next notification for that alert arrives", "err", err)
		}
	})
}

// errExpired reports that retention has removed the message about alerts that are still firing, so they need a new
// message.
var errExpired = errors.New("the message has expired")

// editAll applies edits, oldest message first.
func (b *alertTracker) editAll(ctx context.Context, edits map[uint64]string) error {
	for _, seq := range slices.Sorted(maps.Keys(edits)) {
		if err := b.edit(ctx, seq, edits[seq]); err != nil {
			return err
		}
	}
	return nil
}

// edit replaces the text of an alert message, and adds the name of the user who has claimed its alerts, if any. If text
// is empty, it keeps the old text and only adds that name.
func (b *alertTracker) edit(ctx context.Context, seq uint64, text string) error {
	defer contain.Crash()
	b.mu.Lock()
	m, _ := b.find(seq)
	if m == nil {
		b.mu.Unlock()
		return nil
	}
	old, claimedBy := m.Text, m.claimedBy
	b.mu.Unlock()
	if text = cmp.Or(text, old); claimedBy != "" {
		text = payload.ClaimedBy(text, claimedBy)
	}
	if text == old {
		return nil
	}
	err := b.handler.Rooms.Edit(ctx, b.from.person(), b.from.Room, seq, text)
	if refusal.Code(err) == comms.CodeBadRange {
		b.mu.Lock()
		defer b.mu.Unlock()
		m.Expired = true
		return errExpired
	}
	if err == nil {
		// Apply the edit to the tracker now, because the next notification may arrive before the edit's record.
		b.onRecord(comms.Record{Fields: comms.ChangeOf(seq, text).Fields()})
	}
	return err
}
