package web

import (
	"slices"
	"time"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/roles"
)

// The page builds a message's menu from its row, so that the menu opens without a round trip; see message_menu.js. This
// file has the rest: what the user may do in the room, and the texts to copy.

// messagePanel describes the message that a dialog is about.
type messagePanel struct {
	Seq    uint64
	Face   face // of the author, unless a guest has used the name
	Text   string
	Source string // the whole text as it was typed
	Sent   string
	Link   string
}

func (s *session) messagePanel() *messagePanel {
	l, loaded := s.st.Current().MessageOf(s.panel.Seq)
	if !loaded || !l.IsMessage() {
		return nil
	}
	return &messagePanel{
		Seq: l.Seq, Face: s.authorFace(l), Text: markup.Excerpt(l.Record, excerptBytes),
		Sent:   s.date(time.UnixMilli(l.Time), "2 Jan") + ", " + s.clock(l.At()),
		Link:   linktext.Permalink(s.opts.Web, s.st.Active, l.Seq),
		Source: markup.CleanKeepingTabs(s.st.Current().Whole(l).Text()),
	}
}

// canPin reports whether the user is offered to pin and unpin messages in the active room.
func (s *session) canPin() bool {
	postersPin := s.st.Server.Private && s.setting(comms.FactPinners) != ""
	return s.isOwner() || comms.IsPrivate(s.st.Active) || (postersPin && s.st.Current().Posting.Refusal == "")
}

// menuSettings returns those of a room's settings on which isOwner and canPin depend.
func (s *session) menuSettings(facts []comms.Fact) roles.Settings {
	return roles.In(slices.DeleteFunc(slices.Clone(facts), func(f comms.Fact) bool {
		return f.Key != comms.FactPinners && f.Key != comms.FactRole+s.st.User
	}))
}
