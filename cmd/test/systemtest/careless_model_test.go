package systemtest

import (
	"fmt"
	"slices"
	"strings"
)

// writtenText is a text that the careless user has entered, and what the promises allow to become of it.
type writtenText struct {
	text    string // unique, and no part of another text
	where   place  // the only place that may store it
	visit   int    // how often the user had asked for a place before
	isTopic bool

	replaces  *writtenText // for an edit: the only message that it may change; see ledger.edit
	mayDelete bool         // the user has asked to delete the message

	mayStay     bool // it may be listed as not sent instead
	needsServer bool // it may stay after a harsh fault, because its place or its command may have failed
	mayVanish   bool // it was typed into the finder, or the user has cancelled or discarded it

	seq uint64 // the number of its message, once it was found in storage
}

// undecided is the place of text that follows a shortcut such as "next unread", until the user sees where that led.
const undecided place = "wherever the shortcut leads"

// ledger is the model: everything that the user has written, oldest first. It follows from her keys and from what the
// screen showed her, and never from a client's state.
type ledger struct {
	texts  []*writtenText
	visits int // how often she has asked for a place
}

// add records a new text for a place.
func (l *ledger) add(where place) *writtenText {
	w := &writtenText{text: fmt.Sprintf("text%03d.", len(l.texts)+1), where: where, visit: l.visits}
	w.mayStay = where == nowhere
	l.texts = append(l.texts, w)
	return w
}

// edit records that w may replace the text of target, or of no message if that is nil.
func (w *writtenText) edit(target *writtenText) {
	w.replaces, w.where = target, nowhere
	if target != nil {
		w.where = target.where
	}
}

// withdraw records that w must not be stored from now on.
func (w *writtenText) withdraw() {
	w.where, w.mayVanish = nowhere, true
}

// quotedIn returns the first text other than except that a description contains, or nil.
func (l *ledger) quotedIn(description string, except *writtenText) *writtenText {
	for _, w := range l.texts {
		if w != except && strings.Contains(description, w.text) {
			return w
		}
	}
	return nil
}

// violation compares the ledger with storage. It describes the first difference that no waiting can repair, or returns
// "". It also records which texts are stored.
func (l *ledger) violation(stored []storedText) string {
	found := map[*writtenText]bool{}
	for _, s := range stored {
		i := slices.IndexFunc(l.texts, func(w *writtenText) bool { return w.text == s.text })
		if i < 0 {
			return fmt.Sprintf("%s has %q, which the user did not mean to post", s.where, s.text)
		}
		w := l.texts[i]
		switch {
		case found[w]:
			return w.text + " is stored twice"
		case w.where == nowhere:
			return fmt.Sprintf("%s is stored in %s, want nowhere", w.text, s.where)
		case w.where != s.where && w.where != undecided:
			return fmt.Sprintf("%s is stored in %s, want %s", w.text, s.where, w.where)
		case w.isTopic != s.isTopic || s.replyTo != 0:
			return fmt.Sprintf("stored %+v, want %+v", s, *w)
		case w.replaces != nil && slices.ContainsFunc(stored, w.replaces.isStoredAs):
			return fmt.Sprintf("%s has become message %d, and has not replaced %s", w.text, s.seq, w.replaces.text)
		}
		found[w] = true
		w.seq, w.where = s.seq, s.where
	}
	for _, w := range l.texts {
		isReplacement := func(edit *writtenText) bool { return edit.replaces == w && edit.seq != 0 }
		isReplaced := slices.ContainsFunc(l.texts, isReplacement)
		if w.seq != 0 && !found[w] && !isReplaced && !w.mayDelete {
			return fmt.Sprintf("%s in %s was changed or deleted unasked", w.text, w.where)
		}
		if isReplaced {
			w.mayVanish = true // The edit may have been stored before the message was first found.
		}
	}
	return l.disorder()
}

func (w *writtenText) isStoredAs(s storedText) bool { return s.text == w.text }

// disorder describes the first message that has overtaken an earlier one of the same visit, or returns "".
func (l *ledger) disorder() string {
	last := map[place]*writtenText{}
	for _, w := range l.texts {
		if w.seq == 0 || w.replaces != nil {
			continue
		}
		if earlier := last[w.where]; earlier != nil && earlier.visit == w.visit && earlier.seq > w.seq {
			return fmt.Sprintf("%s is stored before %s", w.text, earlier.text)
		}
		last[w.where] = w
	}
	return ""
}

// missing describes the first text that is neither stored nor, if that is allowed, among the unsent text on the screen.
// It returns "" if there is none.
func (l *ledger) missing(s sight, afterHarshFault bool) string {
	unlisted := s.UnlistedUnsent
	for _, w := range l.texts {
		switch {
		case w.seq != 0 || w.mayVanish:
		case !w.mayStay && !(w.needsServer && afterHarshFault):
			return fmt.Sprintf("%s is not stored in %s", w.text, w.where)
		case strings.Contains(s.Unsent+s.Input, w.text):
		case unlisted > 0:
			unlisted--
		default:
			return w.text + " is neither stored nor listed as not sent"
		}
	}
	return ""
}

// withdrawUnsent records that the user has given up the texts that are not stored.
func (l *ledger) withdrawUnsent() {
	for _, w := range l.texts {
		if w.seq == 0 {
			w.withdraw()
		}
	}
}
