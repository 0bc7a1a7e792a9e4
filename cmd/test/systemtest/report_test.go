package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestReportGoesToOwnerOrOperators checks that only the room owner receives a report, or the operators if the room has no owner.
func TestReportGoesToOwnerOrOperators(t *testing.T) {
	c := useSharedCluster(t, "reported", "ownerless")
	t.Parallel()
	owner, operator, witness := connectWithKey(t, "ottilie", newKey(t), c.router), connectWithKey(t, "oskar", newKey(t), c.router), connectWithKey(t, "walburga", newKey(t), c.router)
	drainEvents(witness)
	for do, args := range map[string][]string{"room": {"reported", "owner", "ottilie"}, "operator": {"add", "oskar"}} {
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
		if told, err := who.Report(t.Context(), room, seq, ""); slices.Contains(told, who.User()) || err != nil && !strings.Contains(err.Error(), "you would be the only recipient") {
			t.Errorf("%s reports a message: %v are told, %v", who.User(), told, err)
		}
	}
}

func TestReportsSkipOwnersWhoCannotLogIn(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	run := func(command, args string) {
		t.Helper()
		awaitOutput(t, home, 0, "", append([]string{command, "--router", router, "--data", dir}, strings.Fields(args)...)...)
	}
	for _, user := range []string{"ada", "eve", "olga", "otto"} {
		drainEvents(connectWithKey(t, user, newKey(t), router))
	}
	bob := connectWithKey(t, "bob", newKey(t), router)
	drainEvents(bob)
	run("room", "general owner ada")
	run("room", "general owner eve")
	run("operator", "add olga")
	run("operator", "add otto")
	if err := bob.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	message, err := bob.Send(t.Context(), "general", "spam")
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		change string
		want   []string // nil: the report fails
	}{
		{"block eve", []string{"ada"}},
		{"recover ada", []string{"olga", "otto"}}, // ada has no device left
		{"block olga", []string{"otto"}},
		{"block otto", nil},
	} {
		run("user", step.change)
		if told, err := bob.Report(testContext(t), "general", message.Seq, ""); !slices.Equal(told, step.want) || (err != nil) != (step.want == nil) {
			t.Errorf("after %s: reported to %v, %v; want %v", step.change, told, err, step.want)
		}
	}
}
