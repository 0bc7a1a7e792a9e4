package chat

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/timeline"
)

// historyFunc fetches a page of history.
type historyFunc func(comms.History) (comms.HistoryPage, error)

// withPageTimeout returns a historyFunc that applies RequestTimeout to each page.
func withPageTimeout(ctx context.Context, history func(context.Context, comms.History) (comms.HistoryPage, error)) historyFunc {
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

// ParseGoToTarget parses a message number, with an optional '#', or a time in the location of now. It sets either seq
// or day, and leaves the other zero.
func ParseGoToTarget(text string, now time.Time) (seq uint64, day time.Time, err error) {
	if seq, err = strconv.ParseUint(strings.TrimPrefix(text, "#"), 10, 64); err == nil {
		return max(seq, 1), day, nil
	}
	day, err = timetext.Past(text, now)
	if errors.Is(err, timetext.ErrSyntax) || (err == nil && day.IsZero()) {
		err = errors.New("/goto requires a message number or a date such as 2026-11-24 or yesterday")
	}
	return 0, day, err
}

// GoTo runs /goto, which jumps to a message number, a permalink, or the first message that the room displays of a date.
func (c *commands) GoTo(target string) bool { return c.goTo(c.State().Current(), target) }

func (c *commands) goTo(r *state.Room, target string) bool {
	room, seq, isLink := linktext.ParsePermalink(target)
	var day time.Time
	err := comms.CheckRoomName(room)
	if !isLink {
		room = r.Name
		seq, day, err = ParseGoToTarget(target, c.Now())
	}
	switch {
	case err != nil:
		return c.refuse("%v", err)
	case !day.IsZero() && r.Last == 0:
		return c.refuse("%s has no messages yet", c.st.Label(room))
	case !day.IsZero() && !c.CanQuery(room):
		return c.refuse("cannot load the message: not connected")
	}
	s, report := c.session, c.postpone()
	if day.IsZero() {
		report(room, seq, nil)
		return true
	}
	c.effects.Start(func(ctx context.Context) func() {
		history := withPageTimeout(ctx, s.History)
		seq, err := FirstSince(history, room, day.UnixMilli(), r.Last)
		if err == nil {
			seq, err = firstInRoom(history, room, min(seq, r.Last))
		}
		return func() { report(room, seq, err) }
	})
	return true
}

// firstInRoom returns the first record from seq on that does not stay in a thread, or 0 if there is none.
func firstInRoom(history historyFunc, room string, seq uint64) (uint64, error) {
	for {
		page, err := history(comms.History{Room: room, From: seq, Limit: historyPage})
		for _, rec := range page.Records {
			if !rec.Fields.InThread() {
				return rec.Seq, nil
			}
			seq = rec.Seq + 1
		}
		if err != nil || len(page.Records) == 0 || seq > page.Head {
			return 0, err
		}
	}
}

// loadRecord loads a record of any room with its surroundings, unless it is loaded or beyond the end, and calls then.
func (c *Controller) loadRecord(name string, seq uint64, then func(failure string)) {
	r, s := c.st.Room(name), c.session
	switch {
	case r == nil:
		then(c.st.NotIn(name))
	case r.Has(seq) || seq > r.Last:
		then("")
	case !c.CanQuery(name):
		then("cannot load the message: not connected")
	default:
		c.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
			page, err := s.History(ctx, comms.History{Room: name, From: seq - min(seq-1, historyPage/2), Limit: historyPage})
			return func() {
				switch {
				case err != nil:
					then(c.errorText(err))
				case !c.history.mergePage(name, page):
					then(c.st.NotIn(name))
				default:
					then("")
				}
			}
		})
	}
}

// ShowFunc brings a loaded record into view, opening its room if necessary.
type ShowFunc func(room string, seq uint64)

// JumpTo calls show for a record that the active room displays, so that the input stays where it is. If the record has
// to be loaded first, show is called only if the user has not moved on in the meantime.
func (c *Controller) JumpTo(room string, seq uint64, show ShowFunc) {
	inputCount := c.attention.inputCount
	c.loadRecord(room, seq, func(failure string) {
		if failure != "" {
			c.Fail("%s", failure)
		} else if c.attention.inputCount == inputCount && c.st.Active == room {
			show(room, seq)
		}
	})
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
