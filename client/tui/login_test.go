package tui

import (
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/profile"
)

// TestUserFlagDoesNotReplaceSavedName also checks that a name from the connect page does.
func TestUserFlagDoesNotReplaceSavedName(t *testing.T) {
	for name, c := range map[string]struct{ kept, flag, login, want string }{
		"the first name of all": {"", "ada", "ada", "ada"},
		"a second person":       {"ada", "eve", "eve", "ada"},
		"answered on the page":  {"ada", "", "eve", "eve"},
		"changed on the page":   {"ada", "eve", "mia", "mia"},
		"a guest":               {"ada", "", "", "ada"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				a, until := newOfflineApp(t, "go", f.Addr())
				a.opts.Dial = f.Dial
				if c.kept != "" {
					if err := profile.SaveUser(c.kept, false); err != nil {
						t.Fatal(err)
					}
				}
				a.opts.User = c.flag
				a.probe().LogIn(f.Addr(), c.login, false)
				until("logged in", func() bool { return a.chat.Session() != nil })
				if got := profile.LastUser(); got != c.want {
					t.Errorf("%q is kept, want %q", got, c.want)
				}
			})
		})
	}
}
