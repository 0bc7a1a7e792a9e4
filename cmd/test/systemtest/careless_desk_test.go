package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// frontEnd is the terminal client or the page, as a user operates it.
type frontEnd interface {
	write(text string) // types text, without Enter
	press(key userKey)
	look() sight
}

// userKey is a key, or a shortcut that differs between the front ends.
type userKey string

const (
	keyEnter      userKey = "Enter"
	keyEscape     userKey = "Escape"
	keyDown       userKey = "ArrowDown"
	keyClear      userKey = "clear the input"
	keyDiscard    userKey = "discard unsent text"
	keyFinder     userKey = "finder"
	keyNextRoom   userKey = "next room"
	keyNextUnread userKey = "next unread"
)

// The destinations of the input that are not rooms.
const (
	opening place = "opening"
	failed  place = "failed"
)

// sight is what the screen shows.
type sight struct {
	Destination      place // a room, opening or failed
	Description      string
	DescribedAtEnter string // the description at the moment when Enter was last pressed
	Input            string
	Unsent           string // the text that is listed as not sent
	UnlistedUnsent   int    // how many more texts were not sent
	Messages         string
	Question         string
	Options          []string
	InFinder         bool
	InThread         bool
	Waiting          bool // a message is on its way
	Offline          bool
	Everything       string // for reports
}

// desk is a front end with its link and its server.
type desk struct {
	*office
	frontEnd
	link    *slowLink
	history []string
}

func (d *desk) note(format string, args ...any) {
	d.history = append(d.history, time.Now().Format("04:05.000 ")+fmt.Sprintf(format, args...))
}

// fail ends the test with the user's last steps and the screen.
func (d *desk) fail(format string, args ...any) {
	d.t.Helper()
	steps := strings.Join(d.history[max(0, len(d.history)-30):], "\n")
	s := d.look()
	d.t.Fatalf("%s\nlast steps:\n%s\nthe screen, with the input %q:\n%s",
		fmt.Sprintf(format, args...), steps, s.Input, s.Everything)
}

func (d *desk) types(text string) {
	d.note("  types %q", text)
	d.write(text)
}

func (d *desk) presses(key userKey) {
	d.note("  presses %s", key)
	d.press(key)
}

// find types a query into the finder, and presses Enter without reading the list.
func (d *desk) find(query string) {
	d.presses(keyFinder)
	d.types(query)
	d.presses(keyEnter)
}

// awaitNoComplaint waits until check returns "", and returns that sight. Otherwise, the test fails with the complaint.
func (d *desk) awaitNoComplaint(check func(sight) (complaint string)) sight {
	d.t.Helper()
	end := time.Now().Add(time.Minute)
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, 300*time.Millisecond) {
		s := d.look()
		complaint := check(s)
		if complaint == "" {
			return s
		}
		if time.Now().After(end) {
			d.fail("%s", complaint)
		}
		time.Sleep(pause)
	}
}

func (d *desk) awaitSight(what string, isShown func(sight) bool) sight {
	d.t.Helper()
	return d.awaitNoComplaint(func(s sight) string {
		if isShown(s) {
			return ""
		}
		return "the screen does not show " + what
	})
}

func (d *desk) awaitDestination(want place) {
	d.t.Helper()
	d.awaitSight(string(want), func(s sight) bool { return s.Destination == want })
}

// awaitInvitation has bob invite the user to a new private room, and waits until the screen has its title.
func (d *desk) awaitInvitation(title string) {
	d.t.Helper()
	d.createPrivateRoom(title)
	d.awaitSight("the invitation", func(s sight) bool { return strings.Contains(s.Everything, title) })
}

// choose answers the question with the first option that contains text.
func (d *desk) choose(text string) {
	d.t.Helper()
	s := d.awaitSight("a question", func(s sight) bool { return s.Options != nil })
	i := slices.IndexFunc(s.Options, func(option string) bool { return strings.Contains(option, text) })
	if i < 0 {
		d.fail("no option contains %q: %q", text, s.Options)
	}
	for range i + 1 {
		d.presses(keyDown)
	}
	d.presses(keyEnter)
	d.awaitSight("the end of the question", func(s sight) bool { return s.Question == "" })
}

// tidy empties the input, and discards the text that was not sent.
func (d *desk) tidy() {
	d.t.Helper()
	d.awaitSight("an empty input without unsent or waiting text", func(s sight) bool {
		if s.Input != "" {
			d.presses(keyClear)
		} else if s.Unsent != "" {
			d.presses(keyDiscard)
		}
		return s.Input+s.Unsent == "" && !s.Waiting
	})
}
