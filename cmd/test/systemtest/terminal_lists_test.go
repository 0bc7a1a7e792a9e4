package systemtest

import (
	"fmt"
	"strings"
	"testing"
)

// TestListsInTerminal uses the lists of users and of scheduled messages while others change what they show.
func TestListsInTerminal(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	router, w := term.openInOwnRoom("lister")
	w.seeRegistered("lister")
	seeNo := func(text string) {
		t.Helper()
		w.see("no "+text, func(screen string) bool { return !strings.Contains(screen, text) })
	}

	w.line("/users")
	w.seeText("#lister: 1 here")
	other := registerUsers(t, router, "listed")["listed"]
	drainEvents(other)
	postAll(t, other, "lister", "hello")
	w.seeText("#lister: 2 here")
	w.line("listed")
	w.seeText("listed ✓")
	seeNo("Esc closes the list")

	for _, line := range []string{"/schedule 1h: apples", "/schedule 2h: pears", "/schedule 3h: plums"} {
		w.line(line)
		w.seeText("/schedule lists all")
		w.keys("Left") // Any key dismisses the notice.
		seeNo("/schedule lists all")
	}
	w.line("/schedule")
	w.seeText("plums")
	w.keys("Down", "Down", "C-x")
	w.seeText("2 scheduled messages")
	seeNo("pears")
	w.keys("C-x", "C-t") // The selected row is gone, so these do nothing.
	w.typeText("plu")
	seeNo("apples")
	w.keys("Enter")
	w.seeText("Replace the text of scheduled message")
	w.line(" and figs")
	w.seeText(".  plums and figs")
	w.keys("Down", "Down", "C-t")
	w.seeText("plums and figs ✓")
	w.seeText("1 scheduled message")
	w.seeText(".  apples")
	w.keys("Escape")
	seeNo("apples")

	w.line("/set mouse on")
	const line = "1 message scheduled for"
	above, _, _ := strings.Cut(w.see("the setting and "+line, func(screen string) bool {
		return strings.Contains(screen, line) && !strings.Contains(screen, "▸ /set")
	}), line)
	w.typeText(fmt.Sprintf("\x1b[<0;5;%[1]dM\x1b[<0;5;%[1]dm", strings.Count(above, "\n")+1)) // a click
	w.seeText("apples")
}
