package systemtest

import (
	"strings"
	"testing"
)

// TestUpUserBecomesOperatorOnDemand checks that moderation needs no setup: the default rooms have no owner, so the user becomes
// an operator with the first action that requires one. An edit requires the author, and grants nothing. Quitting
// needs a confirmation, because others may be using the cluster.
func TestUpUserBecomesOperatorOnDemand(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	w := newTerminal(t).up("ada", dir)
	w.seeRegistered("ada")
	router := startRouter(t, dir).addr("client")
	if out, errs, code := px("send", "--router", router, "--room", "general", "--user", "bob", "see you ta ten"); code != 0 {
		t.Fatal(out, errs)
	}
	w.seeText("see you ta ten")
	w.line("/edit #1 see you at ten")
	w.seeText("only bob may change this message")
	appointed := func() string {
		out, errs, code := px("audit", "--router", router, "--data", dir)
		if code != 0 {
			t.Errorf("px audit: %d, %s", code, errs)
		}
		return out
	}
	if out := appointed(); out != "" {
		t.Errorf("operators have done something: %s", out)
	}
	w.line("/ban bob")
	w.seeText("ada banned bob")
	if out := appointed(); !strings.Contains(out, "granted the operator role to ada") || !strings.Contains(out, "banned bob in #general") {
		t.Errorf("operators have done: %s", out)
	}
	w.keys("C-q")
	w.seeText("quitting stops the cluster for everyone: quit again to confirm")
	w.line("/quit")
	w.awaitExit()
}
