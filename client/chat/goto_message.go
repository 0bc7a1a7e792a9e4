package chat

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/timeline"
)

// historyFunc fetches a page of history.
type historyFunc func(comms.History) (comms.HistoryPage, error)

// WithPageTimeout returns a historyFunc that applies RequestTimeout to each page.
func WithPageTimeout(ctx context.Context, history func(context.Context, comms.History) (comms.HistoryPage, error)) historyFunc {
	return func(q comms.History) (comms.HistoryPage, error) {
		ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
		defer cancel()
		return history(ctx, q)
	}
}

// FirstSince returns the sequence number of a room's first record at or after since, which is in Unix milliseconds. It
// returns last if there is no such record.
func FirstSince(history historyFunc, room string, since int64, last uint64) (uint64, error) {
	return timeline.First(since, last, func(from uint64, limit int) ([]comms.Record, error) {
		page, err := history(comms.History{Room: room, From: from, Limit: limit})
		return page.Records, err
	})
}

// ParseGoToTarget parses a message number, with an optional '#', or a date such as 2026-11-24 in the given zone. It
// sets either seq or day, and leaves the other zero.
func ParseGoToTarget(text string, zone *time.Location) (seq uint64, day time.Time, err error) {
	if seq, err = strconv.ParseUint(strings.TrimPrefix(text, "#"), 10, 64); err == nil {
		return max(seq, 1), day, nil
	}
	if day, err = time.ParseInLocation(time.DateOnly, text, zone); err != nil {
		err = errors.New("/goto requires a message number or a date such as 2026-11-24")
	}
	return 0, day, err
}

// GoTo jumps to a message number, a permalink, or the first message of a date. If the message has to be loaded, the jump
// happens only if the user has pressed no key in the meantime.
func (c *Controller) GoTo(target string, show ShowFunc) bool {
	if room, seq, isLink := linktext.ParsePermalink(target); isLink {
		return c.OpenAt(room, seq, show)
	}
	r := c.st.Current()
	seq, day, err := ParseGoToTarget(target, c.Location())
	switch {
	case err != nil:
		return c.refuse("%v", err)
	case day.IsZero() && r.Has(seq):
		show(r.Name, seq)
		return true
	case r.Last == 0:
		return c.refuse("%s has no messages yet", c.st.Label(r.Name))
	case seq > r.Last:
		c.ShowNewest()
		c.Say("the newest message in %s is #%d", c.st.Label(r.Name), r.Last)
		return true
	case !c.CanQuery(r.Name):
		return c.refuse("cannot load the message: not connected")
	}
	name, last, s, inputCount := r.Name, r.Last, c.session, c.attention.inputCount
	if day.IsZero() {
		c.jumpTo(name, seq, inputCount, show)
		return true
	}
	c.effects.Start(func(ctx context.Context) func() {
		seq, err := FirstSince(WithPageTimeout(ctx, s.History), name, day.UnixMilli(), last)
		return c.orShowError(err, func() { c.jumpTo(name, min(seq, last), inputCount, show) })
	})
	return true
}

// jumpTo calls show for a record of any room. If the record has to be loaded first, show is called only if the user
// has pressed no key since inputCount was sampled.
func (c *Controller) jumpTo(name string, seq uint64, inputCount int, show ShowFunc) {
	r, s := c.st.Room(name), c.session
	if r == nil {
		return // the user has been removed from the room
	}
	if r.Has(seq) {
		show(name, seq)
		return
	}
	if !c.CanQuery(name) {
		c.Fail("cannot load the message: not connected")
		return
	}
	c.effects.Request(func(ctx context.Context) func() {
		page, err := s.History(ctx, comms.History{Room: name, From: seq - min(seq-1, historyPage/2), Limit: historyPage})
		return c.orShowError(err, func() {
			switch {
			case !c.history.mergePage(name, page):
			case c.attention.inputCount != inputCount:
				label := c.st.Label(name)
				c.Say("the message is now loaded%s", c.st.Advice(fmt.Sprintf("; use /goto %d in %s to show it", seq, label), " in "+label))
			default:
				show(name, seq)
			}
		})
	})
}

// ShowFunc brings a loaded record into view, opening its room if necessary.
type ShowFunc func(room string, seq uint64)

// JumpTo calls show for a record of any room. If the record has to be loaded first, show is called only if the user has
// pressed no key in the meantime.
func (c *Controller) JumpTo(room string, seq uint64, show ShowFunc) {
	c.jumpTo(room, seq, c.attention.inputCount, show)
}

// LoadRange loads as much of a range of records as fits in one page of history. It calls then on both success and failure.
func (c *Controller) LoadRange(room string, seqs SeqRange, then func()) {
	if !c.CanQuery(room) {
		then()
		return
	}
	q := comms.History{Room: room, From: seqs.From, Limit: int(min(seqs.To-seqs.From+1, comms.MaxPage))}
	c.history.loadPage(q, PageTimeout, func(error) { then() })
}
