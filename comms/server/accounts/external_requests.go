package accounts

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// ErrExternal rejects a request that external accounts may not make.
var ErrExternal = &comms.Error{
	Code:    comms.CodeNotAllowed,
	Message: "external accounts cannot do that: they can use only the private rooms and conversations to which they were added",
}

// ErrNotStarted rejects an external user's attempt to start a direct conversation.
var ErrNotStarted = &comms.Error{
	Code:    comms.CodeNoRoom,
	Message: "external accounts can answer direct messages, but cannot start a conversation",
}

// CheckRequest returns a *comms.Error if the user has an external account that may not make a request. Routers and
// shards call it before they handle any request.
func (d *Directory) CheckRequest(user string, command comms.Command) error {
	if !d.IsExternal(user) {
		return nil
	}
	return checkExternalRequest(user, command)
}

// checkExternalRequest is the table of the requests that an external account may make. Add a row only for a request
// whose response reveals nothing beyond the user's own account and rooms. A room's shard still checks the membership.
func checkExternalRequest(user string, command comms.Command) error {
	switch c := command.(type) {
	case comms.Hello, comms.Renew, comms.Ping, comms.Pong, comms.Quit:
		return nil
	case comms.SendMessage, comms.SetTopic, comms.LeaveRoom: // These require an earlier join.
		return nil
	case comms.Locate:
		return roles.CheckExternalRoom(c.Room)
	case comms.JoinRoom:
		return roles.CheckExternalRoom(c.Room)
	case comms.History:
		return roles.CheckExternalRoom(c.Room)
	case comms.SearchRoom:
		return roles.CheckExternalRoom(c.Room)
	case comms.ListThreads:
		return roles.CheckExternalRoom(c.Room)
	case comms.ListUnread:
		return roles.CheckExternalRoom(c.Room)
	case comms.ListFacts:
		return roles.CheckExternalRoom(c.Room)
	case comms.SetFact:
		return roles.CheckExternalRoom(c.Room)
	case comms.PutFile:
		return roles.CheckExternalRoom(c.Room)
	case comms.GetFile:
		return roles.CheckExternalRoom(c.Room)
	case comms.Whois, comms.GetPicture: // These take an exact username.
		return nil
	case comms.ListPeople:
		isForNotes := slices.Equal(c.Users, []string{user})
		return allowIf(len(c.Users) > 0 && (!c.Group || isForNotes))
	case comms.ListDevices:
		return allowIf(!c.Bots && !c.Remaining && !c.Access && !c.Webhooks && !c.Unsent)
	case comms.ChangeName:
		return allowIf(actionTable()[c.Do].allows(external))
	case comms.CreateRoom:
		if c.Members == user && comms.IsPrivate(c.Room) { // The user's notes are a group of one.
			return nil
		}
		rejection := *ErrExternal // Clients match this response by its room.
		rejection.Room = c.Room
		return &rejection
	}
	return ErrExternal
}

func allowIf(isAllowed bool) error {
	if isAllowed {
		return nil
	}
	return ErrExternal
}
