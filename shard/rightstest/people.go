package rightstest

import (
	"encoding/base64"
	"fmt"
	"slices"
	"testing"

	"positivity-exchange/comms"
)

// invited is somebody whom everybody tries to invite.
const invited = "zoe"

// users has the people by role. Those in owners have names of their own.
var (
	users  = map[string]string{"owner": "ada", "member": "meg", "person": "pia", "guest": "gus", "banned": "eve", "operator": "operator", "appointed": "olga", "muted": "max", "delegated": "dan"}
	owners = []string{"ada", "pia", "eve", "olga", "max", "dan", invited}
)

// given is what an operator gives the people for their roles: values of comms.FactRole.
var given = map[string]string{"owner": comms.RoleOwner, "member": comms.RoleMember, "banned": comms.RoleBanned, "muted": comms.RoleMuted}

// People are persons of all roles, and an operator that gives the roles.
type People struct {
	t        *testing.T
	keys     comms.Keys
	byRole   map[string]*person
	operator *person // not the one of the role
}

// Prepare has people come to the shard at addr, which must own Rooms and the names, speak, and get
// their roles. keys are the cluster's.
func Prepare(t *testing.T, keys comms.Keys, addr string) *People {
	t.Helper()
	p := &People{t: t, keys: keys, byRole: map[string]*person{}}
	p.operator = p.connect(addr, "operator")
	for _, user := range owners {
		p.do(comms.ChangeName{User: user, Do: comms.ClaimName, Key: ownKey(user)})
	}
	p.do(comms.ChangeName{User: users["appointed"], Do: comms.AppointName})
	for _, role := range roles() {
		user := (&person{role: role}).target(comms.RoleOwner)
		p.do(comms.ChangeName{User: user, Do: comms.ClaimName, Key: keyOf(user)})
	}
	for _, room := range Rooms() {
		if code := p.operator.do(comms.CreateRoom{Room: room}); code != "" && code != comms.CodeRoomExists {
			t.Fatalf("create #%s: %s", room, code)
		}
	}
	p.ComeTo(addr)
	victim := p.connect(addr, "guest")
	victim.do(comms.JoinRoom{Room: quiet})
	for _, by := range p.byRole {
		by.do(comms.JoinRoom{Room: quiet})
		by.own = []uint64{by.say(), by.say()}
		by.others = []uint64{victim.say(), victim.say(), victim.say()}
		p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + by.target(""), Value: comms.RoleMember})
		p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + by.target(comms.LiftBan), Value: comms.RoleBanned})
		p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + by.target(comms.LiftMute), Value: comms.RoleMuted})
	}
	for _, room := range Rooms() {
		p.give(p.byRole["muted"], room, comms.RoleOwner)
		for _, by := range p.byRole {
			p.give(by, room, given[by.role])
		}
		if code := p.byRole["appointed"].do(comms.SetFact{Room: room, Key: comms.FactRole + users["delegated"], Value: comms.RoleOwner}); code != "" {
			t.Fatalf("the appointed operator makes an owner of #%s: %s", room, code)
		}
	}
	p.do(comms.SetFact{Room: quiet, Key: comms.FactRole + invited, Value: comms.RoleOwner}) // so that all others can leave
	p.do(comms.SetFact{Room: quiet, Key: comms.FactGuests, Value: "no"})
	p.do(comms.SetFact{Room: closed, Key: comms.FactClosed, Value: "yes"})
	return p
}

// ComeTo has everybody connect to the shard at addr.
func (p *People) ComeTo(addr string) {
	p.t.Helper()
	p.operator = p.connect(addr, "operator")
	for _, role := range roles() {
		next := p.connect(addr, role)
		if former := p.byRole[role]; former != nil {
			next.own, next.others = former.own, former.others
		}
		p.byRole[role] = next
	}
}

// Check has everybody try every act. It can be called once, since messages are then deleted and
// rooms closed.
func (p *People) Check() {
	p.t.Helper()
	for _, row := range rows() {
		for _, role := range roles() {
			by := p.byRole[role]
			command := p.commandOf(row.act, by)
			by.enter(roomIfStored(command))
			p.compare(row, role, by.do(command))
		}
	}
}

// CheckWithinBatch is Check, but everybody gets the role at the last moment, in one batch with the
// act. hold has the shard's log hold a record of a room, and returns a function that lets it go on.
func (p *People) CheckWithinBatch(hold func(room string) (release func())) {
	p.t.Helper()
	for _, row := range rows() {
		for _, role := range roles() {
			by := p.byRole[role]
			command := p.commandOf(row.act, by)
			room := roomIfStored(command)
			if !slices.Contains(Rooms(), room) || room == closed || role == "operator" || role == "delegated" || row.afterDrop {
				by.enter(room)
				p.compare(row, role, by.do(command))
				continue
			}
			opposite := comms.RoleOwner
			if ownKey(by.user) == "" {
				opposite = comms.RoleMember // guests cannot be owners
			}
			if opposite == given[role] {
				opposite = ""
			}
			p.give(by, room, "") // A role does not lift a sanction.
			p.give(by, room, opposite)
			by.enter(room)
			release := hold(room)
			change := comms.SetFact{Room: room, Key: comms.FactRole + by.user, Value: given[role]}
			p.operator.queue(change)
			by.queue(command)
			release()
			if code := p.operator.answer(change); code != "" {
				p.t.Fatalf("the role of %s: %s", role, code)
			}
			if row.want[role] == comms.CodeNotJoined { // the ban has come after the join
				row.want[role] = comms.CodeNotAllowed
			}
			p.compare(row, role, by.answer(command))
		}
	}
}

func (p *People) compare(row row, role, got string) {
	p.t.Helper()
	if want := row.want[role]; got != want {
		p.t.Errorf("%s: %s: got %q, want %q", row.act, role, got, want)
	}
}

// give gives somebody a role in a room.
func (p *People) give(to *person, room, role string) {
	p.t.Helper()
	if to.role != "operator" {
		p.do(comms.SetFact{Room: room, Key: comms.FactRole + to.user, Value: role})
	}
}

// do does something as an operator, which must succeed.
func (p *People) do(command comms.Command) {
	p.t.Helper()
	if code := p.operator.do(command); code != "" {
		p.t.Fatalf("%+v: %s", command, code)
	}
}

// ownKey returns the public key of a user in owners, and "" for others.
func ownKey(user string) string {
	if !slices.Contains(owners, user) {
		return ""
	}
	return keyOf(user)
}

// keyOf returns a public key that no other user has.
func keyOf(user string) string {
	return base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%-32s", user))
}
