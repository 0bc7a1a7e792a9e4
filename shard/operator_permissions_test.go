package shard

import (
	"context"
	"slices"
	"sync"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestRejectedEditsAndReactionsAreNotAudited checks that only actions that need the operator role are audited.
// Operators have no extra rights to edit or react, so a rejected edit must not be recorded as a deletion.
func TestRejectedEditsAndReactionsAreNotAudited(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var acts []string
	opts := optionsOn(t, memlog.NewStore().Open())
	opts.Accounts = accounts.New()
	opts.ChangeAccount = func(_ context.Context, c comms.ChangeName) error {
		mu.Lock()
		defer mu.Unlock()
		if c.Do == comms.NoteAct && c.Value == string(roomlog.OutcomeDone) {
			acts = append(acts, c.Did)
		}
		return nil
	}
	addr, key := run(t, opts).opts.Listener.Addr().String(), newKey(t)
	secret, bob := loginOperator(t, addr), login(t, addr, "bob")
	for _, do := range []string{comms.ClaimName, comms.AppointName} {
		if code := secret.changeAccount(comms.ChangeName{User: "ada", Do: do, Key: key}); code != "" {
			t.Fatalf("%s: %s", do, code)
		}
	}
	bob.join("go", nil)
	said := bob.post("1", "hi")
	ada := loginAs(t, addr, "ada", key, "")
	for _, step := range []struct{ key, value, want string }{
		{comms.DeletionOf(said).Key, "ho", comms.CodeNotAllowed},
		{comms.DeletionOf(said).Key, "", ""},
		{comms.Reaction{Seq: said, Emoji: "👍"}.Fact().Key, "", comms.CodeNotAllowed}, // the message has been deleted
	} {
		if code := ada.setFact(step.key, step.value); code != step.want {
			t.Errorf("%+v: got %q", step, code)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	if want := []string{"deleted messages in #go"}; !slices.Equal(acts, want) {
		t.Errorf("got audit entries %q, want %q", acts, want)
	}
}

// TestDescribeActionForAuditLog pins the text that px audit shows, which is the only record of what a command did.
func TestDescribeActionForAuditLog(t *testing.T) {
	for fact, want := range map[comms.Fact]string{
		{Key: "role.eve", Value: comms.RoleBanned}:         "banned eve in #go",
		{Key: "until.eve", Value: "+172800000"}:            "limited the ban or silence of eve to 48 hours in #go",
		{Key: "role.eve", Value: comms.RoleMuted}:          "muted eve in #go",
		{Key: "role.eve"}:                                  "took the role or the ban from eve in #go",
		{Key: "role.bob", Value: comms.RoleMember}:         "made bob a member in #go",
		{Key: "role.bob", Value: comms.RoleOwner}:          "made bob an owner in #go",
		{Key: comms.FactGuests}:                            "let everybody speak in #go",
		{Key: comms.FactGuests, Value: comms.SpeakNames}:   "let no guests speak in #go",
		{Key: comms.FactGuests, Value: comms.SpeakKnown}:   "let no new names speak in #go",
		{Key: comms.FactGuests, Value: "known:600000"}:     "let no new names speak in #go",
		{Key: comms.FactGuests, Value: comms.SpeakMembers}: "let members alone speak in #go",
		{Key: comms.FactSlow, Value: "30"}:                 "changed the pause between messages in #go",
		{Key: comms.FactTopics, Value: "owners"}:           "changed who describes the room in #go",
		{Key: comms.FactPage, Value: comms.PageFound}:      "changed whether the web has the room in #go",
		{Key: comms.FactClosed, Value: "yes"}:              "closed the room for ever in #go",
		{Key: comms.ChangeOf(3, "").Key}:                   "deleted messages in #go",
	} {
		if got := describeAction(comms.SetFact{Room: "go", Key: fact.Key, Value: fact.Value}); got != want {
			t.Errorf("%+v: got %q, want %q", fact, got, want)
		}
	}
}
