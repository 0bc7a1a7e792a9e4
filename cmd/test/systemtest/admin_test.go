package systemtest

import (
	"strings"
	"syscall"
	"testing"
)

// TestAdminCommandRetriesPastFrozenShard checks that the command retries until another shard owns the room.
func TestAdminCommandRetriesPastFrozenShard(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	shards := map[string]*process{"s1": startShard(t, dir, "s1"), "s2": startShard(t, dir, "s2")}
	router := startRouter(t, dir).addr("client")
	var owner *process
	var ownerName string
	await(t, "an owner", func() bool {
		out, _, _ := px("where", "--router", router, "go")
		for name, p := range shards {
			if strings.Contains(out, name) {
				owner, ownerName = p, name
			}
		}
		return owner != nil
	})
	owner.signal(syscall.SIGSTOP)
	defer owner.signal(syscall.SIGCONT)
	awaitState(t, owner, 'T')
	await(t, "command that is carried out", func() bool {
		out, errs, code := px("room", "--router", router, "--data", dir, "go", "member", "ada")
		if code == 0 {
			return true
		}
		// On a busy machine, failure detection may take longer than the command's timeout.
		if status, _, _ := px("status", "--router", router); !strings.Contains(status, ownerName) {
			t.Fatalf("exited with %d: %s%s", code, out, errs)
		}
		return false
	})
}
