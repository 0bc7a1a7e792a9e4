// Package roles reads the users' roles from a room's settings.
package roles

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// UserOf returns the user whose role a key holds. For any other key, isRole is false.
func UserOf(key string) (user string, isRole bool) { return strings.CutPrefix(key, comms.FactRole) }

// IsKey reports whether a key holds a user's role.
func IsKey(key string) bool { return strings.HasPrefix(key, comms.FactRole) }

// Settings holds the values of a room's settings by key.
type Settings map[string]string

// In returns the Settings for a list of facts.
func In(facts []comms.Fact) Settings {
	s := make(Settings, len(facts))
	for _, fact := range facts {
		s[fact.Key] = fact.Value
	}
	return s
}

// Has reports whether a user has one of the roles.
func (s Settings) Has(user string, roles ...string) bool {
	return slices.Contains(roles, s[comms.FactRole+user])
}

// Users returns the sorted users who have one of the roles.
func (s Settings) Users(roles ...string) (users []string) {
	for key, value := range s {
		if user, isRole := UserOf(key); isRole && slices.Contains(roles, value) {
			users = append(users, user)
		}
	}
	slices.Sort(users)
	return users
}

// CheckExternalRoom rejects a public room for an external account, with the same *comms.Error whether or not it exists.
func CheckExternalRoom(room string) error {
	if comms.IsPrivate(room) {
		return nil
	}
	const why = "external accounts have no access to public rooms"
	return &comms.Error{Code: comms.CodeNoRoom, Reason: comms.ReasonExternal, Room: room, Message: why}
}
