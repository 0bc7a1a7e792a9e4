package chat

import (
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// endSession ends the session before another login. Unsent messages are kept for the next session.
func (c *Controller) endSession() {
	c.persist.closeSession()
	c.session, c.sessionEvents = nil, nil
	*c.st = c.st.LoggedOut()
}

// handleLoginFailure shows the login error on the connect page. If the name was rejected, its drafts stay loaded, so that
// they carry over to another name. Keys meant for the chat page are dropped, since they would edit the name or quit.
func (c *Controller) handleLoginFailure(reason error) {
	page := &c.st.Connect
	c.staleInput = c.staleInput || c.st.Page == state.PageChat
	c.st.Page, page.Busy, page.Error = state.PageConnect, false, reason.Error()
	var refused *client.RefusedError
	if !errors.As(reason, &refused) {
		page.GoTo(page.Field)
		c.suggestFallbackRouter(page.Router.String())
		return
	}
	c.search.reset() // another user may log in next
	page.Error, c.persist.rejectedProfile = refused.Message, c.persist.name
	name, _, _ := page.Who() // already validated at login
	page.GoTo(state.FieldName)
	switch page.Taken = ""; refused.Code {
	case comms.CodeNameTaken:
		c.handleNameTaken(name, reason)
	case comms.CodeBadCode:
		page.Taken = name
	}
}

// handleNameTaken handles a login that was rejected because the name is registered. If this device has a key for the
// account, the device has been revoked. If it has a key for the same cluster at another address, the connect page
// asks whether to use it.
func (c *Controller) handleNameTaken(name string, reason error) {
	page := &c.st.Connect
	page.Taken = name
	if c.opts.Remote {
		c.persist.leaveProfile() //nolint:errcheck // leaveProfile displays errors itself; the account's owner may have revoked this user's key
		c.persist.rejectedProfile = ""
		return
	}
	routers, _ := client.ParseRouters(page.Router.String()) // already parsed at login
	key, _ := profile.Key(name, routers)
	login := &client.LoginError{}
	switch atLogin := errors.As(reason, &login); {
	case key != nil && (!atLogin || c.persist.profile != nil && c.persist.profile.BelongsTo(login.Cluster)): // in another cluster, the name belongs to a different user
		page.Error = "this computer was taken off the name " + name
		c.forgetAllPrivateRooms()
	case key == nil && atLogin && c.login.knownKey == nil: // a non-nil knownKey means that the user was already asked about using that key
		c.login.knownKey, page.Known = profile.KnownKey(name, login.Cluster)
		if page.Known != "" && c.opts.RunsCluster && slices.Equal(routers, c.opts.Routers) {
			c.ConfirmKnownCluster(true) // the cluster runs in this process, as with px up on another --listen address
		}
	}
}

// forgetAllPrivateRooms forgets all private rooms and their drafts, because a revoked device may be in someone else's hands.
func (c *Controller) forgetAllPrivateRooms() {
	for _, r := range c.st.Rooms {
		if comms.IsPrivate(r.Name) {
			*c.st = c.st.Evict(r.Name)
		}
	}
	c.persist.savedAt = time.Time{} // save immediately
}

// openProfileOf opens a user's profile for a place (the profile's identifier for a cluster). If that cluster rejected
// the previous username, the drafts and unsent messages move to the new profile, and are no longer sent under the old
// name.
func (d *persistence) openProfileOf(place, name string) {
	before, refusedHere := d.st.Save(), false
	before.User, refusedHere = strings.CutSuffix(d.rejectedProfile, "@"+place)
	if refusedHere {
		*d.st = d.st.FailInherited("you took it along as " + name)
	}
	d.openProfile(place, name)
	if refusedHere {
		saved := d.lastSaved.Inherit(before)
		d.st.RoomList = d.st.Empty()
		*d.st = d.st.Restore(saved)
		d.st.Active = saved.Active
	}
}

// Connect shows the connect page, where the user chooses another name or server. Drafts and unsent messages stay with
// the name and cluster for which they were written.
func (c *Controller) Connect(server string) bool {
	switch {
	case server != "" && c.opts.RunsCluster:
		return c.refuse("this client is at its own server; px client, in another terminal, goes to others")
	case server != "" && c.opts.Remote:
		return c.refuse("there is one server here; px client, on your own computer, goes to others")
	}
	c.login.abandon()
	if c.session != nil {
		c.endSession()
	}
	if c.persist.saver == nil { // a guest's rooms belong to no profile
		c.st.RoomList = c.st.Empty()
	}
	page := &c.st.Connect
	if c.st.Page, page.Busy, page.Error, page.Taken = state.PageConnect, false, "", ""; server != "" {
		page.Router = lineedit.NewInput(server)
	}
	page.GoTo(state.FieldName)
	return true
}
