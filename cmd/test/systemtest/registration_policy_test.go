package systemtest

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// TestRegistrationPolicyRestrictsNewUsers also checks that the errors explain how to get access.
func TestRegistrationPolicyRestrictsNewUsers(t *testing.T) {
	t.Parallel()
	dir, founder, friend := t.TempDir(), t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	step := func(home string, code int, want string, args ...string) string {
		t.Helper()
		out := ""
		await(t, strings.Join(args, " ")+": "+want, func() bool {
			var got int
			out, got = pxInHome(home, args...)
			return got == code && strings.Contains(strings.Join(strings.Fields(out), " "), want)
		})
		return out
	}
	operator := func(words ...string) []string {
		return append(words, "--router", router, "--data", dir)
	}
	send := func(user string) []string {
		return []string{"send", "--router", router, "--user", user, "--room", "general", "hi"}
	}
	step(founder, 0, "registered ", "user", "--router", router, "register", "ada")
	step(founder, 0, "", operator("operator", "add", "ada")...)
	eve := connectTo(t, "eve", router)
	drainEvents(eve)
	if err := eve.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	step(founder, 0, "", "registration", "--router", router, "--user", "ada", "--for", "1h", "invited")
	step(founder, 0, "invited (minimum account age 24h), until 20", operator("registration")...)
	step(friend, exitFailed, "guests have read-only access for the next 60 minutes", send("eve")...)
	step(friend, exitFailed, "registration requires an invitation", "user", "--router", router, "register", "mia")
	if _, err := eve.History(t.Context(), comms.History{Room: "general", From: 1, Limit: 1}); err != nil {
		t.Errorf("a guest cannot read: %v", err)
	}
	code := strings.Fields(step(founder, 0, "valid for 2 new accounts", operator("invite", "--uses", "2")...))[0]
	step(friend, 0, "registered ", "user", "--router", router, "register", "--code", code, "mia")
	step(friend, 0, "", send("mia")...)
	step(founder, 0, "", send("ada")...)
	step(founder, 0, "", operator("registration", "closed")...)
	step(friend, exitFailed, "registration is closed; ask an operator for access", send("gus")...)
	step(friend, exitFailed, "registration is closed", "user", "--router", router, "register", "tom")
	step(founder, 0, "", operator("registration", "open")...)
	step(friend, 0, "", send("gus")...)
	step(founder, 0, "set the registration policy to closed", "audit", "--router", router, "--data", dir)
}
