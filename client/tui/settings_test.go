package tui

import (
	"os"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/profile"
)

func TestSetAppliesAndSavesSettings(t *testing.T) {
	a, _ := newOfflineApp(t, "general", "")
	config, err := profile.LoadConfig("")
	if err != nil {
		t.Fatal(err)
	}
	a.configure(config)
	a.st = a.st.Apply(testMessage("general", "bob", "hello", 1))
	shown := func() string {
		a.draw()
		return strings.Join(strings.Fields(dump(a.screen.(tcell.SimulationScreen))), " ")
	}
	a.typed("/set clock 12h\n")
	if got := shown(); !strings.Contains(got, "2:02pm") || strings.Contains(got, "14:02") {
		t.Errorf("the time is\n%s", got)
	}
	a.typed("/set order new\n/set mouse on\n")
	if shown(); !a.st.NewFirst || !a.drawn.mouseReporting {
		t.Errorf("new first: %t, the mouse: %t", a.st.NewFirst, a.drawn.mouseReporting)
	}
	if b, err := os.ReadFile(profile.ConfigPath()); err != nil || string(b) != "clock = \"12h\"\norder = \"new\"\nmouse = true\n" {
		t.Errorf("the file has %s, %v", b, err)
	}
	a.typed("/set clock noon\n")
	if got := a.st.Current().Draft.String(); got != "/set clock noon" || !strings.Contains(a.st.Notice, "use 24h, 12h") {
		t.Errorf("the line is %q, the notice %q", got, a.st.Notice)
	}
	a.typed("\x7f\x7f\x7f\x7f\x7f\n")
	if got := shown(); !strings.Contains(got, "/set clock 12h · time format: 24h, 12h") {
		t.Errorf("it says\n%s", got)
	}
}
