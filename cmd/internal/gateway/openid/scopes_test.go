package openid

import (
	"encoding/json"
	"strings"
	"testing"

	"positivity-exchange/comms/signon"
)

func TestUnrequestedClaimGrantsNothing(t *testing.T) {
	const standard = "openid profile email"
	for _, test := range []struct {
		claim, flag, advertised, token string
		requested                      string
		isUnknown                      bool
	}{
		{"groups", "", "groups phone", `{"sub":"1"}`, standard + " groups", false},
		{"groups", "", "phone", `{"sub":"1"}`, standard, false},
		{"roles.chat", "", "roles", `{"sub":"1"}`, standard + " roles", false},
		{"phone_number", "", "groups phone", `{"sub":"1"}`, standard + " phone", false},
		{"groups", standard, "groups", `{"sub":"1"}`, standard, true},
		{"groups", standard, "groups", `{"sub":"1","groups":[]}`, standard, false},
		{"groups", standard, "", `{"sub":"1"}`, standard, false},
		{"groups", "openid groups", "groups", `{"sub":"1"}`, "openid groups", false},
		{"email", "openid", "", `{"sub":"1"}`, "openid", true},
		{"preferred_username", "openid", "", `{"sub":"1"}`, "openid", true},
	} {
		rules := []Rule{{test.claim, "a"}}
		opts := Options{Scopes: strings.Fields(test.flag), Operator: rules, External: rules}
		chosen := chooseScopes(opts, strings.Fields(test.advertised))
		if got := strings.Join(chosen.requested, " "); got != test.requested {
			t.Errorf("%+v: px requests %q", test, got)
		}
		var user claims
		if err := json.Unmarshal([]byte(test.token), &user); err != nil {
			t.Fatal(err)
		}
		id, err := user.identity(opts, chosen)
		if err != nil || id.External || id.MayBeExternal != test.isUnknown || id.Role != signon.RoleMember {
			t.Errorf("%+v: got %+v, %v", test, id, err)
		}
	}
}

// The rejected scope may have had any name, so every absent claim is unknown.
func TestRepeatedSignInGrantsNothingForAnAbsentClaim(t *testing.T) {
	rules := []Rule{{"groups", "a"}}
	opts := Options{Scopes: []string{"openid", "teams"}, Operator: rules, External: rules}
	user := claims{"sub": json.RawMessage(`"1"`)}
	id, err := user.identity(opts, chooseScopes(opts, nil).reduced())
	if err != nil || !id.MayBeExternal || id.Role != signon.RoleMember {
		t.Errorf("got %+v, %v", id, err)
	}
	opts.Allow = rules
	if _, err := user.identity(opts, chooseScopes(opts, nil).reduced()); err == nil {
		t.Error("an absent claim has admitted the user")
	}
}
