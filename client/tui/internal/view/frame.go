package view

import (
	"strings"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
)

// Frame holds everything that layout and drawing depend on. It is cheap to build, so callers make a new one for each
// use.
type Frame struct {
	State  *state.State // the client state to draw; this package never modifies it
	Theme  *canvas.Theme
	Canvas *canvas.Canvas
	Cache  *Cache

	Zone        *time.Location // the zone in which times are shown
	TwelveHours bool           // use the 12-hour clock
	ShowNumbers bool           // show message sequence numbers
	Described   uint64         // the message on which the draft will act; 0 if none
	ShowShard   bool           // show the room's shard in the header
	Expanded    bool           // the selected message is unfolded
	Console     bool           // the terminal is the Linux console

	KeyOf func(action string) string // returns the first key of an action, or "" if none is bound

	FormatDue func(time.Time) string // formats the time of a scheduled message

	inThread bool // the rows are laid out for the open thread
}

// Cache holds what must last from one frame to the next. The zero value is ready to use.
type Cache struct {
	nameStyles map[string]*nameStyles // by room name
	longRows   []cachedLayout         // layouts of the long messages on the screen
}

// Clock formats a time of day in the user's zone and clock format.
func (f *Frame) Clock(at time.Time) string {
	at = f.Local(at)
	if f.TwelveHours {
		return at.Format("3:04pm")
	}
	return at.Format("15:04")
}

// Hint returns a key hint such as " · Alt-A next": the separator, the action's key, and a description. It
// returns "" if the action is unbound.
func (f *Frame) Hint(separator, action, description string) string {
	if key := f.KeyOf(action); key != "" {
		return strings.TrimRight(separator+key+" "+description, " ")
	}
	return ""
}

// SameDay reports whether two times fall on the same day in the user's time zone.
func (f *Frame) SameDay(one, other time.Time) bool {
	one, other = f.Local(one), f.Local(other)
	return one.YearDay() == other.YearDay() && one.Year() == other.Year()
}

// Local returns a time in the user's time zone.
func (f *Frame) Local(at time.Time) time.Time { return at.In(f.Zone) }
