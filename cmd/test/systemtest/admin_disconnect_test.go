package systemtest

import (
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
)

// TestAdminCommandRetriesAfterShardDisconnects covers a shard that says goodbye without running the command. Shards do that to
// the oldest of too many connections, and to all connections at shutdown.
func TestAdminCommandRetriesAfterShardDisconnects(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	addr := fakeServer(t, func(addr string, command comms.Command) []comms.Event {
		switch command := command.(type) {
		case comms.Status:
			return onlyShard(addr)
		case comms.SetFact:
			if asked.Add(1) == 1 {
				return []comms.Event{comms.Goodbye{Reason: comms.CodeTooMany}}
			}
			return []comms.Event{comms.Done{Room: command.Room}}
		}
		return nil
	})
	out, errs, code := px("room", "--router", addr, "--secret-file", secretFile(t), "go", "ban", "eve")
	if code != 0 || asked.Load() < 2 { // more if a busy machine responds late
		t.Errorf("exited with %d after %d requests: %s%s", code, asked.Load(), out, errs)
	}
}
