package chat

import (
	"crypto/tls"
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// handleLoginFailure shows the login error on the connect page. If the username was rejected, the drafts written under
// it stay loaded, so that they carry over to the next username. Keys that the user typed for the chat page are dropped,
// since on the connect page they would edit the username or quit.
func (c *Controller) handleLoginFailure(reason error) {
	c.cancelLogin() // The attempt's timers must not replace this error.
	page := &c.st.Connect
	c.staleInput = c.staleInput || c.st.Page == state.PageChat
	c.st.Page, page.Busy = state.PageConnect, false
	page.Error, page.Reason = c.st.Advice(reason.Error(), BrowserErrorText(reason)), access.Reason(reason)
	var refused *client.RefusedError
	if !errors.As(reason, &refused) {
		if url := access.GuessURL(page.Router.String()); url != "" && !c.opts.Remote {
			page.Error += "; if the server has a web client, enter " + url
		}
		page.GoTo(page.Field)
		if _, isUnreachable := errors.AsType[*client.UnreachableError](reason); isUnreachable {
			c.waitForServer()
			c.suggestFallbackRouter(page.Router.String())
		}
		return
	}
	c.search.reset() // another user may log in next
	page.Error, c.persist.rejectedProfile = c.errorText(refused), c.persist.name
	name, _, _ := page.Who() // already validated at login
	page.GoTo(state.FieldName)
	switch page.Taken = ""; refused.Code {
	case comms.CodeNameTaken:
		c.handleNameTaken(name, reason)
	case comms.CodeBadCode:
		page.Taken = name
	}
	if errors.Is(refused, client.ErrSignOnExpired) {
		c.retryExpiredLogin(name, refused.Retry)
	}
}

// reportRetriedError shows, once, why a login that keeps retrying has failed at a server that responds, as with an expired
// certificate. A remote user is not told, because only the gateway's operator can correct its connection.
func (c *Controller) reportRetriedError(number int, err error) {
	if c.login.number != number || c.opts.Remote || c.login.retriedError != nil {
		return
	}
	c.login.retriedError = err
	if c.st.Page == state.PageConnect {
		c.st.Connect.Error = err.Error()
		return
	}
	c.st.Offline = "cannot log in at " + c.st.Connect.Router.String()
	c.Tell("Cannot log in: " + err.Error())
	if _, lacksTLS := errors.AsType[tls.RecordHeaderError](err); lacksTLS && c.opts.RoutersAreDefault {
		c.Tell("px reuses the TLS settings of your last login, unless you start it with --router.")
	}
}

// waitForServer repeats a login that reached no server, until one responds or the user changes the form. It skips a
// login with a code, which works only once.
func (c *Controller) waitForServer() {
	page := &c.st.Connect
	name, code, err := page.Who()
	hasCode := code != "" || c.serverLink().Code != ""
	if hasCode || err != nil {
		return
	}
	c.logIn(strings.TrimSpace(page.Router.String()), name, true)
	page.Waiting = true
}

// cancelLogin cancels the login that is in progress or waits for a server, if there is one.
func (c *Controller) cancelLogin() {
	c.login.abandon()
	c.st.Connect.Waiting = false
}

// retryExpiredLogin logs in again after a delay, unless the user has changed the form, so that a renewal in any browser
// opens the chat. The page keeps showing the error meanwhile.
func (c *Controller) retryExpiredLogin(name string, delay time.Duration) {
	page := &c.st.Connect
	number, typed, router := c.login.number, page.Name.String(), page.Router.String()
	c.effects.After(delay, func() {
		if c.login.number == number && page.Name.String() == typed && page.Router.String() == router {
			c.logIn(strings.TrimSpace(router), name, true)
		}
	})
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
	case key != nil && (!atLogin || c.persist.profile != nil && c.persist.profile.BelongsTo(login.Cluster)):
		// The cluster rejected this device's key, so the device was revoked. That does not follow if a different
		// cluster has responded, where the name may belong to another user.
		page.Error = "this device was removed from the account " + name
		c.forgetAllPrivateRooms()
	case key == nil && atLogin && c.login.knownKey == nil: // a non-nil knownKey means that the user was already asked about using that key
		c.login.knownKey, page.Known = profile.KnownKey(name, login.Cluster)
		if page.Known != "" && c.opts.RunsCluster && slices.Equal(routers, c.opts.Routers) {
			// There is no need to ask: this process runs the cluster, so only its address has changed, as when px up is
			// restarted with another --listen address.
			c.ConfirmKnownCluster(true)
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

// ConfirmKnownCluster handles the user's answer to the connect page's question whether the cluster is one that they
// know under another address.
func (c *Controller) ConfirmKnownCluster(yes bool) {
	page := &c.st.Connect
	page.Known = ""
	if !yes {
		return
	}
	routers, err := client.ParseRouters(page.Router.String())
	if err == nil {
		err = profile.SaveKey(page.Taken, routers, c.login.knownKey)
	}
	if err != nil {
		page.Error = err.Error()
		return
	}
	c.LogIn()
}
