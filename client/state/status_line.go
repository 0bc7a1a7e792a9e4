package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
)

// statusPart is one segment of the status line.
type statusPart struct {
	rank  int // priority; the lowest is dropped first when space is short
	text  string
	short string // abbreviated text, if any
}

// Priorities of the status line's segments. Those that require action from the user rank highest.
const (
	rankHole = iota
	rankUnread
	rankJoining
	rankBelow // higher ranks report problems
	rankRouter
	rankMentions
	rankWaiting
	rankLink
	rankSignOn
	rankFailed
)

// Status returns a room's status line, fitted to width columns. If narrow is true, it uses the short texts and omits
// the unread counts, which the header then shows.
func (s State) Status(r *Room, width int, narrow bool) string {
	var parts []statusPart
	add := func(rank int, text, short string) {
		if narrow {
			text = cmp.Or(short, text)
		}
		parts = append(parts, statusPart{rank, text, short})
	}
	showsRoom := r.Thread.Root == 0 || s.ThreadIsBeside
	if from, to, hole := r.Hole(); hole && len(r.Lines) > 0 && showsRoom {
		switch missing := to - from + 1; {
		case missing >= LargeHole:
			add(rankHole, fmt.Sprintf("%d messages in between not loaded", missing), fmt.Sprintf("%d not loaded", missing))
		case s.CanFetch(r):
			add(rankHole, fmt.Sprintf("%s missing, loading", Plural(int(missing), "message")), fmt.Sprintf("%d missing, loading", missing))
		default:
			add(rankHole, fmt.Sprintf("%s not loaded", Plural(int(missing), "message")), fmt.Sprintf("%d not loaded", missing))
		}
	}
	switch seconds := int(s.Now.Sub(r.LinkSince).Seconds()); {
	case s.Foreign != "": // Reaching the wrong cluster is the root cause of the cases below.
		add(rankLink, "different cluster at "+s.Foreign, "different cluster")
	case s.SignOnExpired():
		add(rankSignOn, s.SignOnReminder(), "sign-in expired")
	case s.Offline != "":
		add(rankLink, "offline: "+s.Offline, "offline")
	case !r.Joined && s.Router.Up && !s.Browser && refusal.Code(r.Link.Err) == comms.CodeNoShard:
		add(rankLink, refusal.NoShardAdvice, "no shard")
	case !r.Joined && s.Router.Up && !s.Browser && refusal.Code(r.Link.Err) == comms.CodeNotReady && seconds >= 3:
		add(rankLink, markup.Clean(r.Link.Err.Error()), "") // The reason may be a wrong --public address.
	case r.Link.State == client.LinkReconnecting && seconds >= 1: // An ordinary room move takes less than a second.
		room := *r
		if !s.Router.Up {
			// Without a router connection, the room's last error (such as "no shard") may be out of date, so omit it.
			room.Link.Err = nil
		}
		text, short := room.linkText(seconds)
		add(rankLink, text, short)
	case r.Joining:
		add(rankJoining, "joining", "")
	}
	if !s.SignOnExpired() && s.SignOnReminder() != "" {
		add(rankSignOn, s.SignOnReminder(), "sign-in needed")
	}
	waiting, failed := s.countUnsent(r)
	if waiting > 0 {
		text, short := s.waitingText(r, waiting)
		add(rankWaiting, text, short)
	}
	if failed > 0 {
		add(rankFailed, fmt.Sprintf("%d failed: /retry or /discard", failed), fmt.Sprintf("%d failed", failed))
	}
	if !s.Router.Up && s.Router.Addr != "" && s.Foreign == "" && !s.SignOnExpired() && s.Now.Sub(s.RouterAt) >= time.Second { // Allow a second for a router to respond.
		next := ""
		if routers, err := client.ParseRouters(s.Connect.Router.String()); err == nil && len(routers) > 1 {
			next = ", trying the next"
		}
		add(rankRouter, "cannot reach router "+s.Router.Addr+next, "no router")
	}
	if n := r.Below(s.Personal); n > 0 && showsRoom {
		add(rankBelow, Plural(n, "message")+" below", fmt.Sprintf("%d below", n))
	} else if !r.AtEnd() && showsRoom {
		add(rankBelow, "more below", "")
	}
	if unread, mentions, rooms := s.Totals(); !narrow {
		if mentions > 0 {
			add(rankMentions, "Activity "+Count(mentions), "@"+Count(mentions))
		}
		if rooms > 0 {
			add(rankUnread, Count(unread)+" unread in "+Plural(rooms, "room"), "")
		}
	}
	return fitParts(parts, width)
}

