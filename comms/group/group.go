// Package group holds the rules for group messages. A group is a private room with the title "group" and without an
// owner. All its members get their role when the room is created, and nobody can add another reader.
package group

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// Limits on the number of members with which a group is created.
const (
	MinMembers = 3
	MaxMembers = 9
)

const title = "group"

// NewRoom generates a random name for a group's room. A name must never follow from the members alone, because a
// stranger could then create and own the room.
func NewRoom() string { return comms.NewPrivateRoom(title) }

// RoomFor returns the name under which all of these sorted members try to create their group, so that they get one room
// even if they start it at the same time. Routers tell it only to the members.
func RoomFor(keys comms.Keys, members []string) string { return keys.PrivateRoom(title, members) }

// HasName reports whether room is named like a group. So is an ordinary private room that its owner called "group":
// only Members can tell the two apart.
func HasName(room string) bool { return strings.HasPrefix(room, title+"~") }

// Members returns the sorted members of a group, given the room's settings by key. It returns nil if the room is not
// a group.
func Members(room string, settings roles.Settings) []string {
	if !HasName(room) || settings.Users(comms.RoleOwner) != nil {
		return nil
	}
	return settings.Users(comms.RoleMember)
}

// IsDirect reports whether a room is a direct conversation or a group, where every message addresses all readers and
// there are no threads. It needs the room's settings only if HasName is true.
func IsDirect(room string, settings roles.Settings) bool {
	return comms.RoomPeople(room) != nil || Members(room, settings) != nil
}

// Normalize returns the sorted members of the group that creator starts with others, who may include the creator and
// duplicates. A creator who names only herself gets a group of one, for her notes. The error is a *comms.Error.
func Normalize(creator string, others []string) ([]string, error) {
	members := append(slices.Clone(others), creator)
	slices.Sort(members)
	members = slices.Compact(members)
	isNotes := len(members) == 1 && len(others) > 0
	if !isNotes && (len(members) < MinMembers || len(members) > MaxMembers) {
		why := fmt.Sprintf("a group has %d to %d members, including you", MinMembers, MaxMembers)
		if len(members) > MaxMembers {
			why += "; create a private room for more"
		}
		return nil, &comms.Error{Code: comms.CodeBadField, Message: why}
	}
	for _, user := range members {
		if err := comms.CheckOwnName(user); err != nil {
			return nil, err
		}
	}
	return members, nil
}
