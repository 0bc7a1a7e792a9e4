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
	run := func(code int, want, args string) string {
		t.Helper()
		if !strings.HasPrefix(args, "user register") {
			args += " --data " + dir
		}
		return awaitOutput(t, home, code, want, append(strings.Fields(args), "--router", router)...)
	}
	ada := newTerminal(t).client("ada", 140, 30, "--router", router, "--user", "ada", "--room", "general")
	ada.seeRegistered("ada")
	for _, args := range []string{"user register eve", "user register bob", "operator add ada", "operator add eve", "registration invited"} {
		run(0, "", args)
	}
	invite := func(args string) string { return strings.Fields(run(0, "is valid for", args))[0] }
	eves := invite("invite --user eve --uses 50")
	var listed comms.Invitation
	if err := json.Unmarshal([]byte(run(0, `"uses":50`, "invite list --json")), &listed); err != nil {
		t.Fatal(err)
	}
	if out := run(0, "ID BY", "invite list --user bob"); strings.Contains(out, listed.ID) {
		t.Errorf("bob sees eve's invitation:\n%s", out)
	}
	run(exitFailed, "you may not revoke the invitation", "invite revoke --user bob "+listed.ID)

	run(0, "", "user block eve")
	run(0, "suspended: its author is blocked", "invite list")
	run(exitFailed, "revoked or suspended", "user register --code "+eves+" mia")

	ada.line("/newcomer list")
	ada.seeText(listed.ID + " created by eve, 0 of 50 used")
	ada.line("/newcomer revoke " + listed.ID)
	ada.seeText("The invitation is revoked.")
	run(0, "", "user unblock eve")
	run(0, "revoked", "invite revoke "+invite("invite"))
	if out := run(0, "", "invite list --json"); out != "" {
		t.Errorf("after both were revoked, the list is %q", out)
	}
	audit := strings.Join(strings.Fields(awaitOutput(t, home, 0, "", "audit", "--router", router, "--data", dir)), " ")
	if !strings.Contains(audit, "ada revoked invitation "+listed.ID) || strings.Count(audit, "revoked invitation") != 2 {
		t.Errorf("the audit log does not have exactly the two revocations: %s", audit)
	}
}
