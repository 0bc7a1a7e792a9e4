package client

import "positivity-exchange/comms"

// request is a command that waits for its answer on one connection.
type request struct {
	command  comms.Command     // the command that the server has to answer
	person   comms.Person      // for whom a Relay gives the command; zero: for itself, as all other sessions do
	room     string            // room that the command is about; empty: it is about none
	tag      string            // tag of the command, which the answer repeats; empty: it has none
	addedTag string            // tag, if the command has no field for it: only a Relay needs one, since several of its people may ask the same at once
	answer   comms.Event       // an event of the answer's type; a refusal may come instead
	done     func(comms.Event) // called with the answer, or with nil if the connection ends first
}

// mayBeAnsweredBy reports whether e, which is about a room and has a tag, may be the answer to the
// request, or a refusal of it.
func (r *request) mayBeAnsweredBy(e comms.Event, room, tag string) bool {
	switch refused := e.(type) {
	case comms.Error:
		if refused.Code == comms.CodeUnknownType { // of an earlier version, which repeats neither room nor tag
			return !isOfFirstRelease(r.command)
		}
	case comms.Redirect:
	default:
		if e.EventType() != r.answer.EventType() {
			return false
		}
	}
	if tag != "" {
		return tag == r.tag
	}
	return room == r.room
}

// isOfFirstRelease reports whether all servers know a command.
func isOfFirstRelease(c comms.Command) bool {
	switch c.(type) {
	case comms.Locate, comms.ListRooms, comms.JoinRoom, comms.LeaveRoom, comms.History, comms.CreateRoom, comms.Status:
		return true
	}
	return false
}

// subject returns the room that an answer or a refusal is about, and the tag that it repeats. Either
// may be empty.
func subject(e comms.Event) (room, tag string) {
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
	case comms.Done:
		return e.Room, e.Tag
	case comms.RoomFacts:
		return e.Room, e.Tag
	case comms.RoomList:
		return "", e.Tag
	case comms.DeviceList:
		return "", e.Tag
	case comms.ActList:
		return "", e.Tag
	case comms.InvitationList:
		return "", e.Tag
	case comms.SaidPage:
		return "", e.Tag
	case comms.Error:
		return e.Room, e.Tag
	}
	return "", ""
}
