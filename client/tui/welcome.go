package tui

import (
	"context"
	"fmt"
	"net"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// This file has what a user is told in the first minutes.

// welcome tells how others come in, and what one can do here. What is to be done first stands last, right above the line
// that is for it, and is on the screen of a phone, too.
func (a *app) welcome() []string {
	lines := []string{a.st.HowIn}
	if others := len(a.st.Rooms) - len(a.st.Mine()); others > 0 {
		if hint := a.hint("", "palette", fmt.Sprintf("finds %d other rooms, and people.", others)); hint != "" {
			if a.isOnPhone() {
				hint += " You can tap on it below."
			}
			lines = append(lines, hint)
		}
	}
	return append(lines, "Type here, and press Enter: all in "+a.st.Label(a.st.Active)+" read it.")
}

// guestNews tells somebody without a name what that means.
func guestNews(name string) string {
	return "You are a guest this time, as " + name + ": your name has no colour, and private rooms are closed to you. /connect asks for a name of your own."
}

// onlyHere reports whether no other computer reaches any of some addresses.
func onlyHere(routers string) bool {
	for _, address := range strings.Split(routers, ",") {
		host, _, err := net.SplitHostPort(strings.TrimSpace(address))
		if err != nil {
			host = strings.TrimSpace(address)
		}
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return false
		}
	}
	return true
}

// addressForOthers returns the address of this computer that others are likeliest to reach, "" if there is none.
// Containers have addresses that begin with 172, and only their host reaches them.
func addressForOthers(own []net.Addr) (best string) {
	for _, addr := range own {
		network, ok := addr.(*net.IPNet)
		if !ok || network.IP.To4() == nil || !network.IP.IsGlobalUnicast() {
			continue
		}
		if ip := network.IP.String(); best == "" || strings.HasPrefix(best, "172.") {
			best = ip
		}
	}
	return best
}

// noteHowIn notes how others come into the cluster.
func (a *app) noteHowIn() {
	a.st.HowIn = a.entrance().howIn()
}

// lookBeside looks for a server at opts.Beside, since none answers where the user was last: that may be gone for good.
func (a *app) lookBeside(last string) {
	if a.opts.Beside == "" || a.opts.Beside == last || last != strings.Join(a.opts.Routers, ",") { // else the user has typed it
		return
	}
	opts, request := client.Options{Routers: []string{a.opts.Beside}, Dial: a.opts.Dial, Logger: a.opts.Logger}, loginRequest{patience: a.opts.Patience}
	a.effects.start(func(ctx context.Context) func() {
		s, err := request.newSession(ctx, opts)
		if err != nil {
			return func() {}
		}
		s.Close() //nolint:errcheck // never fails
		return func() {
			page := &a.st.Connect
			switch {
			case a.session != nil:
			case a.st.Page == state.PageConnect && !page.Busy && page.Router.String() == last:
				page.Router = state.NewInput(a.opts.Beside)
				page.Error = "No server answers at " + last + ", where you were last. One does at " + a.opts.Beside + ": Enter goes there."
			case a.st.Page == state.PageChat:
				a.Tell("No server answers at " + last + ", where you were last. One does at " + a.opts.Beside + ": /connect " + a.opts.Beside + " goes there.")
			}
		}
	})
}

// Connect shows the connect page, where the user chooses another name or server. What was written stays with
// the name and the cluster that it was written for.
func (a *app) Connect(server string) bool {
	switch {
	case server != "" && a.opts.Serves:
		return a.refuse("this client is at its own server; px client, in another terminal, goes to others")
	case server != "" && a.opts.Terminal != nil:
		return a.refuse("there is one server here; px client, on your own computer, goes to others")
	}
	a.login.abandon()
	if a.session != nil {
		a.endSession()
	}
	if a.disk.saver == nil { // a guest's rooms are nobody's
		a.st.RoomList = a.st.Empty()
	}
	page := &a.st.Connect
	if a.st.Page, page.Busy, page.Error, page.Taken = state.PageConnect, false, "", ""; server != "" {
		page.Router = state.NewInput(server)
	}
	page.GoTo(state.FieldName)
	return true
}
