package web

import (
	"slices"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// maxUnsent limits how many IDs of sight.Unsent are looked up.
const maxUnsent = 50

// description tells what Enter will do with the text in the input; see pending.Intent.
type description struct {
	Room string `json:"room"`
	Text string `json:"text"`
	Does string `json:"does"`
	Seq  uint64 `json:"seq"`
	Line string `json:"line"` // what the page sends for Text; empty if the server must resolve it again
	Fix  string `json:"fix"`
}

// question is the outcome of a line that has not run.
type question struct {
	Text    string           `json:"text"`
	Seq     uint64           `json:"seq"`
	Options []pending.Option `json:"options"`
	Message unsentMessage    `json:"message,omitzero"` // set if the question is about a message that has no number yet
}

type unsentMessage struct {
	ID string `json:"id"`
}

// outgoing returns the line of a "send" or "describe" action.
func (a action) outgoing() chat.Outgoing {
	o := chat.Outgoing{
		Room: a.Room, Line: a.Text, ID: a.ID, Seen: a.Seen, IsNew: a.IsNew, ReplyTo: a.Reply.Answer, ReplyTime: a.Reply.Time,
		InThread: a.Thread, File: a.File, AfterFile: a.After, AlsoInRoom: a.Also, Sight: a.Sight.Sight, Linked: a.Linked,
		AwaitsQuery: a.Awaits, Age: time.Duration(max(0, a.Age)) * time.Millisecond,
		Replaces: a.Replaces, IsUnseen: a.IsUnseen, Reaction: a.Reaction,
	}
	if a.Linked != 0 && a.Reply.User == "" { // The thread is from a URL.
		o.ReplyTo = comms.Answer{}
	}
	if a.Line != "" {
		o.Line, o.IsExact, o.Target, o.IsShared = a.Line, true, a.Target, a.Shared
	}
	return o
}

// numberMessages adds the numbers of the messages that were unsent when the user typed a command. It returns false if the
// command means one that was not stored, because it would then change an older message.
func (a *action) numberMessages(st state.State) bool {
	if a.Target != "" && a.Line == "" {
		a.Reply.Seq = seqOfOwn(st, a.Room, a.Target)
		return a.Reply.Seq != 0
	}
	if line, _ := syntax.Parse(a.Text); !line.MayMeanLastMessage() || len(a.Sight.Unsent) == 0 {
		return true
	}
	var seq uint64
	for _, id := range a.Sight.Unsent[max(0, len(a.Sight.Unsent)-maxUnsent):] {
		seq = seqOfOwn(st, a.Room, id)
		a.Sight.OnScreen = append(a.Sight.OnScreen, seq)
	}
	if a.Sight.IsBlank || a.Sight.Newest != 0 {
		a.Sight.IsBlank, a.Sight.Newest = false, max(a.Sight.Newest, seq)
	}
	return seq != 0
}

// meansUnseenMessage reports whether a command without a number would choose from a room that the page had not displayed.
func (a action) meansUnseenMessage() bool {
	line, _ := syntax.Parse(a.Text)
	seq, _ := syntax.CutNumber(line.Args)
	mayNeedNone := slices.Contains([]syntax.Target{syntax.NoteAndTime, syntax.OptionalMessage, syntax.Selection}, line.Row().Target)
	needsMessage := (line.TakesMessage() && !mayNeedNone) || line.Opens() == syntax.Thread
	return a.Sight.IsBlank && a.Line == "" && seq == 0 && needsMessage
}

// seqOfOwn returns the sequence number of the user's loaded message with an ID, or 0.
func seqOfOwn(st state.State, room, id string) uint64 {
	if r := st.Room(room); r != nil {
		return r.NumberOf(id)
	}
	return 0
}

// describe adds the description of the page's input to the next frame if it has changed, as after a lookup.
func (s *session) describe() {
	o := s.describing
	if o.Line == "" || !s.st.LoggedIn {
		s.sent.description, s.describingWaits = description{}, false
		return
	}
	awaitsTeams := s.chat.FindTeams(o.Line)
	intent := s.chat.Describe(o)
	s.describingWaits = intent.Lookup.IsNeeded() || awaitsTeams
	d := description{Room: o.Room, Text: o.Line, Does: intent.Does, Seq: intent.Seq, Fix: intent.Fix}
	if !intent.Waits() && !intent.IsRefused && intent.Line != o.Line {
		d.Line = intent.Line
	}
	if d != s.sent.description {
		s.sent.description, s.next.Description = d, &d
	}
}

// takeOutcomes adds the results of the page's lines to the next frame.
func (s *session) takeOutcomes() {
	for _, opened := range s.chat.TakeOpened() {
		if root, isAwaited := s.opening[opened.ID]; isAwaited {
			s.next.setOpened(opened.ID, openedPlace{s.roomLink(opened.Room), opened.Seq, threadLink{User: root.User, Seq: root.Seq}})
		}
	}
	for _, outcome := range s.chat.TakeOutcomes() {
		delete(s.opening, outcome.ID)
		asked := outcome.Question
		if asked == nil {
			s.next.setOutcome(outcome.ID, oneLine(outcome.Failure))
			continue
		}
		if s.next.Questions == nil {
			s.next.Questions = map[string]question{}
		}
		q := question{Text: asked.Does, Seq: asked.Seq, Options: asked.Options}
		if asked.Seq == 0 {
			q.Message.ID = asked.Message
		}
		s.next.Questions[outcome.ID] = q
	}
}
