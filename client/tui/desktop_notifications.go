package tui

import (
	"strings"

	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
)

// maxNotification is the maximum width of the message text in a desktop notification, in columns.
const maxNotification = 200

// alert rings the bell and shows a desktop notification, as far as its arguments and the configuration allow.
func (a *app) alert(ring, show bool, title, text string) {
	if ring && a.chat.Config().Bell {
		a.writeTTY("\a")
	}
	if show {
		s := notificationSequence(a.chat.Config().Desktop, textio.OneLine(title), canvas.Shorten(textio.OneLine(text), maxNotification))
		if s != "" && a.opts.Terminal.Env("TMUX") != "" {
			s = wrapForTmuxPassthrough(s)
		}
		a.writeTTY(s)
	}
}

// notificationSequence returns the escape sequence that shows a notification, "" if kind is none.
func notificationSequence(kind, title, text string) string {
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

// wrapForTmuxPassthrough wraps escape sequences so that tmux passes them to the outer terminal.
func wrapForTmuxPassthrough(s string) string {
	return "\x1bPtmux;" + strings.ReplaceAll(s, "\x1b", "\x1b\x1b") + "\x1b\\"
}
