package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// pinExcerptLength is how many characters of each message /pins prints.
const pinExcerptLength = 200

// runPin implements /pin, which pins the given message, or else the selected or newest displayed one.
func runPin(p Program, line syntax.Parsed) bool {
	st := p.State()
	seq, ok := messageNumber(line.Args, st.Chosen)
	for _, l := range slices.Backward(st.Current().Lines) {
		if seq == 0 && l.IsMessage() && !st.Personal.Hides(l) {
			seq = l.Seq
		}
	}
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

// runPins implements /pins. It fetches each pinned message, so that it prints only current text.
func runPins(p Program, _ syntax.Parsed) {
	st := p.State()
	p.Query(QueryOptions{}, func(ctx context.Context, s *client.Session) (Lines, error) {
		facts, err := s.Facts(ctx, st.Active)
		if err != nil {
			return nil, err
		}
		facts = slices.DeleteFunc(facts, func(f comms.Fact) bool { return f.PinnedMessage() == 0 })
		if len(facts) == 0 {
			return oneLine("no messages are pinned in this room; /pin #NUMBER pins one"), nil
		}
		slices.SortFunc(facts, func(a, b comms.Fact) int { return cmp.Compare(a.PinnedMessage(), b.PinnedMessage()) })
		pages := make([][]comms.Record, len(facts))
		for i, fact := range facts {
			page, err := s.History(ctx, comms.History{Room: st.Active, From: fact.PinnedMessage(), Limit: 1})
			if refused, ok := errors.AsType[*client.RefusedError](err); err != nil && (!ok || refused.Code != comms.CodeBadRange) {
				return nil, err
			}
			pages[i] = page.Records
		}
		return func(now state.State) (lines []string) {
			for i, fact := range facts {
				seq := fact.PinnedMessage()
				lines = append(lines, state.PinnedPrefix(seq)+describePinned(st, seq, now.UpToDate(st, st.Active, pages[i])))
			}
			return append(lines, "/goto NUMBER shows a message, and /unpin NUMBER unpins it")
		}, nil
	})
}

// describePinned returns the author and the start of message seq. records is the history page that starts there.
func describePinned(st state.State, seq uint64, records []comms.Record) string {
	if len(records) == 0 || records[0].Seq != seq {
		return "(expired)"
	}
	l := state.Line{Record: records[0]}
	switch {
	case l.Fields.Change() == comms.ChangeDeleted:
		return comms.DeletedWords
	case st.Personal.Ignores(l.User):
		return "(from an ignored user)"
	}
	text := []rune(strings.Join(strings.Fields(l.Text()), " "))
	if len(text) > pinExcerptLength {
		text = append(text[:pinExcerptLength], '…')
	}
	return st.Author(l) + ": " + string(text)
}
