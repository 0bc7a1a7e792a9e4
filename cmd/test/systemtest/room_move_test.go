package systemtest

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongPinnedPartitionFollowsItsShard(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	shards := map[string]*process{"s1": startShard(t, dir, "s1"), "s2": startShard(t, dir, "s2")}
	router := startRouter(t, dir)
	see := func(code int, want string, args ...string) string {
		t.Helper()
		return awaitOutput(t, home, code, want, append(args, "--router", router.addr("client"))...)
	}
	await(t, "two active shards", func() bool { return strings.Count(see(0, "", "status"), "active") == 3 })
	ring, pinned := "s1", "s2"
	if strings.Contains(see(0, "served by", "where", "general"), "served by s2") {
		ring, pinned = pinned, ring
	}
	sendMessages(t, router.addr("client"), "general", "before")
	see(exitFailed, `no active shard is named "s9"`, "room", "general", "move", "s9", "--data", dir)
	see(exitFailed, "nosuch", "room", "nosuch", "move", pinned, "--data", dir)
	if out := see(0, "pinned to "+pinned, "room", "general", "move", pinned, "--data", dir); !strings.Contains(out, "served by "+pinned) {
		t.Errorf("px room move returned before the move: %s", out)
	}
	see(0, "(#general) is pinned to "+pinned, "status")
	see(0, "(#general) to shard "+pinned, "audit", "--data", dir)

	shards[pinned].kill()
	see(0, "served by "+ring, "where", "general")
	see(0, "pinned to "+pinned+", which is unavailable", "status")
	sendMessages(t, router.addr("client"), "general", "during")

	router.kill() // Only storage has the pin now.
	shards[ring].kill()
	startShard(t, dir, ring)
	router = startRouter(t, dir)
	startShard(t, dir, pinned)
	startShard(t, dir, "s3")
	see(0, "s3 shard active", "status")
	see(0, "served by "+pinned, "where", "general")

	see(0, "", "drain", "--data", dir, "s3")
	see(0, "", "drain", "--data", dir, pinned)
	see(0, "served by "+ring, "where", "general")
	startShard(t, dir, pinned)
	see(0, "served by "+pinned, "where", "general")

	if out := see(0, "served by "+ring, "room", "general", "move", "off", "--data", dir); strings.Contains(out, "pinned") {
		t.Errorf("after move off: %s", out)
	}
	if got := storedTexts(t, router.addr("client"), "general", 2); !slices.Equal(got, []string{"before", "during"}) {
		t.Errorf("stored %q", got)
	}
}
