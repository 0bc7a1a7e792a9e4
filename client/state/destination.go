package state

import (
	"strings"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// Unsent input belongs to rooms, which package pending does not know. This file connects the two.

// NotSentHere returns the entry for a line of the active room and its open thread.
func (s State) NotSentHere(line string) pending.NotSent {
	return pending.NotSent{For: s.Label(s.Active), Line: line, Room: s.Active, Thread: s.Current().Thread.Root}
}

// Draft returns the text of the input line.
func (s State) Draft() lineedit.Input {
	if s.Pending.Destination() != nil {
		return s.Pending.Destination().Draft
	}
	return s.Current().Draft
}

// WithNotSent returns the state after pending.Tracker.KeepText.
func (s State) WithNotSent(label string, lines ...string) State {
	s.Pending.KeepText(label, lines...)
	return s
}

// WithDisplaced lists the text that Input.Command would discard as not sent: a draft can set only one text aside.
func (s State) WithDisplaced(room string, draft lineedit.Input) State {
	if draft.Aside() == "" {
		return s
	}
	return s.WithNotSent(s.Label(room), draft.Own())
}

// WithUnsentOf lists the unacknowledged messages of a lost room as not sent, or as not confirmed.
func (s State) WithUnsentOf(label string, lost *Room) State {
	for _, l := range lost.Waiting {
		if !comms.IsBlank(l.Text()) {
			s.Pending.Keep(pending.NotSent{For: label, Line: asTyped(l.Text()), Unsure: !l.isUntransmitted()})
		}
	}
	return s
}

// Unacknowledged describes each message of a room that is neither stored nor failed.
func (s State) Unacknowledged(r *Room) (messages []pending.NotSent) {
	for i, l := range r.Waiting {
		switch {
		case l.Mark == Failed:
		case i > 0 && sameMessage(r.Waiting[i-1].ID, l.ID) && messages != nil:
			messages[len(messages)-1].Line += l.Text()
		default:
			messages = append(messages, pending.NotSent{For: s.Label(r.Name), Line: l.Text(), Unsure: !l.isUntransmitted()})
		}
	}
	return messages
}

// asTyped returns the input line that posts a text.
func asTyped(text string) string {
	if strings.HasPrefix(text, "/") && !strings.HasPrefix(text, "/me ") {
		return "/" + text
	}
	return text
}
