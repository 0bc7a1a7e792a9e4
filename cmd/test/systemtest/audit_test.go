package systemtest

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestOperatorAccountActsWithoutSecret checks that an operator's own key replaces the cluster secret, also for a relayed client.
// The audit log records every action, and the rights end when the role is revoked.
func TestOperatorAccountActsWithoutSecret(t *testing.T) {
	c, home := useSharedCluster(t, "appointed"), t.TempDir()
	t.Parallel()
	run := func(code int, want string, args ...string) string {
		t.Helper()
		out, got := pxInHome(home, args...)
		if got != code || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			t.Errorf("px %s: %d, %q; want %d, %q", strings.Join(args, " "), got, out, code, want)
		}
		return out
	}
	key := newKey(t)
	open := connectWithKey(t, "olympe", key, c.relay)
	drainEvents(open)
	ban := comms.Fact{Key: comms.FactRole + "marat", Value: comms.RoleBanned}
	if err := open.SetFact(t.Context(), "appointed", ban); !errors.Is(err, client.ErrNotAllowed) {
		t.Errorf("she bans somebody before she is an operator: %v", err)
	}
	run(0, "", "operator", "--router", c.router, "--data", c.dir, "--reason", "founder", "add", "olympe")
	await(t, "her role", func() bool { return open.SetFactBecause(t.Context(), "appointed", ban, "spam") == nil })
	await(t, "her role at the router, which may hear of it later than the shard", func() bool {
		return open.ChangeName(t.Context(), comms.ChangeName{User: "marat", Do: comms.BlockName, Why: "spam, too"}) == nil
	})
	run(0, "", "room", "--router", c.router, "--data", c.dir, "appointed", "ban", "olympe")
	if facts, err := open.Facts(t.Context(), "appointed"); !slices.Contains(facts, comms.Fact{Key: comms.FactRole + "olympe", Value: comms.RoleBanned}) {
		t.Errorf("she is banned, and sees %v, %v", facts, err)
	}
	if err := open.SetFactBecause(t.Context(), "appointed", comms.Fact{Key: comms.FactRole + "olympe"}, "a mistake"); err != nil {
		t.Errorf("she lifts her ban: %v", err)
	}
	if err := open.SetFact(t.Context(), "appointed", comms.Fact{Key: comms.FactClosed, Value: "yes"}); !errors.Is(err, client.ErrNotAllowed) {
		t.Errorf("she closes a room: %v", err)
	}
	acts, err := open.Acts(t.Context(), 0, comms.MaxPage)
	if err != nil {
		t.Fatal(err)
	}
	var hers []string
	for _, act := range acts {
		if act.By == "olympe" {
			hers = append(hers, act.Did+": "+act.Why)
		}
	}
	if got := strings.Join(hers, ", "); got != "banned marat in #appointed: spam, block marat: spam, too, took the role or the ban from olympe in #appointed: a mistake" {
		t.Errorf("the audit log has %q", got)
	}
	run(0, "granted the operator role to olympe founder", "audit", "--router", c.router, "--data", c.dir)
	run(0, "", "operator", "--router", c.router, "--data", c.dir, "remove", "olympe")
	await(t, "end of her role", func() bool {
		return errors.Is(open.ChangeName(t.Context(), comms.ChangeName{User: "marat", Do: comms.UnblockName}), client.ErrNotAllowed)
	})
	roles := []string{"", comms.RoleBanned}
	await(t, "end of her role at the shards", func() bool {
		slices.Reverse(roles) // Setting the current value again would not be rejected.
		return errors.Is(open.SetFact(t.Context(), "appointed", comms.Fact{Key: ban.Key, Value: roles[0]}), client.ErrNotAllowed)
	})
}
