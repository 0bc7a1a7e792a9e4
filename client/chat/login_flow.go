package chat

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// loginAttempt is the state of the current or most recent login.
type loginAttempt struct {
	number int                // attempt counter; results of earlier attempts are dropped
	cancel context.CancelFunc // nil before the first attempt

	retriedError  error              // what reportRetriedError has shown in this attempt; nil if nothing
	newName       bool               // the first login has just registered the name, so the personal room does not exist yet
	accountNotice string             // pending text for printAccountNotice; empty if none
	awaitsShard   bool               // see retryRegistration
	showWelcome   bool               // printAccountNotice also prints the welcome text
	roomsListed   bool               // the room list request has finished or failed
	knownKey      ed25519.PrivateKey // the user's saved key for what seems to be this cluster at another address; nil if none
}

// abandon cancels the attempt and invalidates its result.
func (l *loginAttempt) abandon() {
	l.number++
	l.awaitsShard, l.retriedError = false, nil
	if l.cancel != nil {
		l.cancel()
	}
}

// restoreAndLogIn shows the saved rooms immediately and logs in in the background. Without saved state, the connect page stays
// until a server responds.
func (c *Controller) restoreAndLogIn(router, name string) {
	if !c.persist.openProfile(profile.LastPlace(c.opts.Routers), name) {
		c.LogIn()
		return
	}
	c.st.Page, c.st.User = state.PageChat, name
	c.openInitialRoom()
	c.logIn(router, name, true)
	number := c.login.number
	c.effects.After(ConnectTimeout, func() {
		if c.awaitsServer(number) {
			c.st.Offline = "no server at " + router // the connection errors are in the log file
			c.suggestFallbackRouter(router)
		}
	})
}

// awaitsServer reports whether the login attempt with the given number is still the current one, and has no other problem
// than that no server has responded.
func (c *Controller) awaitsServer(number int) bool {
	return c.login.number == number && c.session == nil && c.login.retriedError == nil
}

// LogIn logs in with the values on the connect page.
func (c *Controller) LogIn() {
	c.attention.loginInputs = c.attention.inputCount
	page := &c.st.Connect
	page.Reason = ""
	c.moveLinkToServerField()
	link := c.serverLink()
	if link.User != "" {
		page.Name = lineedit.NewInput(link.User)
	}
	name, code, err := page.Who()
	code = cmp.Or(code, link.Code)
	if err == nil && name == "" && code != "" {
		err = errors.New("choose a username for your account")
	}
	page.Error = ""
	if err != nil {
		page.Error = err.Error()
		page.GoTo(state.FieldName)
		return
	}
	page.Busy = true
	onlyServer := c.opts.Remote // a remote user cannot try another server
	c.startLogin(strings.TrimSpace(page.Router.String()), LoginRequest{Name: name, Code: code, Persist: onlyServer})
}

// logIn starts a login. With persist, it retries until it succeeds or is rejected. Otherwise it times out after a few
// seconds, and the connect page shows the error.
func (c *Controller) logIn(router, name string, persist bool) {
	c.startLogin(router, LoginRequest{Name: name, Persist: persist})
}

// startLogin starts a login in the background. Its result goes to handleLoginSuccess or to handleLoginFailure, unless
// another login was started meanwhile.
func (c *Controller) startLogin(router string, request LoginRequest) {
	routers, err := client.ParseRouters(router)
	if err != nil {
		c.st.Connect.Busy, c.st.Connect.Error = false, err.Error()
		c.st.Connect.GoTo(state.FieldServer)
		return
	}
	c.cancelLogin()
	request.MinTimeout, request.LogIn = c.opts.MinTimeout, c.opts.LogIn
	number := c.login.number
	request.onRetry = func(err error) {
		c.effects.Deliver(func() { c.reportRetriedError(number, err) })
	}
	ctx, cancel := context.WithCancel(c.effects.Ctx)
	c.login.cancel = cancel
	opts := client.Options{Routers: routers, User: request.Name, TLS: c.opts.TLS, Dial: c.opts.Dial, Logger: c.opts.Logger}
	if !c.opts.Remote {
		opts.Device = profile.Device()
	}
	c.effects.Go(func() {
		defer cancel()
		result, err := LogIn(ctx, opts, request)
		delivered := false
		defer func() {
			if !delivered && err == nil {
				result.Session.Close()
			}
		}()
		justRegistered := result.Claimed && request.Code == ""
		var left *remoteState
		if err == nil && c.opts.Remote && result.Session.Own() {
			left = loadRemoteState(ctx, result.Session, justRegistered)
			left.isBrowser = c.opts.Browser
		}
		delivered = c.effects.Deliver(func() {
			switch isCurrent := c.login.number == number; {
			case isCurrent && err == nil:
				c.persist.fetched = left
				c.login.newName = justRegistered && !request.Claim
				c.handleLoginSuccess(result.Session, routers, request.Name)
				c.reportAccountStatus(request, result)
			case isCurrent:
				c.handleLoginFailure(err)
			case err == nil:
				c.effects.Go(func() { result.Session.Close() })
			}
		})
	})
}

