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
		wantRole := signon.RoleMember
		if test.isUnknown {
			wantRole = signon.RoleUnchanged
		}
		id, err := user.identity(opts, chosen)
		if err != nil || id.External || id.MayBeExternal != test.isUnknown || id.Role != wantRole {
			t.Errorf("%+v: got %+v, %v", test, id, err)
		}
	}
}
