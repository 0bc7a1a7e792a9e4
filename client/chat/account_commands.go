package chat

import (
	"context"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// reportAccountStatus tells the user after a login whether the name is registered to them, if that is new
// information. A guest is offered registration once.
func (c *Controller) reportAccountStatus(request LoginRequest, result LoginResult) {
	name, isGuest := request.Name, !result.Session.Own()
	news := ""
	switch {
	case request.Code != "" && result.Claimed:
		news, c.login.showWelcome = "logged in as "+name+" on this device", result.firstDevice
	case result.Claimed:
		news, c.login.showWelcome = name+" is now registered to you.", !request.Claim
		// The router may not have read the new account yet. On a public server, what has just worked will work again.
		if server := result.Session.Server(); server.CanUnregister || !server.Private {
			news += " If you mistyped the name, " + c.st.Advice("use /unregister", "choose “Undo registration” in Settings") + "."
		}
	case name == "":
		news, c.login.showWelcome = c.guestNotice(), true
	case request.Claim && result.ClaimErr != nil:
		c.Fail("%s", c.errorText(result.ClaimErr))
	case request.Claim && isGuest:
		c.Fail("cannot register %s: registration is unavailable. %s again later", name, c.st.Advice("Try /register", "Try"))
	case result.unavailable && !request.isRetry:
		c.login.awaitsShard = true
		return
	case isGuest && result.ClaimErr == nil && result.Session.HasNames() && !c.st.Asked:
		news = "To make " + name + " your account, " + c.st.Advice("use /register", "register "+state.InAccountPanel) +
			". Bots and scripts on other devices will then need a device key to use this name."
	case isGuest && result.ClaimErr != nil:
		c.login.accountNotice, c.login.showWelcome = name+" is not registered to you: "+c.errorText(result.ClaimErr), c.persist.profile == nil // without a local profile, welcome the user as on a first login
		c.printAccountNotice()
		return // do not record the offer to register, so that it is repeated at the next login
	default:
		return
	}
	c.login.accountNotice = news
	c.st.Asked = c.st.Asked || name != ""
	c.printAccountNotice()
}

// retryRegistration repeats, once, a first login that could not register the name. It waits until a shard serves the
// active room, and until the new login would interrupt no message or change of rooms.
func (c *Controller) retryRegistration() {
	if !c.login.awaitsShard || c.session == nil {
		return
	}
	isBusy := c.st.HasPending() || len(c.st.Pending.Destinations()) > 0
	if c.st.Current().Joined && !isBusy {
		c.endSession()
		c.startLogin(c.st.Connect.Router.String(), LoginRequest{Name: c.st.User, Persist: true, isRetry: true})
	}
}

// printAccountNotice prints the pending account notice once the active room is joined; any earlier, it would appear
// above the room's history. For a new user it waits for the room list too, and adds the welcome text.
func (c *Controller) printAccountNotice() {
	if c.login.accountNotice == "" || !c.st.Current().Joined || c.login.showWelcome && !c.login.roomsListed {
		return
	}
	lines := []string{c.login.accountNotice}
	if server := c.serverLink().Server; server != "" && c.session != nil && c.session.Own() {
		lines = append(lines, access.CommandVariables(server, c.opts.Trust, c.st.User))
	}
	switch {
	case c.login.showWelcome && c.opts.Demo != nil:
		lines = c.opts.Demo.welcomeLines()
	case c.login.showWelcome && c.opts.Welcome != nil && c.session != nil && c.session.Own():
		lines = c.opts.Welcome
	case c.login.showWelcome:
		lines = append(lines, c.welcomeLines()...)
	}
	for _, line := range lines {
		c.Tell(line)
	}
	c.login.accountNotice, c.login.showWelcome = "", false
}

// noConnection is the notice for a command that needs a session when there is none.
const noConnection = "not connected; try again after reconnecting"

// Claim registers the user's name as an account, which requires logging in again.
func (c *commands) Claim() {
	switch {
	case c.session == nil:
		c.Fail(noConnection)
	case c.session.Own():
		c.Say("%s is already registered to you", c.st.User)
	case c.st.Connect.Name.Empty():
		c.Fail("you have no username to register; %s to choose a username", c.st.Advice("use /connect", "sign out"))
	default:
		c.endSession()
		c.startLogin(c.st.Connect.Router.String(), LoginRequest{Name: c.st.User, Claim: true, Persist: true})
	}
}

// Unclaim unregisters the user's name and prompts for another. Drafts carry over to the new name.
func (c *commands) Unclaim() {
	s, name := c.session, c.st.User
	switch {
	case s == nil:
		c.Fail(noConnection)
		return
	case !s.Own():
		c.Fail("%s is not registered to you; %s to change your username", name, c.st.Advice("use /connect", "sign out"))
		return
	case c.st.HasPending():
		c.Fail("cannot unregister %s while a message is being sent; try again shortly", name)
		return
	}
	routers, _ := client.ParseRouters(c.st.Connect.Router.String()) // already parsed at login
	keys := c.attention.inputCount
	c.effects.Request(func(ctx context.Context) func() {
		var err error
		if c.opts.Remote {
			err = s.Unclaim(ctx)
		} else {
			err = profile.Unclaim(ctx, s, routers)
		}
		return c.orShowError(err, func() {
			if c.session != s {
				return // the session has ended in the meantime
			}
			c.persist.remote = nil // the name's saved state is being deleted
			c.Connect("")
			// If the user has typed since the command, discard further keys. The rest of the message would end up in
			// the username field.
			c.staleInput = c.attention.inputCount != keys
			c.persist.rejectedProfile = c.persist.name
			c.persist.closeProfile()
			c.st.Connect.Name = lineedit.Input{}
			c.st.Notice = name + " is unregistered. Choose a username."
		})
	})
}

// ForgetMe asks the operators to delete the user's account and messages. "cancel" withdraws the request.
func (c *commands) ForgetMe(args string) bool {
	if !c.requireAccount() {
		return false
	}
	s, do := c.session, comms.LeaveName
	done := "Deletion requested. An operator can now permanently delete your account and all your messages. Until then, " +
		c.st.Advice("/delete-account cancel withdraws the request.", "you can withdraw the request in Settings.")
	switch args {
	case "":
	case "cancel", "off", "no":
		do, done = comms.StayName, "Deletion request withdrawn."
	default:
		return c.refuse("usage: /delete-account to request deletion, or /delete-account cancel")
	}
	c.printResult(func(ctx context.Context) (string, error) {
		return done, s.ChangeName(ctx, comms.ChangeName{User: s.User(), Do: do})
	})
	return true
}

// requireAccount reports whether the user is logged in to an account. If not, it shows the reason.
func (c *core) requireAccount() bool {
	switch s := c.session; {
	case s == nil:
		c.Fail(noConnection)
		return false
	case !s.Own():
		c.Fail("this command requires an account; %s", c.registerAdvice())
		return false
	}
	return true
}
