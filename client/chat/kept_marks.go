package chat

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// A device keeps read positions of its own, because the cluster stores them only every few minutes. After a restore
// from a backup, those can cover new messages, which reuse the numbers of lost ones. The device therefore also keeps the
// newest epoch that it has seen: it cannot have displayed a record of a later one.

// lastKnown returns the number of the newest record up to kept.Seq that was written no later than kept.Epoch.
func lastKnown(ctx context.Context, s *client.Session, room string, kept comms.Position) (uint64, error) {
	for q := (comms.History{Room: room, Before: kept.Seq + 1, Limit: 1}); ; q.Limit = comms.MaxPage {
		page, err := s.History(ctx, q)
		if err != nil || len(page.Records) == 0 {
			return min(q.Before-1, page.Head), err
		}
		for _, rec := range slices.Backward(page.Records) {
			if rec.Epoch <= kept.Epoch {
				return rec.Seq, nil
			}
		}
		q.Before = page.Records[0].Seq
	}
}

// checkKeptMark verifies the kept read position of a joined room, if that is necessary.
func (c *Controller) checkKeptMark(room string) {
	r := c.st.Room(room)
	if c.session == nil || r == nil || !r.Joined || r.Kept().Epoch == 0 {
		return
	}
	s, kept := c.session, r.Kept()
	c.effects.Request(func(ctx context.Context) func() {
		valid, err := lastKnown(ctx, s, room, kept)
		if refusal.Is(err) && ctx.Err() == nil {
			valid, err = kept.Seq, nil // Otherwise the position in a damaged room would never be shared.
		}
		return func() {
			if c.session != s || c.st.Room(room) == nil {
				return
			}
			if err != nil {
				c.effects.After(checkRetryDelay, func() { c.checkKeptMark(room) })
				return
			}
			*c.st = c.st.ConfirmKept(room, valid)
			if mark, isShared := c.reads.shared[room]; isShared {
				*c.st = c.st.ReadElsewhere(comms.Marks{room: mark})
			}
			c.checks.schedule()
		}
	})
}

// KeptMarks returns the text that a device without other storage should keep, and pass to RestoreMarks if its controller
// was killed. It has the newest epoch, and the read positions that the device has confirmed.
func (c *Controller) KeptMarks() string {
	var epoch uint64
	for _, r := range c.st.Rooms {
		epoch = max(epoch, r.Epoch())
	}
	marks := c.reads.confirmedState().Marks()
	if len(marks) == 0 {
		return ""
	}
	return fmt.Sprint(epoch, " ", marks)
}

// RestoreMarks applies a result of KeptMarks. It requires State.Personal.Known, because rooms that the user has marked
// as unread are exempt.
func (c *Controller) RestoreMarks(text string) {
	first, rest, _ := strings.Cut(text, " ")
	epoch, err := strconv.ParseUint(first, 10, 64)
	if err != nil { // Earlier releases kept no epoch.
		epoch, rest = 0, text
	}
	marks, _ := comms.ParseMarks(rest) // Without them, the positions stored in the cluster apply.
	for room, mark := range marks {
		r := c.st.Room(room)
		if r == nil || r.Joined && mark.Read > r.Last {
			continue
		}
		// The position applies at once, because the room would otherwise open at messages that the user has read.
		*c.st = c.st.ReadBefore(comms.Marks{room: mark})
		if mayBeReused := !r.Joined || r.Epoch() > epoch; mayBeReused && !c.reads.shared[room].Covers(mark) {
			*c.st = c.st.Update(room, func(r *state.Room) { r.SetKept(comms.Position{Seq: mark.Read, Epoch: epoch}) })
			c.checkKeptMark(room)
		}
	}
}
