package systemtest

import "testing"

// TestUnknownTerminalFallsBackToLineMode covers a terminal whose description is not installed where px runs, as can happen over
// SSH.
func TestUnknownTerminalFallsBackToLineMode(t *testing.T) {
	router := useSharedCluster(t).router
	t.Parallel()
	term := newTerminal(t)
	term.tmux("new-session", "-d", "-s", "new", "-x", "120", "-y", "24", "TERM=nobody-knows exec "+pxBinary()+" client --router "+router+" --user eve")
	w := &pane{term, "new"}
	w.seeText(`px: the terminal is not known here (TERM="nobody-knows"; xterm-256color may do): lines alone, as with --plain`)
	w.seeText("* you are in #general")
}
