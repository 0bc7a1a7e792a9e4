package shard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/setting"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// auditedShard is a shard that writes its audit log as in a cluster. olga is an appointed operator; ada and bob have accounts.
type auditedShard struct {
	t        *testing.T
	addr     string
	peers    *peer.Pool
	operator *testClient
	lose     atomic.Value // roomlog.Outcome of the notes that cannot be stored
	read     uint64       // sequence of the last entry that expect has seen
}

func newAuditedShard(t *testing.T) *auditedShard {
	opts := optionsOn(t, memlog.NewStore().Open())
	s := &auditedShard{t: t, addr: opts.Listener.Addr().String(), peers: peer.NewPool(keys, "s2", "b2", nil)}
	opts.Accounts, opts.ChangeAccount = accounts.New(), s.changeName
	run(t, opts)
	t.Cleanup(func() { s.peers.Close() })
	registerAccounts(t, s.addr, "olga", "ada", "bob")
	s.operator = loginOperator(t, s.addr)
	if code := s.operator.changeAccount(comms.ChangeName{User: "olga", Do: comms.AppointName}); code != "" {
		t.Fatal(code)
	}
	s.newEntries()
	return s
}

func (s *auditedShard) changeName(ctx context.Context, c comms.ChangeName) error {
	if c.Do == comms.NoteAct && s.lose.Load() == roomlog.Outcome(c.Value) {
		return &comms.Error{Code: comms.CodeStorage, Message: "the audit log is unavailable", Retry: 1}
	}
	return s.peers.ChangeName(ctx, func() string { return s.addr }, c)
}

// newEntries returns the entries since the last call. It reads one per page, so pages end between the notes of an action.
func (s *auditedShard) newEntries() (entries []string) {
	last := s.read
	for before := uint64(0); ; {
		acts := s.operator.ask(comms.ListActs{Before: before, Limit: 1}).(comms.ActList).Acts
		if len(acts) == 0 || acts[0].Seq <= last {
			return entries
		}
		before, s.read = acts[0].Seq, max(s.read, acts[0].Seq)
		entries = slices.Insert(entries, 0, acts[0].By+": "+acts[0].Did)
	}
}

// expect sets a fact in #go, and checks the response and the new audit entries.
func (s *auditedShard) expect(by *testClient, key, value, wantCode string, want ...string) {
	s.t.Helper()
	code := by.setFact(key, value)
	if got := s.newEntries(); code != wantCode || !slices.Equal(got, want) {
		s.t.Errorf("%s=%s: got %q and the entries %q, want %q and %q", key, value, code, got, wantCode, want)
	}
}

func TestAuditRecordsOutcomes(t *testing.T) {
	t.Parallel()
	s := newAuditedShard(t)
	olga, ada, bob := loginAccount(t, s.addr, "olga"), loginAccount(t, s.addr, "ada"), loginAccount(t, s.addr, "bob")
	s.expect(s.operator, "role.zed", comms.RoleOwner, comms.CodeNotAllowed)
	s.expect(olga, "role.zed", comms.RoleOwner, comms.CodeNotAllowed)
	s.expect(olga, "until.zed", "+1000", comms.CodeBadField)
	s.expect(s.operator, comms.DeletionOf(99).Key, "", comms.CodeBadRange)
	s.expect(s.operator, "role.ada", comms.RoleOwner, "", "operator: made ada an owner in #go")
	s.expect(s.operator, "role.ada", comms.RoleOwner, "")
	s.expect(ada, "role.eve", comms.RoleBanned, "")
	s.expect(olga, "role.eve", comms.LiftBan, "", "olga: unbanned eve in #go")
	s.expect(olga, "role.olga", comms.RoleOwner, "", "olga: made olga an owner in #go")
	s.expect(olga, "role.bob", comms.RoleOwner, "", "olga: made bob an owner in #go")
	s.expect(bob, comms.FactKeeps, "3600000", "", "bob: changed for how long the room keeps what is said in #go")
	s.expect(olga, comms.FactClosed, "yes", comms.CodeNotAllowed)
	s.expect(bob, comms.FactClosed, "yes", comms.CodeNotAllowed)
	s.expect(ada, comms.FactClosed, "yes", "", "ada: closed the room for ever in #go")
	s.expect(s.operator, comms.FactClosed, "yes", comms.CodeNotAllowed)
}

