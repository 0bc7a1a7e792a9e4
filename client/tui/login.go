package tui

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// loginAttempt is the state of the current or most recent login.
type loginAttempt struct {
	number int                // attempt counter; results of earlier attempts are dropped
	cancel context.CancelFunc // nil before the first attempt

	remote        *remoteState       // a remote user's saved state; nil for guests and local users
	newName       bool               // the first login has just registered the name, so the personal room does not exist yet
	accountNotice string             // pending text for printAccountNotice; empty if none
	showWelcome   bool               // printAccountNotice also prints the welcome text
	listed        bool               // the room list request has finished or failed
	knownKey      ed25519.PrivateKey // the user's key for the cluster at Connect.Known; nil if none
}

// abandon cancels the attempt and invalidates its result.
func (l *loginAttempt) abandon() {
	l.number++
	if l.cancel != nil {
		l.cancel()
	}
}

// start shows the saved rooms immediately and logs in in the background. Without saved state, the connect page stays
// until a server responds.
func (a *app) start(router, name string) {
	if !a.openProfile(profile.LastPlace(a.opts.Routers), name) {
		a.connect()
		return
	}
	a.st.Page, a.st.User = state.PageChat, name
	a.openFirst()
	a.logIn(router, name, true)
	a.effects.After(chat.ConnectTimeout, func() {
		if a.session == nil {
			a.st.Offline = "no server at " + router // the log has the reasons
			a.probeFallback(router)
		}
	})
}

// connect logs in with the values on the connect page.
func (a *app) connect() {
	page := &a.st.Connect
	name, code, err := page.Who()
	if page.Error = ""; err != nil {
		page.Error = err.Error()
		page.GoTo(state.FieldName)
		return
	}
	page.Busy = true
	onlyServer := a.opts.Terminal != nil // a remote user cannot try another server
	a.logInAs(strings.TrimSpace(page.Router.String()), chat.LoginRequest{Name: name, Code: code, Persist: onlyServer})
}

// logIn starts a login. With persist, it retries until it succeeds or is rejected. Otherwise it times out after a few
// seconds, and the connect page shows the error.
func (a *app) logIn(router, name string, persist bool) {
	a.logInAs(router, chat.LoginRequest{Name: name, Persist: persist})
}

// logInAs starts a login in the background. Its result goes to loggedIn or to loginFailed, unless
// another login was started meanwhile.
func (a *app) logInAs(router string, request chat.LoginRequest) {
	routers, err := client.ParseRouters(router)
	if err != nil {
		a.st.Connect.Busy, a.st.Connect.Error = false, err.Error()
		a.st.Connect.GoTo(state.FieldServer)
		return
	}
	a.login.abandon()
	request.MinTimeout, request.LogIn = a.opts.MinTimeout, a.opts.LogIn
	number := a.login.number
	ctx, cancel := context.WithCancel(a.effects.Ctx)
	a.login.cancel = cancel
	opts := client.Options{Routers: routers, User: request.Name, TLS: a.opts.TLS, Dial: a.opts.Dial, Logger: a.opts.Logger}
	if a.opts.Terminal == nil {
		opts.Device = profile.Device()
	}
	a.effects.Go(func() {
		defer cancel()
		result, err := chat.LogIn(ctx, opts, request)
		wasFree := result.Claimed && request.Code == ""
		var left *remoteState
		if err == nil && a.opts.Terminal != nil && result.Session.Own() {
			left = loadRemoteState(ctx, result.Session, wasFree)
		}
		delivered := a.effects.Deliver(func() {
			switch isCurrent := a.login.number == number; {
			case isCurrent && err == nil:
				a.login.remote = left
				a.login.newName = wasFree && !request.Claim
				a.loggedIn(result.Session, routers, request.Name)
				a.reportAccountStatus(request, result)
			case isCurrent:
				a.loginFailed(err)
			case err == nil:
				a.effects.Go(func() { result.Session.Close() })
			}
		})
		if !delivered && err == nil {
			result.Session.Close()
		}
	})
}

// loggedIn adopts a new session: it opens the profile for the session's cluster and joins the profile's rooms.
func (a *app) loggedIn(s *client.Session, routers []string, name string) {
	a.session, a.events = s, s.Events()
	a.st.Connect.Busy, a.st.Connect.Taken, a.st.Offline = false, "", ""
	a.st.Connect.Name = lineedit.NewInput(name) // drop the single-use code
	a.login.listed = false
	a.updateAccessInstructions()
	a.st.LoggedIn, a.st.User, a.st.Since, a.st.HasNames = true, s.User(), a.opts.Now(), s.HasNames()
	if s.Own() {
		a.st = a.st.WithAccounts(s.User())
	}
	if a.opts.Terminal != nil {
		a.openRemoteState(name)
	} else {
		a.profileFor(s.Cluster(), routers, name)
	}
	if a.st.Page != state.PageChat {
		a.st.Page = state.PageChat
		a.openFirst()
	}
	a.joinPersonal()
	for _, r := range a.st.Rooms {
		if a.joinsAtLogin(r) {
			a.join(r.Name)
		}
	}
	a.listRooms("", true)
}

