package systemtest

import (
	"strings"
	"testing"
)

// TestWhoRunsTheCluster keeps order without a step before: rooms that come with px have no owner, and this
// user becomes an operator with what takes an owner. An edit takes the author, and makes nobody an operator.
// Quitting takes two, since others may be served by the cluster.
func TestWhoRunsTheCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	w := newTerminal(t).up("ada", dir)
	w.seeOwn("ada")
	router := startRouter(t, dir).addr("client")
	if out, errs, code := px("send", "--router", router, "--room", "general", "--user", "bob", "see you ta ten"); code != 0 {
		t.Fatal(out, errs)
	}
	w.seeText("see you ta ten")
	w.line("/edit #1 see you at ten")
	w.seeText("only bob may change what bob has said")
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
	if out := appointed(); !strings.Contains(out, "appoint ada") || !strings.Contains(out, "banned bob in #general") {
		t.Errorf("operators have done: %s", out)
	}
	w.keys("C-q")
	w.seeText("quitting stops the cluster for everyone: quit again to confirm")
	w.line("/quit")
	w.ended()
}
