package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// What the door of a cluster can be. Whoever may not speak behind it still reads, but for guests at DoorShut.
const (
	DoorOpen    = "open"    // everybody comes in and speaks
	DoorKnown   = "known"   // people with names of their own speak, once these are old enough
	DoorInvited = "invited" // new names take an invitation, and people whose names are new speak only with one
	DoorShut    = "shut"    // there are no new names, and guests stay outside
)

// aDay is the age from which on a name is not new, unless an operator has said another.
const aDay = 24 * time.Hour

// Door says who may come into the cluster, and who may speak there. Names are young or not: a troublemaker who was put
// out is back under another name within seconds, but not under an old one.
type Door struct {
	State string        // DoorOpen or another of its constants
	Young time.Duration // names are young until they are that old
	Until time.Time     // when the door opens again by itself; zero: never
	For   time.Duration // of a change: Until is so long after it, by the clock of the shard that decides; 0: Until counts
}

// doorKey is the key of the fact that says how the door is. No name is like it.
const doorKey = "@door"

// Words of the door's value, after its state.
const (
	young = "young:" // milliseconds
	until = "until:" // Unix milliseconds
	lasts = "for:"   // milliseconds
)

// String returns the door as records have it.
func (door Door) String() string {
	text := door.State
	if door.Young != aDay {
		text += fmt.Sprint(" ", young, door.Young.Milliseconds())
	}
	if !door.Until.IsZero() {
		text += fmt.Sprint(" ", until, door.Until.UnixMilli())
	}
	if door.For != 0 {
		text += fmt.Sprint(" ", lasts, door.For.Milliseconds())
	}
	return text
}

// ParseDoor reads what String has written. It is not ok for anything else.
func ParseDoor(text string) (door Door, ok bool) {
	words := strings.Fields(text)
	if len(words) == 0 || !slices.Contains([]string{DoorOpen, DoorKnown, DoorInvited, DoorShut}, words[0]) {
		return Door{}, false
	}
	door = Door{State: words[0], Young: aDay}
	for _, word := range words[1:] {
		kind, rest, _ := strings.Cut(word, ":")
		number, err := strconv.ParseInt(rest, 10, 64)
		switch {
		case err != nil || number < 0:
			return Door{}, false
		case kind+":" == young:
			door.Young = time.Duration(number) * time.Millisecond
		case kind+":" == until:
			door.Until = time.UnixMilli(number)
		case kind+":" == lasts:
			door.For = time.Duration(number) * time.Millisecond
		}
	}
	return door, true
}

// changeDoor returns the fact that a change of the door sets.
func changeDoor(value string, now time.Time) (fact comms.Fact, err error) {
	door, ok := ParseDoor(value)
	if !ok {
		return fact, &comms.Error{Code: comms.CodeBadField, Message: "no door is like that; px people --help says how one can be"}
	}
	if door.For != 0 {
		door.Until, door.For = now.Add(door.For), 0
	}
	return comms.Fact{Key: doorKey, Value: door.String()}, nil
}

// at returns the door as it is at a time.
func (door Door) at(now time.Time) Door {
	if door.State == "" || !door.Until.IsZero() && now.After(door.Until) {
		return Door{State: DoorOpen, Young: aDay}
	}
	return door
}

// whenOpen ends a refusal: it says when the door opens again, or who could open it.
func (door Door) whenOpen(now time.Time) string {
	if door.Until.IsZero() {
		return "; an operator could change that"
	}
	return " for the next " + comms.InWords(door.Until.Sub(now))
}

// Door returns how the door is now.
func (d *Directory) Door() Door { return d.doorNow(time.Now()) }

func (d *Directory) doorNow(now time.Time) Door {
	if door := d.door.Load(); door != nil {
		return door.at(now)
	}
	return Door{}.at(now)
}

// CheckDoor returns nil if somebody may speak who has logged in under a name, with a key or as a guest with "". It is
// called for each message, and the door is nearly always open. The error is a *comms.Error.
func (d *Directory) CheckDoor(name, key string) error {
	if d.door.Load() == nil {
		return nil
	}
	now := time.Now()
	door := d.doorNow(now)
	if door.State == DoorOpen {
		return nil
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	age := e.age(now)
	switch {
	case key == "" && !e.Keyless:
		hint := "; /claim gives you a name, if you have an invitation"
		if door.State == DoorKnown {
			hint = "; /claim gives you a name, which speaks once it is " + comms.InWords(door.Young) + " old"
		}
		return notAllowed("guests only read here" + door.whenOpen(now) + hint)
	case key == "" || e.Operator || age >= door.Young || e.InvitedBy != "" && door.State == DoorInvited:
		return nil
	case door.State == DoorKnown:
		return notAllowed("your name is new: you can speak here in " + comms.InWords(door.Young-age))
	}
	return notAllowed("your name is new, and only reads here" + door.whenOpen(now))
}

// age returns for how long the name belongs to somebody. Where that was not kept, it is very long.
func (e *Entry) age(now time.Time) time.Duration { return now.Sub(time.UnixMilli(e.Since)) }

// Age returns for how long a name belongs to somebody; 0: it belongs to nobody.
func (d *Directory) Age(name string) time.Duration {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	if !e.Claimed || e.Name != name {
		return 0
	}
	return e.age(time.Now())
}

func notAllowed(why string) error { return &comms.Error{Code: comms.CodeNotAllowed, Message: why} }

// errNobodyNew refuses people who have no name yet at a shut door.
func errNobodyNew(now time.Time, door Door) error {
	return &comms.Error{Code: comms.CodeNameTaken, Message: "nobody new comes in here" + door.whenOpen(now)}
}

// checkNew returns nil if somebody may get a free name, with an invitation's code or "".
func (d *Directory) checkNew(name, code string, now time.Time) error {
	door := d.doorNow(now)
	switch {
	case door.State == DoorShut:
		return errNobodyNew(now, door)
	case code != "":
		return d.checkInvitation(code, now)
	case door.State == DoorInvited:
		return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " is free, but new people need an invitation here: ask somebody who is in for a code"}
	}
	return nil
}