func TestAuditHasEveryModerationOfAnOperator(t *testing.T) {
	t.Parallel()
	for _, isOwner := range []bool{false, true} {
		t.Run(fmt.Sprint("owner=", isOwner), func(t *testing.T) {
			s := newAuditedShard(t)
			olga, bob := loginAccount(t, s.addr, "olga"), loginAccount(t, s.addr, "bob")
			if isOwner { // The cluster secret grants the same role as creating the room: one that is not delegated.
				s.expect(s.operator, "role.olga", comms.RoleOwner, "", "operator: made olga an owner in #go")
			}
			olga.join("go", nil)
			bob.join("go", nil)
			own, spam := olga.post("1", "hello"), bob.post("2", "spam")
			pin := fmt.Sprint(comms.FactPinnedMessage, spam)
			actions := []struct{ key, value, want string }{
				{pin, "yes", "changed the pinned messages"},
				{pin, "", "changed the pinned messages"},
				{comms.DeletionOf(spam).Key, "", "deleted messages"},
				{"role.eve", comms.RoleBanned, "banned eve"},
				{"until.eve", "+3600000", "limited the ban or silence of eve to " + comms.InWords(time.Hour)},
				{"until.eve", "", "removed the time limit of the ban or mute of eve"},
				{"role.eve", comms.LiftBan, "unbanned eve"},
				{"role.eve", comms.RoleMuted, "muted eve"},
				{"role.eve", comms.LiftMute, "unmuted eve"},
				{"role.bob", comms.RoleMember, "made bob a member"},
				{"role.bob", comms.RoleOwner, "made bob an owner"},
				{"role.bob", "", "took the role or the ban from bob"},
			}
			for _, row := range setting.All() {
				value := cmp.Or(row.Values()[len(row.Choices)-1], "60")
				// Only an owner can close a room; see TestAuditRecordsOutcomes. A team requires a private server.
				if row.Key != comms.FactClosed && row.Key != comms.FactTeam {
					text := row.Describe(value, comms.InWords).Audit
					actions = append(actions, struct{ key, value, want string }{row.Key, value, text})
				}
			}
			// Her own messages and reactions are no moderation.
			s.expect(olga, comms.Reaction{Seq: spam, Emoji: "👍"}.Fact().Key, "", "")
			s.expect(olga, comms.DeletionOf(own).Key, "edited", "")
			s.expect(olga, comms.DeletionOf(own).Key, "", "")
			for _, action := range actions {
				s.expect(olga, action.key, action.value, "", "olga: "+action.want+" in #go")
			}
		})
	}
}

func TestAuditLogOutage(t *testing.T) {
	t.Parallel()
	s := newAuditedShard(t)
	s.lose.Store(roomlog.OutcomePending)
	s.expect(s.operator, "role.eve", comms.RoleBanned, comms.CodeStorage)
	s.lose.Store(roomlog.OutcomeDone)
	s.expect(s.operator, "role.eve", comms.RoleBanned, "", "operator: outcome unknown: banned eve in #go")
	s.lose.Store(roomlog.OutcomeNone)
	s.expect(s.operator, "role.zed", comms.RoleOwner, comms.CodeNotAllowed, "operator: outcome unknown: made zed an owner in #go")
}

// TestAuditListsAnActionOnce covers a note that is stored twice, and another entry between the notes of an action.
func TestAuditListsAnActionOnce(t *testing.T) {
	t.Parallel()
	s := newAuditedShard(t)
	for _, note := range []struct {
		id      string
		outcome roomlog.Outcome
	}{{"AAAA", roomlog.OutcomePending}, {"", roomlog.OutcomeDone}, {"AAAA", roomlog.OutcomeDone}, {"AAAA", roomlog.OutcomeDone}} {
		c := comms.ChangeName{User: "olga", Do: comms.NoteAct, Did: note.outcome.Label("did " + note.id), Code: note.id, Value: string(note.outcome)}
		if err := s.changeName(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := s.newEntries(), []string{"olga: did ", "olga: did AAAA"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAuditHasOneEntryPerDeletion(t *testing.T) {
	t.Parallel()
	const entry = "operator: deleted messages in #go"
	s := newAuditedShard(t)
	eve := login(t, s.addr, "eve")
	eve.join("go", nil)
	var seqs []uint64
	for i := range comms.MaxChanged + 3 {
		seqs = append(seqs, eve.post(fmt.Sprint(i), "spam"))
	}
	s.expect(s.operator, comms.DeletionOf(seqs[3:]...).Key, "", "", entry)
	s.expect(s.operator, comms.DeletionOf(seqs[0]).Key, "", "") // the rest of that deletion
	s.expect(s.operator, comms.DeletionOf(seqs[1]).Key, "", "", entry)
	s.expect(s.operator, comms.DeletionOf(seqs[2]).Key, "", "", entry)
}

func TestAuditHasInvitationsOfAppointedOperators(t *testing.T) {
	t.Parallel()
	s := newAuditedShard(t)
	for i, c := range []struct {
		user   string
		places int
	}{{"olga", 3}, {"olga", 0}, {"bob", 1}} { // only the first is valid
		invite := comms.ChangeName{User: c.user, Do: comms.Invite, Key: accountKey(c.user), Places: c.places, Code: comms.HashInvitation(fmt.Sprint(i))}
		if err := s.changeName(t.Context(), invite); (err == nil) != (i == 0) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
	if got, want := s.newEntries(), []string{"olga: invited 3 new people"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
