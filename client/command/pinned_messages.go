package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// pinExcerptLength is how many characters of each message /pins prints.
const pinExcerptLength = 200

// runPin implements /pin, which pins the given message, or else the selected or newest displayed one.
func runPin(p Program, line syntax.Parsed) bool {
	st := p.State()
	implied, _ := st.PinTarget()
	seq, ok := messageNumber(line.Args, implied.Seq)
	if !ok || seq == 0 {
		p.Say("usage: /pin #NUMBER")
		return false
	}
	if l, loaded := st.Current().MessageOf(seq); loaded && !l.IsMessage() {
		p.Say("#%d cannot be pinned: it is deleted, or is an event such as a topic change", seq)
		return false
	}
	p.SetFact(st.Active, comms.Fact{Key: fmt.Sprint(comms.FactPinnedMessage, seq), Value: "yes"}, "")
	return true
}

// runUnpin implements /unpin. The message need not exist any more.
func runUnpin(p Program, line syntax.Parsed) bool {
	seq, ok := messageNumber(line.Args, p.State().Chosen)
	if !ok || seq == 0 {
		p.Say("usage: /unpin #NUMBER; /pins lists the numbers")
		return false
	}
	p.SetFact(p.State().Active, comms.Fact{Key: fmt.Sprint(comms.FactPinnedMessage, seq)}, "")
	return true
}

// PinnedMessages returns the sequence numbers of a room's pinned messages, oldest first.
func PinnedMessages(ctx context.Context, s *client.Session, room string) (seqs []uint64, err error) {
	facts, err := s.Facts(ctx, room)
	return pinnedIn(facts), err
}

func pinnedIn(facts []comms.Fact) (seqs []uint64) {
	for _, fact := range facts {
		if seq := fact.PinnedMessage(); seq != 0 {
			seqs = append(seqs, seq)
		}
	}
	slices.Sort(seqs)
	return seqs
}

// Pin is a pinned message.
type Pin struct {
	Seq  uint64
	page []comms.Record // the history page that starts at Seq
}

// Exists reports whether the message was neither deleted nor expired when it was fetched.
func (p Pin) Exists() bool {
	return len(p.page) > 0 && p.page[0].Seq == p.Seq && p.page[0].Fields.Change() != comms.ChangeDeleted
}

// FetchPins fetches each pinned message of a room, oldest first.
func FetchPins(ctx context.Context, s *client.Session, room string) (pins []Pin, err error) {
	facts, err := s.Facts(ctx, room)
	if err != nil {
		return nil, err
	}
	return FetchPinsIn(ctx, s, room, facts)
}

// FetchPinsIn is FetchPins for a caller that has the room's settings.
func FetchPinsIn(ctx context.Context, s *client.Session, room string, facts []comms.Fact) (pins []Pin, err error) {
	for _, seq := range pinnedIn(facts) {
		page, err := s.History(ctx, comms.History{Room: room, From: seq, Limit: 1})
		if refused, ok := errors.AsType[*client.RefusedError](err); err != nil && (!ok || refused.Code != comms.CodeBadRange) {
			return nil, err
		}
		pins = append(pins, Pin{seq, page.Records})
	}
	return pins, nil
}

// Message returns the current version of the message, or the text to show in its place. atRequest is the state in
// which the pins of the active room were requested.
func (p Pin) Message(atRequest, now state.State) (l state.Line, missing string) {
	records := now.UpToDate(atRequest, atRequest.Active, p.page)
	if len(records) == 0 || records[0].Seq != p.Seq {
		return l, "(expired)"
	}
	l = state.Line{Record: records[0]}
	switch {
	case l.Fields.Change() == comms.ChangeDeleted:
		return l, comms.DeletedWords
	case now.Personal.Ignores(l.User):
		return l, "(from an ignored user)"
	}
	return l, ""
}

// runPins implements /pins.
func runPins(p Program, _ syntax.Parsed) {
	st := p.State()
	p.Query(QueryOptions{}, func(ctx context.Context, s *client.Session) (Lines, error) {
		pins, err := FetchPins(ctx, s, st.Active)
		if err != nil {
			return nil, err
		}
		if len(pins) == 0 {
			return oneLine("no messages are pinned in this room; /pin #NUMBER pins one"), nil
		}
		return func(now state.State) (lines []string) {
			for _, pin := range pins {
				lines = append(lines, now.ListItem(state.PinnedPrefix(pin.Seq)+describePinned(pin, st, now)))
			}
			return append(lines, "/goto NUMBER shows a message, and /unpin NUMBER unpins it")
		}, nil
	})
}

// describePinned returns the author and the start of a pinned message.
func describePinned(pin Pin, atRequest, now state.State) string {
	l, missing := pin.Message(atRequest, now)
	if missing != "" {
		return missing
	}
	text := []rune(strings.Join(strings.Fields(l.Text()), " "))
	if len(text) > pinExcerptLength {
		text = append(text[:pinExcerptLength], '…')
	}
	return now.MarkedAuthor(l) + ": " + string(text) + markup.FilesNote(l.Record)
}
