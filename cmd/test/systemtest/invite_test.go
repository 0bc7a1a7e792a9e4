package systemtest

import (
	"encoding/json"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestInvitationsAreListedAndRevoked(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	people := func(code int, want, args string) string {
		t.Helper()
		return awaitOutput(t, home, code, want, append([]string{"people", "--router", router, "--data", dir}, strings.Fields(args)...)...)
	}
	ada := newTerminal(t).client("ada", 140, 30, "--router", router, "--user", "ada", "--room", "general")
	ada.seeRegistered("ada")
	for _, args := range []string{"claim eve", "claim bob", "appoint ada", "appoint eve", "door invited"} {
		people(0, "", args)
	}
	invite := func(args string) string { return strings.Fields(people(0, "is valid for", args))[0] }
	eves := invite("--user eve --places 50 invite")
	var listed comms.Invitation
	if err := json.Unmarshal([]byte(people(0, `"uses":50`, "--json invite list")), &listed); err != nil {
		t.Fatal(err)
	}
	if out := people(0, "ID BY", "--user bob invite list"); strings.Contains(out, listed.ID) {
		t.Errorf("bob sees eve's invitation:\n%s", out)
	}
	people(exitFailed, "you may not revoke the invitation", "--user bob invite revoke "+listed.ID)

	people(0, "", "block eve")
	people(0, "suspended: its author is blocked", "invite list")
	people(exitFailed, "revoked or suspended", "claim --code "+eves+" mia")

	ada.line("/newcomer list")
	ada.seeText(listed.ID + " created by eve, 0 of 50 used")
	ada.line("/newcomer revoke " + listed.ID)
	ada.seeText("The invitation is revoked.")
	people(0, "", "unblock eve")
	people(0, "revoked", "invite revoke "+invite("invite"))
	if out := people(0, "", "--json invite list"); out != "" {
		t.Errorf("after both were revoked, the list is %q", out)
	}
	audit := strings.Join(strings.Fields(awaitOutput(t, home, 0, "", "audit", "--router", router, "--data", dir)), " ")
	if !strings.Contains(audit, "ada revoked invitation "+listed.ID) || strings.Count(audit, "revoked invitation") != 2 {
		t.Errorf("the audit log does not have exactly the two revocations: %s", audit)
	}
}
