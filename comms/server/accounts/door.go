package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Registration policies. Users who may not post can still read, except for guests under DoorShut.
const (
	DoorOpen    = "open"    // anyone can register and post
	DoorKnown   = "known"   // only accounts of the minimum age can post
	DoorInvited = "invited" // registration requires an invitation; new accounts can post only if invited
	DoorShut    = "shut"    // no registration, and no guests
)

// defaultMinAge is the age at which an account stops being new, unless an operator sets another.
const aDay = 24 * time.Hour

// Door is the cluster's registration policy, which controls who can register and who can post. It relies on account
// age, because a blocked user can get a new account within seconds but cannot get an old one.
type Door struct {
	State string        // one of the policy constants, such as DoorOpen
	Young time.Duration // accounts younger than this count as new
	Until time.Time     // when the policy reverts to open; zero means never
	For   time.Duration // in a change request: if nonzero, the shard sets Until this far ahead by its own clock
}

// policyKey is the key of the fact that holds the registration policy. It cannot collide with a username.
const doorKey = "@door"

// Prefixes of the tokens that follow the state in an encoded policy.
const (
	young = "young:" // milliseconds
	until = "until:" // Unix milliseconds
	lasts = "for:"   // milliseconds
)

// String returns the stored form of the policy.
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

// ParseDoor parses the format of String. For invalid input, ok is false.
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

// changePolicy returns the fact that records a new registration policy.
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

// at returns the policy in effect at the given time.
func (door Door) at(now time.Time) Door {
	if door.State == "" || !door.Until.IsZero() && now.After(door.Until) {
		return Door{State: DoorOpen, Young: aDay}
	}
	return door
}

// reopenHint returns the end of a rejection message, which says when the policy expires or who can change it.
func (door Door) whenOpen(now time.Time) string {
	if door.Until.IsZero() {
		return "; an operator could change that"
	}
	return " for the next " + comms.InWords(door.Until.Sub(now))
}

// Door returns the current registration policy.
func (d *Directory) Door() Door { return d.doorNow(time.Now()) }

func (d *Directory) doorNow(now time.Time) Door {
	if door := d.door.Load(); door != nil {
		return door.at(now)
	}
	return Door{}.at(now)
}

// CheckDoor returns nil if the registration policy lets the user post. The key is "" for a guest. It is called for
// every message, so the usual open policy takes no lock. The error is a *comms.Error.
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

// age returns the time since registration. An account without a registration time counts as very old.
func (e *Entry) age(now time.Time) time.Duration { return now.Sub(time.UnixMilli(e.Since)) }

// Age returns the time since a name was registered, or 0 if it is unregistered.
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

// errRegistrationClosed returns the error for a user without an account under DoorShut.
func errNobodyNew(now time.Time, door Door) error {
	return &comms.Error{Code: comms.CodeNameTaken, Message: "nobody new comes in here" + door.whenOpen(now)}
}

// checkRegistration returns nil if the policy allows registering a new account. The code is the hash of an invitation
// code, or "".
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