// openRemoteState restores a remote user's saved state, unless it is already open. Guests have none, because a guest
// name may have belonged to another user before.
func (a *app) openRemoteState(name string) {
	switch {
	case a.login.remote == nil:
		a.leaveProfile() //nolint:errcheck // it shows its own errors
	case a.persist.name != name+"@":
		active := a.st.Active
		a.openProfileOf("", name)
		if a.st.Page == state.PageChat { // a guest has just registered
			a.st.Active = cmp.Or(a.st.Active, active)
			a.openFirst()
		}
		config, err := profile.ParseConfig(a.persist.lastSaved.Settings)
		if a.applyConfig(config); err != nil {
			a.Say("%v", err)
		}
	}
	a.persist.refused = ""
}

// profileFor opens the profile that a user has at a cluster, unless it is open already.
func (a *app) profileFor(cluster string, routers []string, name string) {
	if err := profile.SaveRouters(routers, a.opts.Trust); err != nil {
		a.opts.Logger.Warn("keep the routers", "err", err)
	}
	if name == "" {
		a.leaveProfile() //nolint:errcheck // it shows its own errors; guests have no profile, since their name changes
		return
	}
	if err := profile.SaveUser(name, name == a.opts.User); err != nil {
		a.opts.Logger.Warn("keep the name", "err", err)
	}
	place := profile.Place(name, routers, cluster)
	replaced := a.persist.name != name+"@"+place
	if replaced {
		a.st.Notice = textio.OneLine(a.opts.Warning) // discard notices about the previous profile
		a.openProfileOf(place, name)
	}
	a.persist.refused = ""
	if a.persist.profile != nil && a.persist.profile.SetCluster(cluster) {
		a.persist.savedText = "" // force a save, to record the cluster
	}
	if err := profile.SetPlace(place, routers, cluster); err != nil && a.persist.blocked == nil { // otherwise a more serious error is already shown
		a.Say("%v", err)
	}
	if replaced && a.st.Page == state.PageChat {
		a.showOtherCluster(strings.Join(routers, ","))
	}
}

// showOtherCluster replaces the saved rooms on the screen after a different cluster has responded. Keys are dropped
// until the user confirms with Enter.
func (a *app) showOtherCluster(router string) {
	a.st.Overlay, a.st.Paste, a.st.Search, a.editor.file = state.OverlayNone, state.Paste{Arriving: a.st.Paste.Arriving}, "", ""
	a.dropKeys = true
	also := ""
	if a.st.Notice != "" {
		also = "; " + a.st.Notice
	}
	a.Say("a different cluster than last time answers at %s: these are its rooms%s", router, also)
	a.openFirst()
}

// openFirst opens the initial room: Options.Room, the last active room, the configured room or the general room, in
// that order of preference. A room that the user has left is shown but not joined, unless it is Options.Room. The
// last active room becomes the previous room, to which State.Forget returns if the initial room does not exist.
func (a *app) openFirst() {
	notice, last := a.st.Notice, a.st.Active
	if comms.CheckRoomName(last) != nil { // no room was saved
		last = cmp.Or(a.opts.Config.Room, state.General)
	}
	room := cmp.Or(syntax.RoomName(a.opts.Room), last)
	if err := comms.CheckRoomName(room); err != nil {
		notice, room = cmp.Or(notice, textio.OneLine(err.Error())), last
	}
	a.st.Active = ""
	if r := a.st.Room(room); a.opts.Room == "" && r != nil && r.Parted {
		a.st = a.st.Open(room)
		a.handleLeft(room)
	} else {
		a.openRoom(room)
	}
	if room != last && a.st.Room(last) != nil {
		a.st.Previous = last
	}
	if notice != "" {
		a.st.Notice = notice
	}
}

// probeFallback suggests the server at Options.FallbackRouter if it responds. It is called when the last used server does
// not, since that one may be gone permanently.
func (a *app) probeFallback(last string) {
	if a.opts.FallbackRouter == "" || a.opts.FallbackRouter == last || last != strings.Join(a.opts.Routers, ",") { // do not second-guess an address that the user typed
		return
	}
	opts, request := client.Options{Routers: []string{a.opts.FallbackRouter}, Dial: a.opts.Dial, Logger: a.opts.Logger}, chat.LoginRequest{MinTimeout: a.opts.MinTimeout}
	a.effects.Start(func(ctx context.Context) func() {
		s, err := request.NewSession(ctx, opts)
		if err != nil {
			return func() {}
		}
		s.Close()
		return func() {
			page := &a.st.Connect
			switch {
			case a.session != nil:
			case a.st.Page == state.PageConnect && !page.Busy && page.Router.String() == last:
				page.Router = lineedit.NewInput(a.opts.FallbackRouter)
				page.Error = "No server answers at " + last + ", where you were last. One does at " + a.opts.FallbackRouter + ": Enter goes there."
			case a.st.Page == state.PageChat:
				a.Tell("No server answers at " + last + ", where you were last. One does at " + a.opts.FallbackRouter + ": /connect " + a.opts.FallbackRouter + " goes there.")
			}
		}
	})
}
