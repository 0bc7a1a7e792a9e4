package relay

import (
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// CheckPrivateName returns a rejection if a private room is named after its members and the user is not one of them.
// The router must check this before joining, because the shard trusts the router and would create the room.
func CheckPrivateName(room string, who comms.Person) error {
	people := comms.RoomPeople(room)
	if people == nil || who.Key != "" && slices.Contains(people, who.User) {
		return nil
	}
	return &client.RefusedError{Code: comms.CodeNoRoom, Message: comms.NoRoom(room).Error()}
}

// redactRoom returns a room name and an error text for logging, without the name of a private room.
func redactRoom(room string, err error) (name, why string) {
	if !comms.IsPrivate(room) {
		return room, err.Error()
	}
	return "private", strings.ReplaceAll(err.Error(), room, "private")
}
