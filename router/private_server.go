package router

import (
	"regexp"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// rejectStranger rejects a command if the server is private and the client has not authenticated, and reports whether
// it did. Every command passes through it, so a new command is closed to strangers unless it is listed here. The
// directory decides who may authenticate: see accounts.Directory.Check.
func (c *conn) rejectStranger(command comms.Command, tag string) bool {
	if c.key != "" || c.hasSecret || c.isRelay {
		return false
	}
	switch command.(type) {
	case comms.Hello, comms.Ping, comms.Pong, comms.Quit:
		return false
	}
	err := c.router.recheck(c.ctx, "", func() error { return c.router.checkGuest(c.user) })
	if err == nil {
		return false
	}
	refusal := comms.AsError(err)
	c.reply(*refusal, tag)
	if join, is := command.(comms.JoinRoom); is && !c.helloDone { // Legacy clients display only messages.
		c.send(comms.UserMessage{Room: join.Room, User: comms.NoticeUser, Content: refusal.Message})
	}
	return true
}

// rejectExternal rejects a command if the client has an external account that may not send it, and reports whether it
// did. Like rejectStranger, it sees every command.
func (c *conn) rejectExternal(command comms.Command, tag string) bool {
	// The router's own answer is a hash of the room's name. Clients would retry a rejection forever, and accept only the
	// shard's as final.
	locate, isLocate := command.(comms.Locate)
	isGuess := isLocate && (c.proxy == nil || locate.At != "")
	if c.key == "" || isGuess {
		return false
	}
	err := c.router.recheck(c.ctx, c.key, func() error { return c.router.opts.Names.CheckRequest(c.user, command) })
	if err != nil {
		c.reply(*comms.AsError(err), tag)
	}
	return err != nil
}

// checkGuest returns an error if the server is private, or may be because its accounts are not loaded yet.
func (r *Router) checkGuest(name string) error {
	switch {
	case !r.opts.Names.Private():
		return nil
	case !r.opts.Names.Loaded():
		return errSecretOnly
	}
	return r.opts.Names.CheckLogin(name, "")
}

// errSecretOnly is not retryable, so that px status falls back to the cluster secret and reports the cause.
var errSecretOnly = &comms.Error{Code: comms.CodeNameTaken, Message: "accounts are not loaded, so this server admits no guests; px status may show why"}

// greetingRooms returns the rooms that the greeting lists.
func (r *Router) greetingRooms() []comms.Room {
	if r.opts.Names.Private() {
		return []comms.Room{}
	}
	return r.directory.Greeting()
}

// forMonitoring removes the names of a private server's rooms from a report, because the monitoring port has no
// authentication.
func forMonitoring(names *accounts.Directory, report comms.StatusReport) comms.StatusReport {
	if !names.Private() {
		return report
	}
	for i := range report.Pins {
		report.Pins[i].Room = ""
	}
	for i := range report.Faults {
		fault := &report.Faults[i]
		fault.What, fault.Remedy = hideRoomNames(fault.What), hideRoomNames(fault.Remedy)
	}
	return report
}

// roomInFault matches how storage errors name a room: "room NAME lacks", "room NAME:", "of room NAME" and "#NAME".
var roomInFault = regexp.MustCompile(`\b(of room |in room )[a-z0-9-]+|\b(room )[a-z0-9-]+( lacks|:)|(#)[a-z0-9-]+`)

// hideRoomNames redacts the names of rooms in the text of a fault.
func hideRoomNames(text string) string {
	return roomInFault.ReplaceAllStringFunc(text, func(found string) string {
		if found == "room log:" { // the storage, not a room
			return found
		}
		return roomInFault.ReplaceAllString(found, "${1}${2}${4}(hidden)${3}")
	})
}

// admitExternal makes an invited external user's first request to the invitation's room, so that its members see the
// user from the registration on. After a failure, the user's own first request has the same effect.
func (c *conn) admitExternal(user comms.Person) {
	room, _ := c.router.opts.Names.Admission(user.User, time.Now())
	if room == "" {
		return
	}
	if _, err := c.readAs(user, comms.History{Room: room, From: 1, Limit: 1}); err != nil {
		c.router.logger.Debug("cannot admit an external user", "user", user.User, "err", err)
	}
}
