package systemtest

import (
	"testing"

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
