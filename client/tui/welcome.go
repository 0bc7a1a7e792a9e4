package tui

import "fmt"

// This file builds the welcome text for new users and guests.

// welcome returns the text for a new user: how others connect, and what to do first. The first step comes last,
// directly above the input line, where it is visible even on a phone.
func (a *app) welcome() []string {
	lines := []string{a.st.HowIn}
	if others := len(a.st.Rooms) - len(a.st.Mine()); others > 0 {
		if hint := a.view().Hint("", "palette", fmt.Sprintf("finds %d other rooms, and people.", others)); hint != "" {
			if a.isMobile() {
				hint += " You can tap on it below."
			}
			lines = append(lines, hint)
		}
	}
	return append(lines, "Type here, and press Enter: all in "+a.st.Label(a.st.Active)+" read it.")
}

// guestNotice explains the limits of logging in as a guest.
func guestNotice(name string) string {
	return "You are a guest this time, as " + name + ": your name has no colour, and private rooms are closed to you. /connect asks for a name of your own."
}