// handleLoginSuccess opens the profile for a new session's cluster, and joins the profile's rooms.
func (c *Controller) handleLoginSuccess(s *client.Session, routers []string, name string) {
	c.st.Connect.Busy, c.st.Connect.Taken, c.st.Offline = false, "", ""
	c.st.Connect.Waiting = false
	c.st.Connect.Name = lineedit.NewInput(name) // remove any device or invitation code from the field; a code works only once
	if c.serverLink().Server != "" {
		c.st.Connect.Router = lineedit.NewInput(strings.Join(routers, ","))
	}
	c.useSession(s)
	if c.opts.Remote {
		c.openRemoteState(name)
	} else {
		c.openClusterProfile(s.Cluster(), routers, name)
	}
	c.enterRooms()
}

// useSession makes a logged-in session the current one.
func (c *Controller) useSession(s *client.Session) {
	c.session, c.sessionEvents = s, s.Events()
	c.login.roomsListed = c.opts.Browser
	c.updateAccessInstructions()
	c.links.reset()
	c.st.LoggedIn, c.st.User, c.st.Since, c.st.HasNames = true, s.User(), c.opts.Now(), s.HasNames()
	c.st.ClockOffset = s.ClockOffset()
	c.st.Server = s.Server()
	if s.Own() {
		*c.st = c.st.WithAccounts(s.User())
	}
}

// enterRooms opens the initial room of a new session, and joins the user's other rooms.
func (c *Controller) enterRooms() {
	if c.st.Page != state.PageChat {
		c.st.Page = state.PageChat
		c.openInitialRoom()
	}
	c.dropPublicRooms()
	c.remindOfSignOn("")
	c.warnOfRejectedEmail(comms.ServerInfo{})
	c.joinPersonalRoom()
	for _, r := range c.st.Rooms {
		if c.joinsAtLogin(r) {
			c.join(r.Name)
		}
	}
	if !c.opts.Browser { // see ForgetRoomList
		c.listRooms("", true)
	}
}

// openRemoteState restores a remote user's saved state, unless it is already open. Guests have none, because a guest
// name may have belonged to another user before.
func (c *Controller) openRemoteState(name string) {
	switch {
	case c.persist.fetched == nil:
		c.persist.leaveProfile() //nolint:errcheck // leaveProfile displays errors itself
	case c.persist.name != name+"@":
		active := c.st.Active
		c.persist.openProfileOf("", name)
		c.restoreRoomList(c.persist.fetched.facts)
		if c.st.Page == state.PageChat { // a guest has just registered
			c.st.Active = cmp.Or(c.st.Active, active)
			c.openInitialRoom()
		}
		c.restoreConfig(c.persist.lastSaved.Settings)
	}
	c.persist.rejectedProfile = ""
}

// openClusterProfile opens the user's local profile for a cluster, unless it is already open.
func (c *Controller) openClusterProfile(cluster string, routers []string, name string) {
	if err := profile.SaveRouters(name, routers, c.opts.Trust); err != nil {
		c.opts.Logger.Warn("cannot save the router addresses", "err", err)
	}
	if name == "" {
		c.persist.leaveProfile() //nolint:errcheck // leaveProfile displays errors itself; guests have no profile, since their name changes
		return
	}
	if err := profile.SaveUser(name, name == c.opts.User); err != nil {
		c.opts.Logger.Warn("cannot save the username", "err", err)
	}
	place := profile.Place(name, routers, cluster)
	replaced := c.persist.name != name+"@"+place
	if replaced {
		c.st.Notice = textio.OneLine(c.opts.Warning) // discard notices about the previous profile
		c.persist.openProfileOf(place, name)
	}
	c.persist.rejectedProfile = ""
	if c.persist.profile != nil && c.persist.profile.SetCluster(cluster) {
		c.persist.savedText = "" // force a save, to record the cluster
	}
	// A read-only profile has already been reported, and this error must not replace that notice.
	if err := profile.SetPlace(place, routers, cluster); err != nil && c.persist.readOnlyErr == nil {
		c.Fail("%v", err)
	}
	if replaced && c.st.Page == state.PageChat {
		c.showOtherCluster(strings.Join(routers, ","))
	}
}

