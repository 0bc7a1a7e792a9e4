package tui

import (
	"runtime/debug"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/access"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// everyScreen returns functions that each bring an app to a screen, list or dialog.
func everyScreen() map[string]func(*app) {
	screens := map[string]func(*app){}
	for kind, all := range map[string]map[string]state.State{"state": states(), "scene": scenes(), "page": connectPages()} {
		for name, st := range all {
			screens[kind+" "+name] = func(a *app) { a.st = st }
		}
	}
	inputs := []string{
		"/find ring\n", "/find nothing\n", "/goto #nowhere\ntext\n", "/topic #go\nwaiting\n", " /dm bob\n", "/edit two",
		"/delete 1\n", "/later list\n", "/thread 1\n", "/thread 1\na reply", "/thread 1\n/find ring\n", "/\t", "@\t", ":s\t",
	}
	for _, command := range syntax.Commands() {
		screens["command "+command.Name] = func(a *app) { a.typed("/" + command.Name + "\n") }
	}
	for _, input := range inputs {
		screens["input "+input] = func(a *app) { a.typed(input) }
	}
	for _, letter := range "abcdfghijklmnopqrstuvwxyz" { // Alt-E would start an editor.
		screens["selection and Alt-"+string(letter)] = func(a *app) {
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, letter, tcell.ModAlt))
		}
	}
	screens["QR code"] = func(a *app) {
		a.st.Overlay, a.qrCode = state.OverlayQRCode, access.NewQRCode("https://chat.example.org").Lines()
	}
	screens["not sent"] = func(a *app) { a.st = a.st.WithNotSent("#go", "one", "two") }
	return screens
}

// richState adds a reply, a table, a list and a file to manyRoomsState.
func richState() state.State {
	s := &scene{st: manyRoomsState(), room: "general", at: noon}
	s.record("zoe", "plan.pdf", comms.File{Name: "plan.pdf", Size: 5, SHA256: strings.Repeat("0", 64)}.Fields())
	to := comms.Answer{User: "bob", Seq: 1}
	s.record("zoe", to.Content("|a|日本|\n|-|-|\n|ring||\n- one\n- two"), to.Fields())
	return s.st
}

// TestLongEveryScreenDrawsAtEverySize covers all sizes up to 23 by 11, and those around the layout's thresholds.
func TestLongEveryScreenDrawsAtEverySize(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	widths := []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 44, 80, 120, 200}
	isDone := map[string]bool{} // by the screen at the usual size
	for name, open := range everyScreen() {
		t.Run(name, func(t *testing.T) {
			a, s := newTestApp(t, 80, 24, richState())
			defer s.Fini()
			a.draw()
			open(a)
			if strings.HasPrefix(name, "command ") { // Most only show a notice, which other screens cover.
				a.st.Notice = ""
				a.st = a.st.Edit(func(lineedit.Input) lineedit.Input { return lineedit.Input{} })
			}
			a.draw()
			if isDone[dump(s)] {
				return
			}
			isDone[dump(s)] = true
			defer func() {
				if value := recover(); value != nil {
					t.Errorf("%d by %d: %v\n%s", a.canvas.Width, a.canvas.Height, value, debug.Stack())
				}
			}()
			for _, w := range widths {
				for _, h := range []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 30} {
					s.SetSize(w, h)
					a.draw()
				}
			}
		})
	}
}