// waitingText returns the long and short status texts for a room's waiting messages.
func (s State) waitingText(r *Room, count int) (text, short string) {
	short = fmt.Sprintf("%d waiting", count)
	switch obstacle := s.messageObstacle(r.Name, r.Waiting[len(r.Waiting)-1].ID); {
	case r.Held != "":
		return short + ": " + r.Held, short
	case !s.IsReachable(r.Name):
	case obstacle != "":
		return short + " for " + string(obstacle), short
	case r.Slow.IsPaused:
		left := r.Slow.remaining(s.Now) + " left"
		text = short + ": " + r.Slow.String() + "; " + left
		return text, s.Advice(short+": slow mode, "+left, text)
	case r.Slow.Every != 0:
		text = short + ": " + r.Slow.String()
		return text, s.Advice(short+": slow mode", text)
	}
	return short + " to be sent", short
}

// Unsent counts the messages in all rooms that have been queued long enough to be reported to the user.
func (s State) Unsent() (messages int) {
	for _, r := range s.Rooms {
		waiting, _ := s.countUnsent(r)
		messages += waiting
	}
	return messages
}

// countUnsent counts a room's failed messages, and those queued for longer than markAfter.
func (s State) countUnsent(r *Room) (waiting, failed int) {
	for i, l := range r.Waiting {
		if i > 0 && sameMessage(r.Waiting[i-1].ID, l.ID) {
			continue
		}
		if l.Mark == Failed {
			failed++
		} else if s.Now.Sub(l.Since) > markAfter {
			waiting++
		}
	}
	return waiting, failed
}

// CanFetch reports whether the client can currently fetch a room's missing records.
func (s State) CanFetch(r *Room) bool { return s.Offline == "" && r.Joined }

// dropCost returns the cost of shortening the segment, or of dropping it if it is already short. fitParts takes the
// cheapest step first. The costs ensure that all segments that report problems are shortened before any of them is
// dropped.
func (p statusPart) dropCost() int {
	if p.rank > rankBelow && (p.short == "" || p.text == p.short) {
		return p.rank + rankFailed
	}
	return p.rank
}

// fitParts joins segments within width columns by shortening and then dropping the least important ones. It never
// truncates a segment, which could cut off its number.
func fitParts(parts []statusPart, width int) string {
	joined := func() string {
		var texts []string
		for _, p := range parts {
			texts = append(texts, p.text)
		}
		return strings.Join(texts, " · ")
	}
	for utf8.RuneCountInString(joined()) > width {
		least := 0
		for i, p := range parts {
			if p.dropCost() < parts[least].dropCost() {
				least = i
			}
		}
		switch p := &parts[least]; {
		case p.short != "" && p.text != p.short:
			p.text = p.short
		case len(parts) == 1:
			return p.text // The last remaining segment is too wide; the screen edge truncates it.
		default:
			parts = slices.Delete(parts, least, least+1)
		}
	}
	return joined()
}

// TeamName returns the team's name, ready for display, or "" if it has none.
func (s State) TeamName() string {
	return strings.Join(strings.Fields(markup.Clean(s.Server.Name)), " ")
}

// Title returns the terminal's window title.
func (s State) Title() string {
	title := cmp.Or(s.TeamName(), "px")
	if s.Active != "" {
		title = s.DisplayName(s.Active) + " · " + title
	}
	unread, mentions, _ := s.Totals()
	switch {
	case mentions > 0:
		return fmt.Sprintf("(@%s) %s", Count(mentions), title)
	case unread > 0:
		return fmt.Sprintf("(%s) %s", Count(unread), title)
	}
	return title
}

// linkText returns the long and short status texts for a room that has been disconnected for the given number of
// seconds.
func (r *Room) linkText(seconds int) (text, short string) {
	if refusal.Code(r.Link.Err) == comms.CodeNoShard {
		return fmt.Sprintf("no shard available (%d s)", seconds), fmt.Sprintf("no shard (%d s)", seconds)
	}
	what := "reconnecting"
	if !r.Joined {
		what = "connecting"
	}
	short = fmt.Sprintf("%s (%d s)", what, seconds)
	if r.Link.Shard != "" {
		return fmt.Sprintf("%s to %s (%d s)", what, r.Link.Shard, seconds), short
	}
	return short, short
}

// InAccountPanel names the place where a browser has the button that registers a name.
const InAccountPanel = "under “Account and devices”"

// Advice returns the text for the user's front end: one that names a command, or one that names a browser's control.
func (s State) Advice(inTerminal, inBrowser string) string {
	if s.Browser {
		return inBrowser
	}
	return inTerminal
}
