package tui

import (
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// endSession ends the session before another login. Unsent messages are kept for the next session.
func (a *app) endSession() {
	a.closeSession()
	a.session, a.events = nil, nil
	a.st = a.st.LoggedOut()
}

// loginFailed shows the login error on the connect page. If the name was rejected, its drafts stay loaded, so that
// they carry over to another name. Keys meant for the chat page are dropped, since they would edit the name or quit.
func (a *app) loginFailed(reason error) {
	page := &a.st.Connect
	a.dropKeys = a.dropKeys || a.st.Page == state.PageChat
	a.st.Page, page.Busy, page.Error = state.PageConnect, false, reason.Error()
	var refused *client.RefusedError
	if !errors.As(reason, &refused) {
		page.GoTo(page.Field)
		a.probeFallback(page.Router.String())
		return
	}
	a.dropSearch() // another user may log in next
	page.Error, a.persist.refused = refused.Message, a.persist.name
	name, _, _ := page.Who() // already validated at login
	page.GoTo(state.FieldName)
	switch page.Taken = ""; refused.Code {
	case comms.CodeNameTaken:
		a.nameTaken(name, reason)
	case comms.CodeBadCode:
		page.Taken = name
	}
}

// nameTaken handles a login that was rejected because the name is registered. If this device has a key for the
// account, the device has been revoked. If it has a key for the same cluster at another address, the connect page
// asks whether to use it.
func (a *app) nameTaken(name string, reason error) {
	page := &a.st.Connect
	page.Taken = name
	if a.opts.Terminal != nil {
		a.leaveProfile() //nolint:errcheck // it shows its own errors; the account's owner may have revoked this user's key
		a.persist.refused = ""
		return
	}
	routers, _ := client.ParseRouters(page.Router.String()) // already parsed at login
	key, _ := profile.Key(name, routers)
	login := &client.LoginError{}
	switch atLogin := errors.As(reason, &login); {
	case key != nil && (!atLogin || a.persist.profile != nil && a.persist.profile.BelongsTo(login.Cluster)): // in another cluster, the name belongs to a different user
		page.Error = "this computer was taken off the name " + name
		a.forgetPrivate()
	case key == nil && atLogin && a.login.knownKey == nil: // otherwise the user has already answered
		a.login.knownKey, page.Known = profile.KnownKey(name, login.Cluster)
		if page.Known != "" && a.opts.RunsCluster && slices.Equal(routers, a.opts.Routers) {
			a.confirmKnownCluster(true) // the cluster runs in this process, as with px up on another --listen address
		}
	}
}

// forgetPrivate forgets all private rooms and their drafts, because a revoked device may be in someone else's hands.
func (a *app) forgetPrivate() {
	for _, r := range a.st.Rooms {
		if comms.IsPrivate(r.Name) {
			a.st = a.st.Evict(r.Name)
		}
	}
	a.persist.savedAt = time.Time{} // save immediately
}

// openProfileOf opens a user's profile for a place. If the previous name was rejected there, its drafts and unsent
// messages move to the new profile, and are no longer sent under the old name.
func (a *app) openProfileOf(place, name string) {
	before, refusedHere := a.st.Save(), false
	before.User, refusedHere = strings.CutSuffix(a.persist.refused, "@"+place)
	if refusedHere {
		a.st = a.st.FailInherited("you took it along as " + name)
	}
	a.openProfile(place, name)
	if refusedHere {
		saved := a.persist.lastSaved.Inherit(before)
		a.st.RoomList = a.st.Empty()
		a.st = a.st.Restore(saved)
		a.st.Active = saved.Active
	}
}
