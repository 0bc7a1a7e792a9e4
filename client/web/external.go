package web

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/client/command/syntax"
)

// An external user, such as a client or a contractor, can use only the private rooms to which the user was added. The
// cluster enforces that. This file adapts the page: it hides the controls that would only produce an error, and runs
// commands while the user has no room at all, which never happens to a full member.

// externalPanels are the dialogs that an external user can open.
var externalPanels = []string{
	"rooms", "search", "find", "mentions", "threads", "later", "room", "people", "user", "message", "share", "remind", "date",
	"pins", "picture", "account", "edit-profile", "link", "install", "settings", "section", "dnd", "help", "emoji", "poll",
	"schedule", "email",
}

// offersPanel reports whether the user can open a dialog. Full members can open all. The name "" closes the dialog.
func (s *session) offersPanel(name string) bool {
	return !s.st.Server.External || name == "" || slices.Contains(externalPanels, name)
}

// runWithoutRoom runs a line for an external user who has no room, and reports the outcome to the page. Commands that
// need no room, such as /dnd, work as usual. Any other line fails.
func (s *session) runWithoutRoom(a action) {
	failure := ""
	if a.Opens || !s.chat.Run(a.Text, views{s}) {
		failure, s.st.Notice = cmp.Or(oneLine(s.st.Notice), "you are not in any room"), ""
	}
	s.next.setOutcome(a.ID, failure)
}

// fallbackRoom returns the room for a line that the page sent just before the user's first room opened. A command that
// works anywhere runs in that room. Any other line gets "" and fails, because it was not written for that room.
func (s *session) fallbackRoom(text string) string {
	if line, _ := syntax.Parse(text); line.Row().Runs == syntax.Anywhere {
		return s.st.Active
	}
	return ""
}

// externalStyles returns the CSS rule that hides controls from an external user, whose page has the class "external". A
// control names its dialog in the attribute data-panel, or its command in data-run. The rule hides all such controls
// except the allowed ones, so a new control stays hidden until externalPanels or the table of commands allows it.
func externalStyles() string {
	var allowed []string
	for _, name := range externalPanels {
		allowed = append(allowed, "[data-panel="+name+"]")
	}
	for _, c := range syntax.Commands() {
		if c.External {
			allowed = append(allowed, `[data-run~="/`+c.Name+`"]`)
		}
	}
	return ".external :is([data-panel], [data-run]):not(.reference," + strings.Join(allowed, ",") + ") { display: none !important; }\n"
}
