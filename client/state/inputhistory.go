package state

import (
	"slices"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// maxInputs is the maximum length of the input history.
const maxInputs = 500

// Typed holds the user's text that belongs to no room.
type Typed struct {
	Sent   []SentLine // input history, oldest first
	Killed string     // most recently cut text, shared by all rooms

	Pending pending.Tracker
}

// SentLine is an entry in the input history.
type SentLine struct {
	Text    string // the input line as typed
	Room    string // room in which the line was typed; "" if unknown
	Message SentMessage
}

// SentMessage identifies the message that a history entry created or edited. It is zero if there is none, or it is
// not stored yet.
type SentMessage struct {
	Room string `json:"room,omitempty"`
	Seq  uint64 `json:"seq,omitempty"`
}

// Inputs returns the input history, oldest first.
func (t Typed) Inputs() (lines []string) {
	for _, line := range t.Sent {
		lines = append(lines, line.Text)
	}
	return lines
}

// InputsIn returns a room's input history, oldest first, including entries whose room is unknown.
func (t Typed) InputsIn(room string) (lines []string) {
	for _, line := range t.Sent {
		if line.Room == room || line.Room == "" {
			lines = append(lines, line.Text)
		}
	}
	return lines
}

// Remember adds a line sent in the active room to the input history. It skips a repeat of the previous entry, and
// long texts, which would use too much memory.
func (s State) Remember(text string) State { return s.RememberIn(s.Active, text) }

// RememberIn is Remember for any room.
func (s State) RememberIn(room, text string) State {
	if n := len(s.Sent); text == "" || len(text) > comms.MaxContent || n > 0 && s.Sent[n-1].Text == text && s.Sent[n-1].Room == room {
		return s
	}
	s.Sent = append(slices.Clone(s.Sent[max(0, len(s.Sent)-maxInputs+1):]), SentLine{Text: text, Room: room})
	return s
}

// SentTo returns the sequence numbers of the messages in a room that history entries created or edited.
func (t Typed) SentTo(room string) (seqs []uint64) {
	for _, line := range t.Sent {
		if line.Message.Room == room {
			seqs = append(seqs, line.Message.Seq)
		}
	}
	slices.Sort(seqs)
	return slices.Compact(seqs)
}

// PruneInputs removes the input history entries whose messages have been edited or deleted. messages holds the current
// versions of the room's messages that the entries refer to.
func (s State) PruneInputs(room string, messages []comms.Record) State {
	return s.forgetInputs(room, messages...)
}

// filterInputs removes the history entries for which keep returns false.
func (s State) filterInputs(keep func(SentLine) bool) State {
	s.Sent = slices.DeleteFunc(slices.Clone(s.Sent), func(line SentLine) bool { return !keep(line) })
	return s
}

// forgetRoomInputs removes the history entries typed in or sent to a room. It is used when this client will no longer
// see that room's deletions.
func (s State) forgetRoomInputs(room string) State {
	return s.filterInputs(func(line SentLine) bool { return line.Room != room && line.Message.Room != room })
}

// forgetExpiredInputs forgets the lines whose messages retention has removed from a room, which now starts at first.
func (s State) forgetExpiredInputs(room string, first uint64) State {
	if first == 0 {
		return s
	}
	return s.filterInputs(func(line SentLine) bool { return line.Message.Room != room || line.Message.Seq >= first })
}

// linkInput stores the identity of rec, one of the user's records, in the newest input history entry with the same
// text. This allows the entry to be removed when the message is edited or deleted, even if the message is no longer
// loaded by then.
func (s State) linkInput(room string, rec comms.Record) State {
	seqs, text := changedBy(rec)
	if len(seqs) == 0 {
		seqs, text = []uint64{rec.Seq}, Line{Record: rec}.Text()
	}
	for i, line := range slices.Backward(s.Sent) {
		if line.Message == (SentMessage{}) && syntax.TypedText(line.Text) == text {
			s.Sent = slices.Clone(s.Sent)
			s.Sent[i].Message = SentMessage{room, seqs[0]}
			break
		}
	}
	return s
}

// changedBy returns the messages that rec edits or deletes, and their new text. rec may also be the changed message
// itself, as returned in a history page.
func changedBy(rec comms.Record) (seqs []uint64, text string) {
	if rec.Fields.Change() != "" {
		return []uint64{rec.Seq}, Line{Record: rec}.Text()
	}
	fact, _ := rec.Fields.Fact()
	seqs, _ = fact.Messages()
	return seqs, fact.Value
}

// forgetInputs removes the history entries for messages that the records edit or delete. Otherwise a password sent by
// mistake would stay in the history and on disk.
func (s State) forgetInputs(room string, records ...comms.Record) State {
	r := s.Room(room)
	if r == nil {
		return s
	}
	former := map[string]string{}
	for _, rec := range records {
		seqs, text := changedBy(rec)
		for _, seq := range seqs {
			if i := r.index(seq); i >= 0 && r.Lines[i].Mine && r.Lines[i].IsMessage() {
				former[r.Lines[i].Text()] = text
			}
			for _, line := range s.Sent {
				if line.Message == (SentMessage{room, seq}) {
					former[syntax.TypedText(line.Text)] = text
				}
			}
		}
		delete(former, text)
	}
	return s.forgetTexts(former)
}

// forgetTexts removes the copies of former texts from the input history, the drafts' undo lists and the kill buffer.
// former maps each to the text that has replaced it, which an open /edit then shows.
func (s State) forgetTexts(former map[string]string) State {
	delete(former, "")
	if len(former) == 0 {
		return s
	}
	isFormer := func(typed string) bool {
		_, found := former[syntax.TypedText(typed)]
		return found
	}
	update := func(typed string) string { return withEditedText(typed, former[syntax.TypedText(typed)]) }
	for _, r := range s.Rooms {
		s = s.Update(r.Name, func(r *Room) { r.Draft = r.Draft.Without(isFormer, update) })
	}
	for text := range former {
		if strings.Contains(text, s.Killed) {
			s.Killed = ""
		}
	}
	return s.filterInputs(func(line SentLine) bool { return !isFormer(line.Text) })
}

// withEditedText replaces the copy of a message in an /edit command, and returns any other line unchanged. The
// command stays, or whatever the user types next would be posted as a new message.
func withEditedText(typed, current string) string {
	line, _ := syntax.Parse(typed)
	if line.Command != "edit" {
		return typed
	}
	_, text := syntax.CutNumber(line.Args)
	return "/edit " + strings.TrimSuffix(line.Args, text) + current
}
