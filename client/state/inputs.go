package state

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// maxInputs is how many sent lines are kept to be recalled.
const maxInputs = 500

// Typed is what was typed and can be had again.
type Typed struct {
	Sent   []SentLine // oldest first
	Killed string     // the text that was cut last, in any room
}

// SentLine is a line that the user has sent.
type SentLine struct {
	Text    string // as it was typed
	Room    string // it was typed in; "" if that is not known
	Message SentMessage
}

// SentMessage is the message that a sent line has become, or has changed; zero if it is none, or is not stored
// yet.
type SentMessage struct {
	Room string `json:"room,omitempty"`
	Seq  uint64 `json:"seq,omitempty"`
}

// Inputs returns the lines that were sent, oldest first.
func (t Typed) Inputs() (lines []string) {
	for _, line := range t.Sent {
		lines = append(lines, line.Text)
	}
	return lines
}

// InputsIn returns the lines that were sent in a room, oldest first, with those of which the
// room is not known.
func (t Typed) InputsIn(room string) (lines []string) {
	for _, line := range t.Sent {
		if line.Room == room || line.Room == "" {
			lines = append(lines, line.Text)
		}
	}
	return lines
}

// Remember keeps a line that was sent in the open room, to be recalled, unless the one before
// is the same, or it is long: hundreds of logs would take much memory.
func (s State) Remember(text string) State {
	if n := len(s.Sent); text == "" || len(text) > comms.MaxContent || n > 0 && s.Sent[n-1].Text == text && s.Sent[n-1].Room == s.Active {
		return s
	}
	s.Sent = append(slices.Clone(s.Sent[max(0, len(s.Sent)-maxInputs+1):]), SentLine{Text: text, Room: s.Active})
	return s
}

// SentTo returns the sequences of the messages in a room that sent lines have become, or have changed.
func (t Typed) SentTo(room string) (seqs []uint64) {
	for _, line := range t.Sent {
		if line.Message.Room == room {
			seqs = append(seqs, line.Message.Seq)
		}
	}
	slices.Sort(seqs)
	return slices.Compact(seqs)
}

// SentBefore takes over what has become of messages that the user has sent, as a room has them now.
func (s State) SentBefore(room string, messages []comms.Record) State {
	return s.forgetInputs(room, messages...)
}

// keepInputs forgets the lines that were sent, but for those that keep accepts.
func (s State) keepInputs(keep func(SentLine) bool) State {
	s.Sent = slices.DeleteFunc(slices.Clone(s.Sent), func(line SentLine) bool { return !keep(line) })
	return s
}

// keepInputsElsewhere forgets the lines that were typed in a room, or sent there: nothing tells this client
// what of them is deleted.
func (s State) keepInputsElsewhere(room string) State {
	return s.keepInputs(func(line SentLine) bool { return line.Room != room && line.Message.Room != room })
}

// forgetExpiredInputs forgets the lines whose messages retention has removed from a room, which now starts at first.
func (s State) forgetExpiredInputs(room string, first uint64) State {
	if first == 0 {
		return s
	}
	return s.keepInputs(func(line SentLine) bool { return line.Message.Room != room || line.Message.Seq >= first })
}

// noteSent notes which message the newest line with the text of an own record has become. The message
// itself is not loaded any more when others have said much since.
func (s State) noteSent(room string, rec comms.Record) State {
	seqs, text := changedBy(rec)
	if len(seqs) == 0 {
		seqs, text = []uint64{rec.Seq}, Line{Record: rec}.Text()
	}
	for i, line := range slices.Backward(s.Sent) {
		if line.Message == (SentMessage{}) && typedText(line.Text) == text {
			s.Sent = slices.Clone(s.Sent)
			s.Sent[i].Message = SentMessage{room, seqs[0]}
			break
		}
	}
	return s
}

// changedBy returns the messages that a record changes, and the text that they have now. The record may be a
// changed message itself, as a page has it.
func changedBy(rec comms.Record) (seqs []uint64, text string) {
	if rec.Fields.Change() != "" {
		return []uint64{rec.Seq}, Line{Record: rec}.Text()
	}
	fact, _ := rec.Fields.Fact()
	seqs, _ = fact.Messages()
	return seqs, fact.Value
}

// forgetInputs forgets the lines that the user has typed for messages which records of a room
// change: a password would stay among what can be recalled, and on the disk.
func (s State) forgetInputs(room string, records ...comms.Record) State {
	r := s.Room(room)
	if r == nil {
		return s
	}
	former := map[string]bool{}
	for _, rec := range records {
		seqs, text := changedBy(rec)
		for _, seq := range seqs {
			if i := r.index(seq); i >= 0 && r.Lines[i].Mine && r.Lines[i].IsSaid() {
				former[r.Lines[i].Text()] = true
			}
			for _, line := range s.Sent {
				if line.Message == (SentMessage{room, seq}) {
					former[typedText(line.Text)] = true
				}
			}
		}
		delete(former, text)
	}
	delete(former, "")
	if len(former) == 0 {
		return s
	}
	isFormer := func(typed string) bool { return former[typedText(typed)] }
	for _, r := range s.Rooms {
		s = s.Update(r.Name, func(r *Room) { r.Draft = r.Draft.without(isFormer) })
	}
	for text := range former {
		if strings.Contains(text, s.Killed) {
			s.Killed = ""
		}
	}
	return s.keepInputs(func(line SentLine) bool { return !isFormer(line.Text) })
}

// typedText returns what a line of input says, or gives an older message to say.
func typedText(typed string) string {
	line, err := Parse(typed)
	if err != nil {
		return ""
	}
	_, text := cutNumber(line.Args)
	if line.Command == "msg" && line.Room == "" { // to a person
		_, text, _ = strings.Cut(line.Args, " ")
	}
	return newMessage("", cmp.Or(line.Text, text)).Content
}
