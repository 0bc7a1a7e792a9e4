package web

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/client/command/syntax"
)

// externalPanels are the dialogs that an external user can open.
var externalPanels = []string{
	"rooms", "search", "find", "mentions", "threads", "later", "room", "people", "user", "message", "share", "remind", "date",
	"pins", "picture", "account", "edit-profile", "link", "install", "settings", "dnd", "help", "emoji",
}

// offersPanel reports whether the user can open a dialog.
func (s *session) offersPanel(name string) bool {
	return !s.st.Server.External || name == "" || slices.Contains(externalPanels, name)
}

// runWithoutRoom handles a line from the page of an external user that has no room, which chat.Controller.Send requires.
// It reports whether the line has run. Otherwise it may give the line the room that the server has opened since.
func (s *session) runWithoutRoom(a *action) bool {
	if !s.st.IsWithoutRoom() {
		if line, _ := syntax.Parse(a.Text); line.Row().Runs == syntax.Anywhere {
			a.Room = s.st.Active
		}
		return false
	}
	failure := ""
	if a.Opens || !s.chat.Run(a.Text, views{s}) {
		failure, s.st.Notice = cmp.Or(oneLine(s.st.Notice), "you are not in any room"), ""
	}
	s.next.setOutcome(a.ID, failure)
	return true
}

// externalStyles returns the rule that hides from an external user every control for a dialog or a command that is not
// known to work for that user. A new control is therefore hidden until its dialog or command is allowed.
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
