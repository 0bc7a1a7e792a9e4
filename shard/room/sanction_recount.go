package room

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// A ten-minute mute that was set while the clock was a year ahead ends in a year. A room that finds a time limit from
// the future cannot tell whether the clock was wrong then, or is wrong now. It therefore keeps the stored end, and also
// counts the whole duration again by the present clock. The sanction expires at the earlier of the two ends, neither of
// which shortens its duration.

// factRecount is a key prefix, followed by the stored end of a sanction. The value has the times at which the limit was
// set, and at which the second count began. comms.CheckFact rejects the key, so no client can change it.
const factRecount = "recount."

func recountKey(until int64) string { return factRecount + strconv.FormatInt(until, 10) }

// timeLimit is the period of a sanction, in Unix milliseconds.
type timeLimit struct {
	user         string
	setAt, until int64
}

// trackTimeLimit remembers when a stored record has set a time limit, and forgets the limits that no longer apply.
func (r *Room) trackTimeLimit(rec *roomlog.Record) {
	if rec.Kind != roomlog.KindSet || !strings.Contains(rec.Content, comms.FactUntil) {
		return
	}
	fact, _ := rec.Fact()
	user, isLimit := strings.CutPrefix(fact.Key, comms.FactUntil)
	if until, isTimed := parseMillis(fact.Value); isLimit && isTimed {
		r.timeLimits = append(slices.DeleteFunc(r.timeLimits, r.facts.isSettled), timeLimit{user, rec.Time, until})
	}
}

// isSettled reports whether a limit no longer applies, or is already counted again.
func (f *Facts) isSettled(limit timeLimit) bool {
	s := f.statusOf(limit.user)
	applies := s.ban.until == limit.until || s.mute.until == limit.until
	return !applies || f.Set[recountKey(limit.until)] != ""
}

// futureLimit returns a limit that must be counted again.
func (r *Room) futureLimit(now time.Time) (_ timeLimit, found bool) {
	for _, limit := range r.timeLimits {
		if limit.setAt > now.Add(comms.ClockSkew).UnixMilli() && !r.facts.isSettled(limit) {
			return limit, true
		}
	}
	return timeLimit{}, false
}

// recountContent returns the content of the record that begins the second count.
func (limit timeLimit) recountContent(now time.Time) string {
	fact := comms.Fact{Key: recountKey(limit.until), Value: fmt.Sprint(limit.setAt, " ", now.UnixMilli())}
	return roomlog.SetContent("restarted the timer of a ban or mute, because the server's clock was set back", fact)
}

// recountedEnd returns when the second count for a stored end is complete, or 0 if there is none. The second count no
// longer applies from voidAt, halfway to the date at which the limit was set. A clock beyond that may have been set
// forward again, and would end the sanction early.
func (f *Facts) recountedEnd(until int64) (end, voidAt int64) {
	first, second, found := strings.Cut(f.Set[recountKey(until)], " ")
	if !found {
		return 0, 0
	}
	setAt, _ := parseMillis(first)
	began, _ := parseMillis(second)
	return began + until - setAt, (began + setAt) / 2
}

// isOver reports whether a timed sanction has expired by either count.
func (f *Facts) isOver(s sanction, now time.Time) bool {
	end, voidAt := f.recountedEnd(s.until)
	isRecounted := end <= now.UnixMilli() && now.UnixMilli() < voidAt
	return s.until != 0 && (s.until <= now.UnixMilli() || isRecounted)
}

// earliestEnd returns the time before which isOver is false, or 0 for a sanction without a limit.
func (f *Facts) earliestEnd(s sanction) int64 {
	end, _ := f.recountedEnd(s.until)
	return earlier(s.until, end)
}
