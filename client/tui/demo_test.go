package tui

import (
	"strings"
	"testing"
)

// TestAnAlarmIsRed, also if it mentions the user, as the answers of px demo do.
func TestAnAlarmIsRed(t *testing.T) {
	for text, want := range map[string]bool{"🔴 ada killed s2. 3 of 9 messages lost.": true, "ada killed s2 🔴": false} {
		st := chatState()
		a, s := showing(t, 80, 24, st.Apply(said("general", "host", text, st.Room("general").Last+1)))
		lines := a.st.Current().Lines
		if _, _, style := a.view().LineText(lines[len(lines)-1]); (style == a.theme.Bad) != want {
			t.Errorf("%q is red: %v, want %v", text, !want, want)
		}
		s.Fini()
	}
}

func TestADemoSaysItselfHowOthersComeIn(t *testing.T) {
	demo := &Demo{AccessInstructions: "come in", MonitorInstructions: "watch"}
	if got := accessInstructions(Options{RunsCluster: true, Demo: demo}, "127.0.0.1:1", nil); got != demo.AccessInstructions {
		t.Errorf("/invite says %q", got)
	}
	closed := strings.Join(demo.welcome(), ", ")
	demo.IsOpen = true
	if open := strings.Join(demo.welcome(), ", "); closed != "watch" || open != "come in, watch" {
		t.Errorf("the welcome is %q, and %q if friends can come in", closed, open)
	}
}
