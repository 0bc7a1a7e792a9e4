package tui

import (
	"context"
	"fmt"
	"net"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// This file helps a user get connected: the welcome text, the fallback server and /connect.

// welcome returns the text for a new user: how others connect, and what to do first. The first step comes last,
// directly above the input line, where it is visible even on a phone.
func (a *app) welcome() []string {
	lines := []string{a.st.HowIn}
	if others := len(a.st.Rooms) - len(a.st.Mine()); others > 0 {
		if hint := a.hint("", "palette", fmt.Sprintf("finds %d other rooms, and people.", others)); hint != "" {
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

// isLoopbackOnly reports whether all of the comma-separated addresses are loopback addresses.
func isLoopbackOnly(routers string) bool {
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

// externalAddress returns the local IPv4 address that other machines are most likely to reach, or "" if there is
// none. It avoids 172.x addresses, which usually belong to containers and are reachable only from their host.
func externalAddress(own []net.Addr) (best string) {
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

// updateAccessInstructions stores in the state how other users connect.
func (a *app) updateAccessInstructions() {
	a.st.HowIn = a.accessInfo().instructions()
}

// probeFallback suggests the server at Options.Beside if it responds. It is called when the last used server does
// not, since that one may be gone permanently.
func (a *app) probeFallback(last string) {
	if a.opts.Beside == "" || a.opts.Beside == last || last != strings.Join(a.opts.Routers, ",") { // do not second-guess an address that the user typed
		return
	}
	opts, request := client.Options{Routers: []string{a.opts.Beside}, Dial: a.opts.Dial, Logger: a.opts.Logger}, loginRequest{minTimeout: a.opts.Patience}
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

// Connect shows the connect page, where the user chooses another name or server. Drafts and unsent messages stay with
// the name and cluster for which they were written.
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
	if a.persist.saver == nil { // a guest's rooms belong to no profile
		a.st.RoomList = a.st.Empty()
	}
	page := &a.st.Connect
	if a.st.Page, page.Busy, page.Error, page.Taken = state.PageConnect, false, "", ""; server != "" {
		page.Router = state.NewInput(server)
	}
	page.GoTo(state.FieldName)
	return true
}
