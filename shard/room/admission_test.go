package room

import (
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// withExternalEve is a Standing in which eve has an external account.
type withExternalEve struct{ *scenario }

func (withExternalEve) IsExternal(name string) bool { return name == "eve" }

const externalRoom = "board~k3f9q2x7"

func accountOf(user string) *Person {
	return &Person{User: user, Key: "key", Standing: withExternalEve{&scenario{}}}
}

// roomWithRoles returns the settings of a private room after ada, its owner, has set each pair of a user and a role.
func roomWithRoles(pairs ...string) *Facts {
	f := &Facts{Room: externalRoom, Set: map[string]string{comms.FactRole + "ada": comms.RoleOwner}}
	for i := 0; i < len(pairs); i += 2 {
		content := f.roleRecordContent(accountOf("ada"), pairs[i], pairs[i+1], time.Now())
		f.add(&roomlog.Record{Kind: roomlog.KindSet, Content: content})
	}
	return f
}

func TestAdmissionRespectsTheOwnersDecisions(t *testing.T) {
	for name, c := range map[string]struct {
		roles   []string
		inviter string
		want    bool
	}{
		"by an owner":        {nil, "ada", true},
		"by the secret":      {nil, comms.OperatorUser, true},
		"by a mere member":   {[]string{"bob", comms.RoleMember}, "bob", false},
		"by a banned owner":  {[]string{"bob", comms.RoleOwner, "bob", comms.RoleBanned}, "bob", false},
		"by a stranger":      {nil, "bob", false},
		"banned":             {[]string{"eve", comms.RoleBanned}, "ada", false},
		"banned, then reset": {[]string{"eve", comms.RoleBanned, "eve", ""}, "ada", false},
		"reset":              {[]string{"eve", ""}, "ada", false},
		"added, then reset":  {[]string{"eve", comms.RoleMember, "eve", ""}, "ada", false},
	} {
		if got := roomWithRoles(c.roles...).IsDue(Admission{User: "eve", Room: externalRoom, Inviter: c.inviter}); got != c.want {
			t.Errorf("%s: due: got %t, want %t", name, got, c.want)
		}
	}
}

func TestExternalOwnerActsAsAMember(t *testing.T) {
	for name, c := range map[string]struct {
		by, user, role string
		isAllowed      bool
	}{
		"adds a user":                  {"eve", "bob", comms.RoleMember, false},
		"bans a user":                  {"eve", "ada", comms.RoleBanned, false},
		"gives up the role":            {"eve", "eve", "", true},
		"is made an owner":             {"ada", "eve", comms.RoleOwner, false},
		"would remain the only owner":  {"ada", "ada", "", false},
		"is removed by the real owner": {"ada", "eve", comms.RoleBanned, true},
	} {
		fact := comms.Fact{Key: comms.FactRole + c.user, Value: c.role}
		err := roomWithRoles("eve", comms.RoleOwner).allowedToSet(accountOf(c.by), fact, true)
		if (err == nil) != c.isAllowed {
			t.Errorf("%s: got %v, want allowed %t", name, err, c.isAllowed)
		}
	}
}

// withBlockedBob is a Standing in which bob's account is blocked.
type withBlockedBob struct{ *scenario }

func (withBlockedBob) IsBlocked(name string) bool { return name == "bob" }

func TestBlockedOwnerIsNoRemainingOwner(t *testing.T) {
	ada := &Person{User: "ada", Key: "key", Standing: withBlockedBob{&scenario{}}}
	for other, mayLeave := range map[string]bool{"bob": false, "carol": true} {
		err := roomWithRoles(other, comms.RoleOwner).allowedToSet(ada, comms.Fact{Key: comms.FactRole + "ada"}, true)
		if (err == nil) != mayLeave {
			t.Errorf("with %s as the other owner: got %v, want allowed %t", other, err, mayLeave)
		}
	}
}
