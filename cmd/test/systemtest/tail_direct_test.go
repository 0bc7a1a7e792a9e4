package systemtest

import (
	"bufio"
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// storeOldMessage stores an hour-old message from ada in a stopped cluster.
func storeOldMessage(t *testing.T, dir, room, text string) {
	t.Helper()
	then := time.Now().Add(-time.Hour).UnixMilli()
	storeRecords(t, dir, []roomlog.Record{
		{Room: room, Kind: roomlog.KindCreated, Time: then},
		{Room: room, Seq: 1, Kind: roomlog.KindMessage, User: "ada", ID: "1", Time: then, Content: text},
	})
}

// storeRecords stores records of one partition in a stopped cluster.
func storeRecords(t *testing.T, dir string, records []roomlog.Record) {
	t.Helper()
	log, err := app.OpenLog(app.Config{Data: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	ctx, partition := t.Context(), membership.Partition(records[0].Room)
	owner, err := log.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Name: "s0", Boot: "b0"})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(
		log.Append(ctx, partition, owner.Epoch, records),
		log.Release(ctx, partition, owner.Epoch, roomlog.Release{}),
	); err != nil {
		t.Fatal(err)
	}
}

// TestTailDirectPrintsOnlyNewMessages expects only the new messages of a resumed conversation, the missed messages of a room
// that bob rejoins, and nothing from a user whom he ignores.
func TestTailDirectPrintsOnlyNewMessages(t *testing.T) {
	t.Parallel()
	dir, ctx, key := t.TempDir(), t.Context(), newKey(t)
	storeOldMessage(t, dir, "ada+bob", "an old word")
	storeOldMessage(t, dir, "ada+ben", "an old word")
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	people := registerUsers(t, router, "ada", "eve")
	ada, eve, bob := people["ada"], people["eve"], (*client.Session)(nil)
	await(t, "bob claims his name", func() bool {
		s, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: "bob", Key: key, Claim: true})
		if err != nil || !s.Own() {
			return false
		}
		t.Cleanup(func() { s.Close() })
		bob = s
		return true
	})
	for _, s := range []*client.Session{ada, eve, bob} {
		drainEvents(s)
	}
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	say := func(s *client.Session, room, text string) {
		t.Helper()
		_, err := s.Send(ctx, room, text)
		must(err)
	}

	must(bob.SetFact(ctx, "@bob", comms.Fact{Key: "ignore.eve", Value: "yes"}))
	tail := exec.CommandContext(ctx, pxBinary(), "tail", "--direct", "--router", router, "--user", "bob", "--key", keyFile(t, key))
	out, err := tail.StdoutPipe()
	must(err, tail.Start())
	defer tail.Wait()
	defer tail.Process.Kill()
	lines := make(chan string, 1000)
	go func() {
		for all := bufio.NewScanner(out); all.Scan(); {
			lines <- all.Text()
		}
	}()
	var heard string
	hears := func(text string) bool {
		for len(lines) > 0 {
			heard += <-lines + "\n"
		}
		return strings.Contains(heard, text)
	}

	board := comms.NewPrivateRoom("board")
	must(ada.Create(ctx, board, ""), ada.Join(ctx, board, nil), ada.Invite(ctx, "bob", board), ada.Invite(ctx, "eve", board), eve.Join(ctx, board, nil))
	await(t, "word that bob listens", func() bool { say(ada, board, "are you there?"); return hears("are you there?") })
	must(ada.Join(ctx, "ada+bob", nil), ada.Invite(ctx, "bob", "ada+bob"))
	say(ada, "ada+bob", "a new word")
	await(t, "new word", func() bool { return hears("a new word") })
	say(eve, board, "buy now")
	say(ada, board, "a plan")
	await(t, "plan", func() bool { return hears("a plan") })

	must(ada.SetFact(ctx, board, comms.Fact{Key: "role.bob"}))
	await(t, "end of the invitation", func() bool {
		facts, err := bob.Facts(ctx, "@bob")
		must(err)
		for _, fact := range facts {
			if fact.PrivateRoom() == board {
				return false
			}
		}
		return true
	})
	say(ada, board, "a better plan")
	must(ada.Invite(ctx, "bob", board))
	await(t, "better plan", func() bool { return hears("a better plan") })
	if strings.Contains(heard, "an old word") || strings.Contains(heard, "buy now") || strings.Count(heard, "a plan") != 1 {
		t.Errorf("bob got\n%s", heard)
	}

	t.Run("lines", func(t *testing.T) { // A screen reader would read out the whole old conversation.
		term, plans := newTerminal(t), comms.NewPrivateRoom("plans")
		await(t, "ben claims his name", func() bool {
			_, code := pxInHome(strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), "user", "--router", router, "register", "ben")
			return code == 0
		})
		w := term.client("ben", 80, 24, "--plain", "--router", router, "--user", "ben")
		w.seeText("* you are in #general")
		must(ada.Create(ctx, plans, ""), ada.Invite(ctx, "ben", plans))
		w.seeText("* also following #plans")
		must(ada.Join(ctx, "ada+ben", nil), ada.Invite(ctx, "ben", "ada+ben"))
		say(ada, "ada+ben", "a new word")
		if screen := w.seeText("a new word"); strings.Contains(screen, "an old word") {
			t.Errorf("ben reads\n%s", screen)
		}
	})
}
