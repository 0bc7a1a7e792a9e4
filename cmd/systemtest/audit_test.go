package systemtest

import (
	"errors"
	"fmt"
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
	run(0, "", "people", "--router", c.router, "--data", c.dir, "--why", "founder", "appoint", "olympe")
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
		t.Errorf("the log says %q", got)
	}
	run(0, "appoint olympe founder", "audit", "--router", c.router, "--data", c.dir)
	run(0, "", "people", "--router", c.router, "--data", c.dir, "dismiss", "olympe")
	await(t, "end of her role", func() bool {
		return errors.Is(open.ChangeName(t.Context(), comms.ChangeName{User: "marat", Do: comms.UnblockName}), client.ErrNotAllowed)
	})
	roles := []string{"", comms.RoleBanned}
	await(t, "end of her role at the shards", func() bool {
		slices.Reverse(roles) // Setting the current value again would not be rejected.
		return errors.Is(open.SetFact(t.Context(), "appointed", comms.Fact{Key: ban.Key, Value: roles[0]}), client.ErrNotAllowed)
	})
}

// TestReportGoesToOwnerOrOperators checks that only the room owner receives a report, or the operators if the room has no owner.
func TestReportGoesToOwnerOrOperators(t *testing.T) {
	c := useSharedCluster(t, "reported", "ownerless")
	t.Parallel()
	owner, operator, witness := connectWithKey(t, "ottilie", newKey(t), c.router), connectWithKey(t, "oskar", newKey(t), c.router), connectWithKey(t, "walburga", newKey(t), c.router)
	drainEvents(witness)
	for do, args := range map[string][]string{"room": {"reported", "owner", "ottilie"}, "people": {"appoint", "oskar"}} {
		if out, errs, code := px(append([]string{do, "--router", c.router, "--data", c.dir}, args...)...); code != 0 {
			t.Fatal(out, errs)
		}
	}
	if err := witness.Join(t.Context(), "reported", nil); err != nil {
		t.Fatal(err)
	}
	said, err := witness.Send(t.Context(), "reported", "cheap\npills")
	if err != nil {
		t.Fatal(err)
	}
	for room, who := range map[string]*client.Session{"reported": owner, "ownerless": operator} {
		seq := said.Seq
		if room == "ownerless" {
			if err := witness.Join(t.Context(), room, nil); err != nil {
				t.Fatal(err)
			}
			m, err := witness.Send(t.Context(), room, "cheap\npills")
			if err != nil {
				t.Fatal(err)
			}
			seq = m.Seq
		}
		await(t, "the report from "+room, func() bool { // The operator role takes a second to reach all nodes.
			told, err := witness.Report(t.Context(), room, seq, "again")
			return err == nil && slices.Contains(told, who.User())
		})
		alone := comms.Conversation("walburga", who.User())
		page, err := who.History(t.Context(), comms.History{Room: alone, From: 1, Limit: 9})
		if want := fmt.Sprintf("report: #%s %d, walburga: cheap\npills\nagain", room, seq); err != nil || len(page.Records) == 0 || page.Records[0].Content != want {
			t.Errorf("%s reads %+v, %v; want %q", who.User(), page.Records, err, want)
		}
		if told, err := who.Report(t.Context(), room, seq, ""); slices.Contains(told, who.User()) || err != nil && !strings.Contains(err.Error(), "go to you alone") {
			t.Errorf("%s reports a message: %v are told, %v", who.User(), told, err)
		}
	}
}
