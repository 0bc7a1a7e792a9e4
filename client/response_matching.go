package client

import "positivity-exchange/comms"

// request is a command awaiting its response on one connection.
type request struct {
	command comms.Command
	person  comms.Person // the user for whom a Relay sends the command; zero for the session itself
	room    string       // room that the command refers to, if any
	tag     string       // tag that the response echoes, if any
	// addedTag is the tag sent alongside a command that has no tag field of its own. Only a Relay sets it, to tell
	// apart the responses to identical commands from different users.
	addedTag string
	response comms.Event       // a value of the expected response type
	done     func(comms.Event) // called with the response or error, or with nil if the connection closes first
}

// matches reports whether e, with the given room and tag, could be the response to the request, including an error or
// redirect.
func (r *request) matches(e comms.Event, room, tag string) bool {
	switch refused := e.(type) {
	case comms.Error:
		// A server that does not know the command may send this error without a room or tag.
		if refused.Code == comms.CodeUnknownType && tag == "" {
			return !isInFirstRelease(r.command)
		}
	case comms.Redirect:
	default:
		if e.EventType() != r.response.EventType() {
			return false
		}
	}
	if tag != "" {
		return tag == r.tag
	}
	return room == r.room
}

// isInFirstRelease reports whether every server version supports the command.
func isInFirstRelease(c comms.Command) bool {
	switch c.(type) {
	case comms.Locate, comms.ListRooms, comms.JoinRoom, comms.LeaveRoom, comms.History, comms.CreateRoom, comms.Status:
		return true
	}
	return false
}

// roomAndTag returns the room and tag of a response or error. Either may be empty. Every response type with a room or
// a tag needs a case here.
func roomAndTag(e comms.Event) (room, tag string) {
	switch e := e.(type) {
	case comms.UserJoinedRoom:
		return e.Room, ""
	case comms.RoomLeft:
		return e.Room, ""
	case comms.RoomCreated:
		return e.Room, ""
	case comms.Located:
		return e.Room, ""
	case comms.Redirect:
		return e.Room, ""
	case comms.HistoryPage:
		return e.Room, e.Tag
	case comms.SearchPage:
		return e.Room, e.Tag
	case comms.ThreadList:
		return e.Room, e.Tag
	case comms.UnreadList:
		return e.Room, e.Tag
	case comms.Done:
		return e.Room, e.Tag
	case comms.RoomFacts:
		return e.Room, e.Tag
	case comms.UserStatus:
		return e.Room, e.Tag
	case comms.RoomList:
		return "", e.Tag
	case comms.DeviceList:
		return "", e.Tag
	case comms.SpaceReport:
		return "", e.Tag
	case comms.ActList:
		return "", e.Tag
	case comms.InvitationList:
		return "", e.Tag
	case comms.Picture:
		return "", e.Tag
	case comms.PeopleList:
		return "", e.Tag
	case comms.SaidPage:
		return "", e.Tag
	case comms.Error:
		return e.Room, e.Tag
	}
	return "", ""
}
