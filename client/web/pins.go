package web

import (
	"context"
	"slices"

	"positivity-exchange/client/command"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// pins are the pinned messages of the active room that still exist, and its settings. They are loaded when a room is opened,
// and when its pins or the user's permissions change.
type pins struct {
	room    string
	lastPin uint64 // state.Room.LastPin at the last request
	posting int    // state.Posting.Changes at the last request
	seqs    []uint64
	changes int // how often seqs has changed

	settings roles.Settings
}

func (s *session) isPinned(seq uint64) bool {
	return s.pins.room == s.st.Active && slices.Contains(s.pins.seqs, seq)
}

// followPins requests the pins of the active room, unless they are current.
func (s *session) followPins() {
	r, cluster := s.st.Current(), s.chat.Session()
	room, lastPin, posting := r.Name, r.LastPin, r.Posting.Changes
	if room != s.pins.room {
		s.pins = pins{changes: s.pins.changes}
	}
	s.pins.seqs = slices.DeleteFunc(s.pins.seqs, func(seq uint64) bool {
		l, loaded := r.MessageOf(seq)
		return loaded && l.Fields.Change() == comms.ChangeDeleted
	})
	isCurrent := func() bool { return room == s.pins.room && lastPin == s.pins.lastPin && posting == s.pins.posting }
	if cluster == nil || !r.Joined || isCurrent() {
		return
	}
	s.pins.room, s.pins.lastPin, s.pins.posting = room, lastPin, posting
	s.effects.Request(func(ctx context.Context) func() {
		var found []command.Pin
		facts, err := cluster.Facts(ctx, room)
		if err == nil {
			found, err = command.FetchPinsIn(ctx, cluster, room, facts)
		}
		return func() {
			if err != nil || !isCurrent() {
				return
			}
			s.pins.settings = s.menuSettings(facts)
			if s.panel.facts != nil { // The open dialog follows a change of the user's role.
				s.panel.facts = facts
			}
			var seqs []uint64
			for _, pin := range found {
				if pin.Exists() {
					seqs = append(seqs, pin.Seq)
				}
			}
			if !slices.Equal(seqs, s.pins.seqs) {
				s.pins.seqs = seqs
				s.pins.changes++
			}
		}
	})
}

// fetchedPins are the messages for the dialog "pins".
type fetchedPins struct {
	pins      []command.Pin
	atRequest state.State
}

func (s *session) loadPins() {
	st, cluster := s.st, s.chat.Session()
	s.loadPanel(func(ctx context.Context) (func(), error) {
		pins, err := command.FetchPins(ctx, cluster, st.Active)
		return func() { s.panel.pins = &fetchedPins{pins, st} }, err
	})
}

// pinsPanel lists the pinned messages, newest first.
type pinsPanel struct {
	Pins     []pinItem
	CanUnpin bool
}

type pinItem struct {
	roomLink
	Seq                uint64
	Face               face
	Author, When, Text string // Author is empty if the message cannot be shown, and Text is then the reason
	Blocks             []markup.Block
}

func (s *session) pinsPanel() *pinsPanel {
	fetched := s.panel.pins
	if fetched == nil {
		return nil
	}
	p := &pinsPanel{CanUnpin: s.canPin()}
	for _, pin := range slices.Backward(fetched.pins) {
		l, missing := pin.Message(fetched.atRequest, s.st)
		item := pinItem{roomLink: s.roomLink(fetched.atRequest.Active), Seq: pin.Seq, Text: missing}
		switch missing {
		case comms.DeletedWords:
			item.Text = deletedText
		case "":
			row := s.newRow("", l, state.Line{}, &rowInputs{})
			item.Face, item.Author, item.Blocks = row.Face, row.Author, row.Blocks()
			if _, hasFile := l.Fields.File(); hasFile {
				item.Blocks = plainRow{Text: markup.Excerpt(l.Record, excerptBytes), Literal: true}.Blocks()
			} else if note := markup.FilesNote(l.Record); note != "" {
				item.Blocks = append(slices.Clip(item.Blocks), plainRow{Text: note, Literal: true}.Blocks()...)
			}
			item.When = s.date(l.At(), "2 Jan") + ", " + s.clock(l.At())
		}
		if missing != comms.DeletedWords || p.CanUnpin { // A deleted message occupies a pin until it is unpinned.
			p.Pins = append(p.Pins, item)
		}
	}
	return p
}

// describeEvent returns a change to the room, without the message number that a pin has in the terminal.
func describeEvent(st *state.State, l state.Line) string {
	switch fact, _ := l.Fields.Fact(); {
	case fact.PinnedMessage() == 0:
		return oneLine(st.DescribeChange(l))
	case fact.Value == "":
		return "unpinned a message"
	}
	return "pinned a message"
}
