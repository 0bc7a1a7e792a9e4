package chat

import "fmt"

// This file builds the welcome text for new users and guests.

// welcomeLines returns the text for a new user: how others connect, and what to do first. The advice on what to do
// first is at the bottom, directly above the input line, where it is visible even on a phone.
func (c *Controller) welcomeLines() []string {
	if c.opts.Welcome != nil {
		return nil
	}
	lines := []string{c.st.HowIn}
	if c.st.Server.External {
		lines = []string{"You have an external account, and see only the rooms and conversations to which you are added."}
	}
	if others := len(c.st.Rooms) - len(c.st.Mine()); others > 0 && !c.st.Server.External {
		finds := fmt.Sprintf("finds users and %d other rooms.", others)
		if others == 1 {
			finds = "finds users and 1 other room."
		}
		if hint := c.keyHint("", "palette", finds); hint != "" {
			if c.opts.CanTap != nil && c.opts.CanTap() {
				hint += " You can also tap that shortcut below."
			}
			lines = append(lines, hint)
		}
	}
	return append(lines, "Type here and press Enter to post to "+c.st.Label(c.st.Active)+".")
}

// guestNotice explains the limits of logging in as a guest.
func (c *core) guestNotice() string {
	return "You are logged in as the guest " + c.st.User + ". Guests have no name colour and cannot use private rooms. " +
		c.st.Advice("Use /connect", "Sign out") + " to choose a username."
}

// Demo replaces the welcome text under px demo, where accounts and rooms do not outlive the client.
type Demo struct {
	AccessInstructions  string // how other users connect
	MonitorInstructions string // how to monitor the cluster
	WebInstructions     string // how to open the demo in a browser
	IsOpen              bool   // other machines can connect
}

// welcomeLines returns the demo's welcome text.
func (d *Demo) welcomeLines() []string {
	if d.IsOpen {
		return []string{d.AccessInstructions, d.WebInstructions, d.MonitorInstructions}
	}
	return []string{d.WebInstructions, d.MonitorInstructions}
}
