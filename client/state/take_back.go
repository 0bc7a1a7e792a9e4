package state

import (
	"errors"
	"slices"

	"positivity-exchange/client/state/pending"
)

// A message that is posted and then deleted still notifies its readers with its text. This file changes the messages
// that no shard can have stored, so that their old text reaches nobody. In doubt, a message was transmitted.

// The warnings for a change that must wait until its message is stored: beside the change, and as a notice.
const (
	MayAppear  = "others may see the original briefly"
	IsOnItsWay = "your message is on its way, so " + MayAppear
)

func (d Delivery) isUntransmitted() bool {
	if d.Mark == Failed {
		return !d.Unsure
	}
	return d.IsLocal && !d.Posted
}

// untransmitted returns the records of a message, preceded by its files. It returns nil if any of them may be stored.
func (r *Room) untransmitted(id string) []Line {
	records := slices.DeleteFunc(slices.Clone(r.Waiting), func(l Line) bool { return MessageID(l.ID) != MessageID(id) })
	if len(records) == 0 || isLaterPart(records[0].ID) {
		return nil
	}
	for _, l := range slices.Backward(r.Waiting) {
		if l.ID == records[0].AfterFile {
			records = slices.Insert(records, 0, l)
		}
	}
	if records[0].AfterFile != "" || slices.ContainsFunc(records, func(l Line) bool { return !l.isUntransmitted() }) {
		return nil
	}
	return records
}

// CanTakeBack reports whether Revise can change the message with an ID.
func (r *Room) CanTakeBack(id string) bool { return r.untransmitted(id) != nil }

// Delays reports whether a line must still wait for the message that a lookup names. r may be nil.
func (r *Room) Delays(wait pending.Lookup) bool {
	return r != nil && r.IsSending(wait.Name) && (wait.Kind == pending.AwaitStored || !r.CanTakeBack(wait.Name))
}

// Revise changes a message for which CanTakeBack is true. An edited message keeps its ID, its place and any failure.
func (s State) Revise(room string, change pending.Revision) (State, error) {
	old := s.Room(room).untransmitted(change.ID)
	start := slices.IndexFunc(old, func(l Line) bool { return MessageID(l.ID) == MessageID(change.ID) })
	first := old[start]
	var records []Line
	if change.Text != "" {
		var err error
		if records, err = first.rewritten(room, change.Text); err != nil {
			return s, err
		}
		old = old[start:] // The files stay.
	}
	isOld := func(l Line) bool { return slices.ContainsFunc(old, func(o Line) bool { return o.ID == l.ID }) }
	return s.forgetTexts(map[string]string{first.Text(): change.Text}).Update(room, func(r *Room) {
		at := slices.IndexFunc(r.Waiting, isOld)
		r.Waiting = slices.Insert(slices.DeleteFunc(slices.Clone(r.Waiting), isOld), at, records...)
	}), nil
}

// rewritten returns the records of a waiting message with another text. l is its first record.
func (l Line) rewritten(room, text string) (records []Line, err error) {
	if l.HasFile() {
		return nil, errors.New("a file cannot be edited, only deleted")
	}
	p := l.Pending(room)
	p.ID, p.Content = MessageID(l.ID), text
	if to, _, isReply := l.Answer(); isReply {
		p.Content = to.Content(text)
	}
	if err := CheckText(p.Kind, p.Content); err != nil {
		return nil, err
	}
	parts, err := p.Parts()
	for _, part := range parts {
		record := waitingLine(part, l.User, l.At())
		record.Delivery, record.HasChange = l.Delivery, false
		records = append(records, record)
	}
	return records, err
}

// Copied records that another session sends a waiting record too, so that it cannot be taken back.
func (s State) Copied(room, id string) State {
	if s.Room(room) == nil {
		return s
	}
	return s.updateWaiting(room, func(l *Line) {
		if l.ID == id {
			l.IsLocal, l.IsNew = false, false
		}
	})
}

// AwaitChange records that an edit or a deletion waits for a message.
func (s State) AwaitChange(room, id string) State {
	return s.updateWaiting(room, func(l *Line) { l.HasChange = l.HasChange || MessageID(l.ID) == MessageID(id) })
}
