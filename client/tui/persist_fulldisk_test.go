package tui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

// TestFullDiskErrorNamesTheLostText expects a notice while the user types, and an error at exit about text that was
// not saved earlier.
func TestFullDiskErrorNamesTheLostText(t *testing.T) {
	for typed, lost := range map[string]string{"": "", " and more": "cannot save 1 draft: "} {
		tempHome(t)
		a, s := newTestApp(t, 80, 24, state.State{})
		defer s.Fini()
		a.probe().OpenProfile("r:1", "ada")
		a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("half a thought") })
		if err := a.probe().Save(true); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(filepath.Join(os.Getenv("XDG_STATE_HOME"), "positivity-exchange", "ada_r_1", "client.json.tmp"), 0o700); err != nil { // makes writing the file fail
			t.Fatal(err)
		}
		a.st = a.st.Open("tea").Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Insert(typed) })
		*a.probe().SavedAt = time.Time{}
		a.probe().Save(false) //nolint:errcheck // the test checks the notice
		if typed != "" && !strings.HasPrefix(a.st.Notice, "your input is not saved: ") {
			t.Errorf("while one writes, the notice is %q", a.st.Notice)
		}
		err := a.probe().LeaveProfile()
		if lost == "" && err != nil || lost != "" && (err == nil || !strings.HasPrefix(err.Error(), lost)) {
			t.Errorf("%q typed: %v", typed, err)
		}
	}
}
