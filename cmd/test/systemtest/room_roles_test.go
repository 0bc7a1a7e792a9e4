package systemtest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongRolesSurviveFailoverAndRestore checks delegated ownership and suspended roles after the operator is dismissed,
// after the shard is killed, and after an export and import.
func TestLongRolesSurviveFailoverAndRestore(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir).addr("client")
	run := func(code int, want, words string) {
		t.Helper()
		await(t, "px "+words+": "+want, func() bool {
			out, got := pxInHome(home, append(strings.Fields(words), "--router", router, "--data", dir)...)
			return got == code && strings.Contains(out, want)
		})
	}
	for _, user := range []string{"olga", "bob", "ada", "max"} {
		awaitOutput(t, home, 0, "", "user", "register", "--router", router, user)
	}
	for _, words := range []string{
		"operator add olga",
		"room general owner ada", "room general member max", "room general mute max", "room general ban max 1h",
		"room --user olga general owner olga", "room --user olga general owner bob", "operator remove olga",
	} {
		run(0, "", words)
	}
	const facts = `"suspended":{"max":["member","muted"]},"delegated":["bob","olga"]`
	check := func() {
		t.Helper()
		run(0, facts, "room --json general")
		run(exitFailed, "the operator role is not sufficient", "room --user olga general close")
		run(exitFailed, "the operator role is not sufficient", "room --user bob general close")
	}
	check()
	shard.kill()
	startShard(t, dir, "s2")
	check()
	run(0, "", "room --user ada general unban max")
	run(0, `"muted":["max"]`, "room --json general")

	file, restored := filepath.Join(t.TempDir(), "rooms.jsonl"), t.TempDir()
	for _, args := range [][]string{{"export", "--data", dir, file}, {"import", "--data", restored, file}} {
		if _, errs, code := px(args...); code != 0 {
			t.Fatal(errs)
		}
	}
	run(0, "", "room --user ada general close")
	run(0, "permanently closed #general", "audit")

	dir = restored
	startShard(t, dir, "s3")
	router = startRouter(t, dir).addr("client")
	run(0, `"suspended":{"max":["member"]},"delegated":["bob","olga"]`, "room --json general")
	run(0, "", "room general unmute max")
	run(0, `"members":["max"]`, "room --json general")
	run(0, "", "room general ban max")
	run(0, "deleted max;", "user delete max")
	run(0, `"members":[],"muted":[],"banned":[],"guests":true,"speak":"everyone","delegated"`, "room --json general")
}

// TestTimedBanInPrivateRoomEnds checks that the former member stays out until an owner invites her again.
func TestTimedBanInPrivateRoomEnds(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	owner, member := connectWithKey(t, "tb-owner", newKey(t), c.router), connectWithKey(t, "tb-member", newKey(t), c.router)
	drainEvents(owner)
	drainEvents(member)
	room, ctx := comms.NewPrivateRoom("timed"), testContext(t)
	if err := owner.Create(ctx, room, ""); err != nil {
		t.Fatal(err)
	}
	personal := comms.PersonalRoom("tb-member")
	set := func(by *client.Session, room, key, value string) {
		if err := by.SetFact(ctx, room, comms.Fact{Key: key, Value: value}); err != nil {
			t.Fatal(err)
		}
	}
	awaitInvitation := func(sender string) {
		await(t, "the invitation from "+sender, func() bool {
			facts, err := member.Facts(ctx, personal)
			return err == nil && slices.Contains(facts, comms.Fact{Key: comms.FactInvited + room, Value: sender})
		})
	}
	set(owner, room, "role.tb-member", comms.RoleMember)
	awaitInvitation("tb-owner")
	set(member, personal, comms.FactInvited+room, "")
	set(owner, room, "role.tb-member", comms.RoleBanned)
	set(owner, room, "until.tb-member", "+1")
	await(t, "the end of the ban", func() bool {
		facts, err := owner.Facts(ctx, room)
		return err == nil && !slices.ContainsFunc(facts, func(f comms.Fact) bool { return f.Key == "role.tb-member" })
	})
	expectRefusal(t, "after the ban", readRoomAs(t, member, room), comms.CodeNoRoom)
	set(owner, room, "role.tb-member", comms.RoleMember)
	awaitInvitation("tb-owner")
	if err := member.Join(ctx, room, nil); err != nil {
		t.Error(err)
	}
}
