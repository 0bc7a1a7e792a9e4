package systemtest

import (
	"fmt"
	"testing"

	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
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

func TestBotInManyRoomsReceivesEvents(t *testing.T) {
	t.Parallel()
	team, texts := startBotTeam(t), make(chan string, 1)
	helpbot, err := bot.Connect(testContext(t), team.router, team.token)
	team.must(err)
	defer helpbot.Close()
	for i := range 250 { // Their Joined events exceed a session's buffer.
		room := team.createRoom(fmt.Sprint("project-", i))
		team.must(helpbot.Enter(testContext(t), room))
	}
	team.say(comms.Conversation("ada", "helpbot"), 0, "are you there")
	team.follow(team.token, bot.InboxOptions{}, func(_ *bot.Bot, e bot.Event) error {
		texts <- e.Text
		return nil
	})
	if got := <-texts; got != "are you there" {
		t.Errorf("got %q, want the direct message", got)
	}
}
