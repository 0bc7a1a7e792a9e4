package chat

import (
	"context"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
)

// reportAccountStatus tells the user after a login whether the name is registered to them, if that is new
// information. A guest is offered registration once.
func (c *Controller) reportAccountStatus(request LoginRequest, result LoginResult) {
	name, isGuest := request.Name, !result.Session.Own()
	news := ""
	switch {
	case request.Code != "" && result.Claimed:
		news = "you are " + name + " on this computer, too"
	case result.Claimed:
		news, c.login.showWelcome = name+" is your name from now on: nobody else can use it. If you have mistyped it, /unclaim gives it back.", !request.Claim
	case name == "":
		news, c.login.showWelcome = guestNotice(c.st.User), true
	case request.Claim && result.ClaimErr != nil:
		c.Say("%v", result.ClaimErr)
	case request.Claim && isGuest:
		c.Say("%s is not yours yet: the cluster gives no name just now. Try /claim again later", name)
	case isGuest && result.ClaimErr == nil && result.Session.HasNames() && !c.st.Asked:
		news = "Shall " + name + " be your name alone? /claim makes it so. Bots and scripts on other computers that use the name are refused then."
	case isGuest && result.ClaimErr != nil:
		c.login.accountNotice, c.login.showWelcome = name+" is not your own name: "+result.ClaimErr.Error(), c.persist.profile == nil // without a local profile, welcome the user as on a first login
		c.printAccountNotice()
		return // do not record the offer to register, so that it is repeated at the next login
	default:
		return
	}
	c.login.accountNotice = news
	c.st.Asked = c.st.Asked || name != ""
	c.printAccountNotice()
}

// printAccountNotice prints the pending account notice once the active room is joined; any earlier, it would appear
// above the room's history. For a new user it waits for the room list too, and adds the welcome text.
func (c *Controller) printAccountNotice() {
	if c.login.accountNotice == "" || !c.st.Current().Joined || c.login.showWelcome && !c.login.roomsListed {
		return
	}
	lines := []string{c.login.accountNotice}
	switch {
	case c.login.showWelcome && c.opts.Demo != nil:
		lines = c.opts.Demo.welcomeLines()
	case c.login.showWelcome:
		lines = append(lines, c.welcomeLines()...)
	}
	for _, line := range lines {
		c.Tell(line)
	}
	c.login.accountNotice, c.login.showWelcome = "", false
}

// noConnection is the notice for a command that needs a session when there is none.
const noConnection = "there is no connection now; try again once there is one"

// Claim registers the user's name as an account, which requires logging in again.
func (c *commands) Claim() {
	switch {
	case c.session == nil:
		c.Say(noConnection)
	case c.session.Own():
		c.Say("%s is your own name already", c.st.User)
	case !c.session.HasNames():
		c.Say("this cluster gives no names yet: an operator can turn that on with px people on")
	case c.st.Connect.Name.Empty():
		c.Say("you are a guest: /connect asks for a name")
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
		c.Say(noConnection)
		return
	case !s.Own():
		c.Say("%s is not your own name; /connect asks for another", name)
		return
	case c.st.HasPending():
		c.Say("%s stays yours: a message is on its way under it", name)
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
			c.st.Notice = name + " is free again. Which name will you use?"
		})
	})
}

// ForgetMe asks the operators to delete the user's account and messages. "no" withdraws the request.
func (c *commands) ForgetMe(args string) bool {
	if !c.requireAccount() {
		return false
	}
	s, do, done := c.session, comms.LeaveName, "The operators see that you ask to be deleted, with all that you have said, for ever. Until somebody has done it, /forget-me no takes that back."
	switch args {
	case "":
	case "no":
		do, done = comms.StayName, "You stay."
	default:
		return c.refuse("/forget-me asks the operators to delete you; /forget-me no takes that back")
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
		c.Say(noConnection)
		return false
	case !s.Own():
		c.Say("%s is not your own name yet; /claim makes it so", c.st.User)
		return false
	}
	return true
}
