package tui

import (
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// maxNotification is the maximum width of the message text in a desktop notification, in columns.
const maxNotification = 200

// notify rings the bell or shows a desktop notification for a message that the user might miss. before is the state
// before the message.
func (a *app) notify(before state.State, m client.Message) {
	ring, show := a.alerts(before, m)
	if !ring && !show {
		return
	}
	title := m.User
	if !state.IsConversation(m.Room) {
		title += " in " + a.st.Label(m.Room)
	}
	a.alert(ring, show, title, state.Line{Record: m.Record}.Text())
}

// alerts decides whether a message rings the bell and whether it shows a desktop notification. Mentions and direct
// messages do both, unless the user is watching the room. Other messages show a notification while the terminal is
// unfocused, if the room's level is NotifyAll. Edits, deletions, muted rooms and quiet hours never alert.
func (a *app) alerts(before state.State, m client.Message) (ring, show bool) {
	r := before.Room(m.Room)
	if r == nil || m.Kind != comms.KindMessage || m.Fields.ChangesMessages() || m.User == before.User || before.Personal.Ignores(m.User) || r.Level == state.NotifyNone {
		return false, false
	}
	if before.Watches(r) || a.isQuiet() {
		return false, false
	}
	mention := before.Mentioned(m.Content) || state.IsConversation(m.Room)
	if r.AlreadyNotified(m.Record, mention) {
		return false, false
	}
	return mention, mention || before.Blurred && r.Level != state.NotifyMentions
}

// alert rings the bell and shows a desktop notification, as far as its arguments and the configuration allow.
func (a *app) alert(ring, show bool, title, text string) {
	if ring && a.opts.Config.Bell {
		a.writeTTY("\a")
	}
	if show {
		s := notification(a.opts.Config.Desktop, textio.OneLine(title), canvas.Shorten(textio.OneLine(text), maxNotification))
		if s != "" && a.opts.Terminal.Env("TMUX") != "" {
			s = throughTmux(s)
		}
		a.writeTTY(s)
	}
}

// isQuiet reports whether these are the user's quiet hours.
func (a *app) isQuiet() bool { return a.opts.Config.IsQuiet(a.view().Local(a.opts.Now())) }

// notification returns the escape sequence that shows a notification, "" if kind is none.
func notification(kind, title, text string) string {
	// A semicolon would end a field of the sequence.
	title, text = strings.ReplaceAll(title, ";", ","), strings.ReplaceAll(text, ";", ",")
	switch kind {
	case "osc9":
		return "\x1b]9;" + title + ": " + text + "\x1b\\"
	case "osc99":
		return "\x1b]99;i=px:d=0;" + title + "\x1b\\\x1b]99;i=px:p=body;" + text + "\x1b\\"
	case "osc777":
		return "\x1b]777;notify;" + title + ";" + text + "\x1b\\"
	}
	return ""
}

// throughTmux wraps escape sequences so that tmux passes them to the outer terminal.
func throughTmux(s string) string {
	return "\x1bPtmux;" + strings.ReplaceAll(s, "\x1b", "\x1b\x1b") + "\x1b\\"
}
