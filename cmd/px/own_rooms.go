package main

import (
	"github.com/urfave/cli/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// This file lets commands name a user's rooms as a chat client does.

// parseRoom reads a typed room name for a command with some need; see roomlist.Named. Without a user, as with the cluster
// secret, "@bob" is bob's personal room.
func parseRoom(c *cli.Context, typed string, n need) (string, error) {
	room := roomlist.Named(typed, n.user(c))
	if err := comms.CheckRoomName(room); err != nil {
		return "", cmdline.Usagef("%s", err)
	}
	return room, nil
}

// roomLabel returns the name that parseRoom accepts for one of a user's rooms.
func roomLabel(room, user string) string {
	if state.IsConversation(room) {
		return "@" + comms.RoomTitle(room, user)
	}
	return "#" + room
}
