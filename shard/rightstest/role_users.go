package rightstest

import (
	"encoding/base64"
	"fmt"
	"slices"
	"testing"

	"positivity-exchange/comms"
)

// invited is the user whom every role tries to invite.
const invited = "zoe"

// users maps each role to its username. The users in registered have accounts.
var (
	users      = map[string]string{"owner": "ada", "member": "meg", "person": "pia", "guest": "gus", "banned": "eve", "operator": "operator", "appointed": "olga", "muted": "max", "delegated": "dan"}
	registered = []string{"ada", "pia", "eve", "olga", "max", "dan", invited}
)

// grantedRoles maps each test role to the value of comms.FactRole that an operator sets for it.
var grantedRoles = map[string]string{"owner": comms.RoleOwner, "member": comms.RoleMember, "banned": comms.RoleBanned, "muted": comms.RoleMuted}

// People is a set of connected users, one per role, and an operator who assigns the roles.
type People struct {
	t        *testing.T
	keys     comms.Keys
	byRole   map[string]*client
	operator *client // assigns the roles with the cluster secret; not one of the users under test
}

// Prepare connects the users to the shard at addr, has them post, and assigns their roles. The shard must own Rooms
// and the accounts room. keys are the cluster's keys.
func Prepare(t *testing.T, keys comms.Keys, addr string) *People {
	t.Helper()
	p := &People{t: t, keys: keys, byRole: map[string]*client{}}
	p.operator = p.connect(addr, "operator")
	for _, user := range registered {
		p.do(comms.ChangeName{User: user, Do: comms.ClaimName, Key: accountKey(user)})
	}
	p.do(comms.ChangeName{User: users["appointed"], Do: comms.AppointName})
	for _, role := range roles() {
		user := (&client{role: role}).targetUser(comms.RoleOwner)
		p.do(comms.ChangeName{User: user, Do: comms.ClaimName, Key: keyOf(user)})
	}
	for _, room := range Rooms() {
		if code := p.operator.do(comms.CreateRoom{Room: room}); code != "" && code != comms.CodeRoomExists {
			t.Fatalf("create #%s: %s", room, code)
		}
	}
	p.Connect(addr)
	victim := p.connect(addr, "guest")
	victim.do(comms.JoinRoom{Room: quiet})
	for _, by := range p.byRole {
		by.do(comms.JoinRoom{Room: quiet})
		by.ownSeqs = []uint64{by.post(), by.post()}
		by.othersSeqs = []uint64{victim.post(), victim.post(), victim.post()}
		p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + by.targetUser(""), Value: comms.RoleMember})
		p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + by.targetUser(comms.LiftBan), Value: comms.RoleBanned})
		p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + by.targetUser(comms.LiftMute), Value: comms.RoleMuted})
	}
	for _, room := range Rooms() {
		p.setRole(p.byRole["muted"], room, comms.RoleOwner)
		for _, by := range p.byRole {
			p.setRole(by, room, grantedRoles[by.role])
		}
		if code := p.byRole["appointed"].do(comms.SetFact{Room: room, Key: comms.FactRole + users["delegated"], Value: comms.RoleOwner}); code != "" {
			t.Fatalf("the appointed operator makes an owner of #%s: %s", room, code)
		}
	}
	// Add an owner who keeps the role, so that none of the owners under test is the last one, who could not give it up.
	p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + invited, Value: comms.RoleOwner})
	p.do(comms.SetFact{Room: quiet, Key: comms.FactGuests, Value: "no"})
	p.do(comms.SetFact{Room: closed, Key: comms.FactClosed, Value: "yes"})
	return p
}

// Connect connects all users to the shard at addr.
func (p *People) Connect(addr string) {
	p.t.Helper()
	p.operator = p.connect(addr, "operator")
	for _, role := range roles() {
		next := p.connect(addr, role)
		if former := p.byRole[role]; former != nil {
			next.ownSeqs, next.othersSeqs = former.ownSeqs, former.othersSeqs
		}
		p.byRole[role] = next
	}
}

// Check has every user try every action. It can be called only once, because it deletes messages and closes rooms.
func (p *People) Check() {
	p.t.Helper()
	for _, row := range rows() {
		for _, role := range roles() {
			by := p.byRole[role]
			command := p.commandOf(row.act, by)
			by.tryJoin(roomIfStored(command))
			p.compare(row, role, by.do(command))
		}
	}
}

// CheckWithinBatch is like Check, but queues the role change and the action back to back while the room's log is
// blocked. This verifies that permissions are checked when the action is stored rather than when it arrives. hold
// must block an append to the room in the shard's log, and return a function that unblocks it.
func (p *People) CheckWithinBatch(hold func(room string) (release func())) {
	p.t.Helper()
	for _, row := range rows() {
		for _, role := range roles() {
			by := p.byRole[role]
			command := p.commandOf(row.act, by)
			room := roomIfStored(command)
			if !slices.Contains(Rooms(), room) || room == closed || role == "operator" || role == "delegated" || row.afterDrop {
				by.tryJoin(room)
				p.compare(row, role, by.do(command))
				continue
			}
			opposite := comms.RoleOwner
			if accountKey(by.user) == "" {
				opposite = comms.RoleMember // Guests cannot be owners.
			}
			if opposite == grantedRoles[role] {
				opposite = ""
			}
			p.setRole(by, room, "") // Clear any ban or mute first, because granting a role does not lift one.
			p.setRole(by, room, opposite)
			by.tryJoin(room)
			release := hold(room)
			change := comms.SetFact{Room: room, Key: comms.FactRole + by.user, Value: grantedRoles[role]}
			p.operator.queue(change)
			by.queue(command)
			release()
			if code := p.operator.awaitResponse(change); code != "" {
				p.t.Fatalf("the role of %s: %s", role, code)
			}
			// Here the user joined before being banned, so the action is denied rather than rejected for not having
			// joined.
			if row.want[role] == comms.CodeNotJoined {
				row.want[role] = comms.CodeNotAllowed
			}
			p.compare(row, role, by.awaitResponse(command))
		}
	}
}

func (p *People) compare(row row, role, got string) {
	p.t.Helper()
	if want := row.want[role]; got != want {
		p.t.Errorf("%s: %s: got %q, want %q", row.act, role, got, want)
	}
}

// setRole sets a user's role in a room.
func (p *People) setRole(to *client, room, role string) {
	p.t.Helper()
	if to.role != "operator" {
		p.do(comms.SetFact{Room: room, Key: comms.FactRole + to.user, Value: role})
	}
}

// do runs a command as the operator, and fails the test if it is rejected.
func (p *People) do(command comms.Command) {
	p.t.Helper()
	if code := p.operator.do(command); code != "" {
		p.t.Fatalf("%+v: %s", command, code)
	}
}

// accountKey returns the public key of a user in registered, and "" for others.
func accountKey(user string) string {
	if !slices.Contains(registered, user) {
		return ""
	}
	return keyOf(user)
}

// keyOf returns a public key that no other user has.
func keyOf(user string) string {
	return base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%-32s", user))
}
