package systemtest

import (
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// TestTailDirectStaysAwayAfterFailover checks that the idle report is repeated at the personal room's next shard.
func TestTailDirectStaysAwayAfterFailover(t *testing.T) {
	t.Parallel()
	team, key := startBotTeam(t), newKey(t)
	connectWithKey(t, "cat", key, team.router).Close()
	team.run("px", "tail", "--direct", "--router", team.router, "--user", "cat", "--key", keyFile(t, key))
	isAway := func() bool {
		status, err := team.ada.Whois(testContext(t), "cat")
		return err == nil && status == comms.StatusAway
	}
	await(t, "the status away", isAway)
	// The second kill moves the room for certain, and the first may.
	team.shards[0].kill()
	startShard(t, team.dir, "s3")
	team.shards[1].kill()
	await(t, "the status away after the failover", isAway)
}

func TestPrivateRoomNamedGroupIsAnOrdinaryRoom(t *testing.T) {
	t.Parallel()
	team, ctx, events := startBotTeam(t), testContext(t), make(chan bot.Event, 10)
	room := team.createRoom(comms.NewPrivateRoom("group"), "helpbot")
	root := team.say(room, 0, "not for the bot")
	reply := team.say(room, root.Seq, "@helpbot in a thread")
	everyone, err := team.ada.SendRecord(ctx, client.Pending{Room: room, Content: "@channel lunch", Everyone: true})
	team.must(err)
	if !everyone.Fields.Everyone() {
		t.Errorf("@channel was stored with the fields %s", everyone.Fields)
	}
	if stored, err := query.Record(ctx, team.ada, room, reply.Seq); !stored.Fields.InThread() {
		t.Errorf("the reply was stored with the fields %s, %v", stored.Fields, err)
	}
	team.follow(team.token, bot.InboxOptions{}, func(_ *bot.Bot, e bot.Event) error {
		events <- e
		return nil
	})
	if e := <-events; e.Seq != reply.Seq {
		t.Errorf("the bot's first event is %+v, want the mention", e)
	}
}

// A client that stayed present would keep the shard from listing the group again on the user's other devices.
func TestLeftGroupReturnsWhileTailAndLineModeRun(t *testing.T) {
	t.Parallel()
	team, ctx, term := startBotTeam(t), testContext(t), newTerminal(t)
	home := strings.TrimPrefix(term.env[0], "XDG_STATE_HOME=")
	awaitOutput(t, home, 0, "", "user", "register", "--router", team.router, "cat")
	keys, _ := filepath.Glob(filepath.Join(home, "*", "keys", "cat*"))
	key, err := profile.ReadKey(strings.Join(keys, " "))
	team.must(err)
	cat := connectWithKey(t, "cat", key, team.router)
	drainEvents(cat)
	room, err := team.ada.CreateGroup(ctx, []string{"bob", "cat"})
	team.must(err)
	personal := comms.PersonalRoom("cat")
	team.must(cat.SetFact(ctx, personal, comms.Fact{Key: comms.FactRoom + room, Value: "yes"}))
	tail := team.run("px", "tail", "--direct", "--router", team.router, "--user", "cat", "--key", keys[0])
	lines := term.client("cat", 100, 24, "--plain", "--router", team.router, "--user", "cat")
	await(t, "a message in the tail", func() bool { return team.say(room, 0, "first").Seq > 0 && strings.Contains(tail.log(), "first") })
	lines.seeText("also following")

	for _, prefix := range []string{comms.FactInvited, comms.FactRoom} {
		team.must(cat.SetFact(ctx, personal, comms.Fact{Key: prefix + room}))
	}
	await(t, "the group in the room list", func() bool {
		team.say(room, 0, "second")
		facts, err := cat.Facts(ctx, personal)
		_, isListed := roomlist.Rooms(facts)[room]
		return err == nil && isListed
	})
	team.say(room, 0, "third")
	await(t, "the next message in the tail", func() bool { return strings.Contains(tail.log(), "third") })
	lines.seeText("third")
}