// showOtherCluster replaces the saved rooms on the screen after a different cluster has responded. Keys are dropped
// until the user confirms with Enter.
func (c *Controller) showOtherCluster(router string) {
	c.CloseList()
	c.st.Overlay, c.st.Paste, c.st.Search = state.OverlayNone, state.Paste{Arriving: c.st.Paste.Arriving}, ""
	c.emit(ClusterChanged{})
	c.staleInput = true
	also := ""
	if c.st.Notice != "" {
		also = "; " + c.st.Notice
	}
	c.Say("the cluster at %s was replaced after your last login; showing the new cluster's rooms%s", router, also)
	c.openInitialRoom()
}

// openInitialRoom opens the initial room: Options.Room, the last active room, the configured room or the general room, in
// that order of preference. A room that the user has left is shown but not joined, unless it is Options.Room. The
// last active room becomes the previous room, to which State.Forget returns if the initial room does not exist.
// An external user without a saved room gets the first room that is joined.
func (c *Controller) openInitialRoom() {
	notice, last := c.st.Notice, c.st.Active
	if r := c.st.Room(c.opts.LastRoom); r != nil && r.Place > 0 {
		last = r.Name
	}
	if comms.CheckRoomName(last) != nil { // no room was saved
		last = c.config.Room
	}
	last = c.st.DefaultRoom(last)
	room := cmp.Or(roomlist.Named(c.opts.Room, c.st.User), last)
	if !c.st.MayOpen(room) {
		room = c.st.DefaultRoom(c.st.ResolveRoom(room))
	}
	if room == "" {
		c.st.Active = ""
		return
	}
	if err := comms.CheckRoomName(room); err != nil {
		notice, room = cmp.Or(notice, textio.OneLine(err.Error())), last
	}
	c.st.Active = ""
	isChosen := c.opts.Room != "" && !c.opts.RoomIsResumed
	if isChosen {
		c.endUnreadMark(room)
	}
	if r := c.st.Room(room); !isChosen && r != nil && r.Parted {
		*c.st = c.st.Open(room)
		c.handleLeft(room)
	} else {
		c.openRoom(room)
	}
	if room != last && c.st.Room(last) != nil {
		c.st.Previous = last
	}
	if notice != "" {
		c.st.Notice = notice
	}
}

// suggestFallbackRouter suggests the server at Options.FallbackRouter if it responds. It is called when the last used server does
// not, since that one may be gone permanently.
func (c *Controller) suggestFallbackRouter(last string) {
	// There is no other server to suggest, or the user typed the failing address and so chose it deliberately.
	if c.opts.FallbackRouter == "" || c.opts.FallbackRouter == last || last != strings.Join(c.opts.Routers, ",") {
		return
	}
	opts, request := client.Options{Routers: []string{c.opts.FallbackRouter}, Dial: c.opts.Dial, Logger: c.opts.Logger}, LoginRequest{MinTimeout: c.opts.MinTimeout}
	number := c.login.number
	c.effects.Start(func(ctx context.Context) func() {
		s, err := request.NewSession(ctx, opts)
		if err != nil {
			return func() {}
		}
		s.Close()
		return func() {
			page := &c.st.Connect
			switch {
			case !c.awaitsServer(number):
			case c.st.Page == state.PageConnect && !page.Busy && page.Router.String() == last:
				c.cancelLogin()
				page.Router = lineedit.NewInput(c.opts.FallbackRouter)
				page.Error = "Cannot reach your last server, " + last + ". Press Enter to connect to " + c.opts.FallbackRouter + " instead."
			case c.st.Page == state.PageChat:
				c.Tell("Cannot reach your last server, " + last + ". A server is running at " + c.opts.FallbackRouter + "; to switch, use /connect " + c.opts.FallbackRouter)
			}
		}
	})
}

// EditLoginField edits the focused field of the connect page, or the answer to its question. A change of a field cancels
// any login in progress and discards the key that was found for the old name.
func (c *Controller) EditLoginField(change func(lineedit.Input) lineedit.Input) {
	page := &c.st.Connect
	if page.Known != "" {
		page.Answer = change(page.Answer)
		return
	}
	field := page.Input()
	before := field.String()
	if *field = change(*field); field.String() == before {
		return
	}
	if page.Busy || page.Waiting {
		c.cancelLogin()
		page.Busy = false
	}
	c.login.knownKey = nil
}
