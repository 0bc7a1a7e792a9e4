package state

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// StatusOf reads a user's comms.FactStatus entry, which supplements the user's role, from a room's settings. suspended
// lists the roles (owner, member or muted) that are inactive while another role, such as a ban, applies. delegated
// reports whether an operator delegated ownership of the room to the user.
func StatusOf(facts []comms.Fact, user string) (suspended []string, delegated bool) {
	i := slices.IndexFunc(facts, func(f comms.Fact) bool { return f.Key == comms.FactStatus+user })
	if i < 0 {
		return nil, false
	}
	storedWith, words, _ := strings.Cut(facts[i].Value, " ")
	if !slices.Contains(facts, comms.Fact{Key: comms.FactRole + user, Value: storedWith}) {
		// The status entry is stale: it was stored with a different role. An older shard has since changed the role
		// without updating the entry.
		return nil, false
	}
	for word := range strings.FieldsSeq(words) {
		switch word, _, _ = strings.Cut(word, ":"); word {
		case comms.RoleOwner, comms.RoleMember, comms.RoleMuted:
			suspended = append(suspended, word)
		case "delegated":
			delegated = true
		}
	}
	return suspended, delegated
}

// HasSanction reports whether a user is comms.RoleBanned or comms.RoleMuted. A banned user may be muted, too.
func HasSanction(facts []comms.Fact, user, sanction string) bool {
	suspended, _ := StatusOf(facts, user)
	return slices.Contains(facts, comms.Fact{Key: comms.FactRole + user, Value: sanction}) || slices.Contains(suspended, sanction)
}

// SetWithFallback changes a room setting by calling set. Older servers reject comms.LiftBan and comms.LiftMute. With
// such a server, SetWithFallback removes the user's role instead, but only if the room's current settings, which list
// returns, show that this would lift the ban or mute and change nothing else.
func SetWithFallback(fact comms.Fact, set func(comms.Fact) error, list func() ([]comms.Fact, error)) error {
	err := set(fact)
	user, isRole := roles.UserOf(fact.Key)
	sanction, lifts := map[string]string{comms.LiftBan: comms.RoleBanned, comms.LiftMute: comms.RoleMuted}[fact.Value]
	if !isRole || !lifts || !isBadField(err) {
		return err
	}
	facts, err := list()
	if err != nil || !HasSanction(facts, user, sanction) {
		return err
	}
	if suspended, _ := StatusOf(facts, user); len(suspended) > 0 {
		return fmt.Errorf("cannot %s %s: the server runs an older px, which would also remove the user's role or mute; upgrade the server, or clear the user's ban, mute and role together with px room ROOM none %[2]s", fact.Value, user)
	}
	return set(comms.Fact{Key: fact.Key})
}

// isBadField reports whether a server has rejected a command with comms.CodeBadField.
func isBadField(err error) bool {
	refused, ok := errors.AsType[*client.RefusedError](err)
	return ok && refused.Code == comms.CodeBadField || comms.AsError(err).Code == comms.CodeBadField
}
