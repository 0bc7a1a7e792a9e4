package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A user's actions may overtake each other, and may be taken back. This file has the sequences that the tests of that
// play, and what those sequences do if their actions run one by one.

type verb string

const (
	verbSay        verb = "say"
	verbEditLast   verb = "edit"
	verbDeleteLast verb = "delete"
	verbEditOld    verb = "edit-old"
	verbDeleteOld  verb = "delete-old"
	verbReact      verb = "react"
	verbBan        verb = "ban"
)

const (
	inHall  place = "#hall"   // may have slow mode
	inBoard place = "[board]" // the user is an owner, and eve a member
)

// oldTexts are the user's messages in each room before a sequence. The last three suffice for its deletions.
const oldTexts = "reacted old a b c"

type pendingAction struct {
	verb  verb
	where place

	text       string    // what it writes
	target     string    // the first text of the message that it posts or changes
	line       string    // as typed
	enteredAt  time.Time // zero until then
	wasOffline bool      // the client showed an outage then

	report string // what the client showed then of who sees its target

	followsFailedBan bool // the client showed then that a ban had failed
}

func (a pendingAction) String() string { return string(a.verb) + string(a.where) }

func (a pendingAction) deletes() bool { return a.verb == verbDeleteLast || a.verb == verbDeleteOld }

// actionSequences returns all sequences of a length.
func actionSequences(length int) (all [][]pendingAction) {
	if length == 0 {
		return [][]pendingAction{nil}
	}
	for _, before := range actionSequences(length - 1) {
		for _, v := range []verb{verbSay, verbEditLast, verbDeleteLast, verbEditOld, verbDeleteOld, verbReact} {
			all = append(all, withAction(before, v, inHall))
		}
		for _, v := range []verb{verbSay, verbEditLast, verbBan} {
			all = append(all, withAction(before, v, inBoard))
		}
	}
	return all
}

// withAction appends an action, whose target is the message that the user means after the earlier ones.
func withAction(before []pendingAction, v verb, where place) []pendingAction {
	a := pendingAction{verb: v, where: where, text: fmt.Sprint("w", len(before))}
	switch order := roomAfter(before, where).order; v {
	case verbSay:
		a.target = a.text
	case verbEditLast, verbDeleteLast:
		a.target = order[len(order)-1]
	case verbEditOld, verbDeleteOld:
		a.target = "old"
	}
	return append(slices.Clone(before), a)
}

// lineFor returns the input line of an action. first is the number of the room's first old message.
func (a pendingAction) lineFor(first uint64) string {
	return map[verb]string{
		verbSay: a.text, verbEditLast: "/edit " + a.text, verbDeleteLast: "/delete", verbBan: "/ban eve",
		verbEditOld:   fmt.Sprintf("/edit #%d %s", first+1, a.text),
		verbDeleteOld: fmt.Sprintf("/delete #%d", first+1),
		verbReact:     fmt.Sprintf("/react #%d 1", first),
	}[a.verb]
}

// actedRoom is what the actions can change in a room.
type actedRoom struct {
	order       []string          // the undeleted messages, by their first text
	edited      map[string]string // their later texts
	hasReaction bool
	hasBan      bool
}

func (r actedRoom) String() string {
	texts := slices.Clone(r.order)
	for first, text := range r.edited {
		if i := slices.Index(r.order, first); i >= 0 {
			texts[i] = text
		}
	}
	return fmt.Sprintf("%v reaction=%t ban=%t", texts, r.hasReaction, r.hasBan)
}

// roomAfter runs actions one by one.
func roomAfter(actions []pendingAction, where place) actedRoom {
	r := actedRoom{order: strings.Fields(oldTexts), edited: map[string]string{}}
	for _, a := range actions {
		switch {
		case a.where != where:
		case a.verb == verbSay:
			r.order = append(r.order, a.text)
		case a.deletes():
			r.order = slices.DeleteFunc(r.order, func(first string) bool { return first == a.target })
		case a.verb == verbReact:
			r.hasReaction = !r.hasReaction
		case a.verb == verbBan:
			r.hasBan = true
		default:
			r.edited[a.target] = a.text
		}
	}
	return r
}

// possibleRooms returns the results of the actions if any of those that the screen lists as failed are left out.
func possibleRooms(actions []pendingAction, where place, isListed func(pendingAction) bool) (rooms []string) {
	subsets := [][]pendingAction{nil}
	for _, a := range actions {
		for i, subset := range subsets {
			subsets[i] = append(slices.Clone(subset), a)
			if isListed(a) {
				subsets = append(subsets, subset)
			}
		}
	}
	for _, subset := range subsets {
		rooms = append(rooms, roomAfter(subset, where).String())
	}
	return rooms
}
