package systemtest

import (
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongNodeThatIsTooOldIsRefused starts release 0.12.0 before and after the current nodes.
func TestLongNodeThatIsTooOldIsRefused(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	oldPx, dir, home := released.Px(t, "fc588de7"), t.TempDir(), t.TempDir()
	startOld := func(args ...string) *process {
		p, err := launch(t, exec.Command(oldPx, append(args, "--data", dir, "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0")...))
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	oldShard, oldRouter := startOld("shard", "--name", "old"), startOld("router", "--http=")
	mustPx(t, 0, "send", "--router", oldRouter.addr("client"), "--room", "go", "stored by 0.12.0")
	oldRouter.kill()

	const problem = "shard old runs px 0.12.0 or earlier"
	for _, command := range []string{"shard --name s1 --listen 127.0.0.1:0 --gossip 127.0.0.1:0", "check-upgrade"} {
		_, errs := mustPx(t, exitFailed, append(strings.Fields(command), "--data", dir)...)
		if !strings.Contains(errs, "px: "+problem+": upgrade all nodes to 0.13.0 first") {
			t.Errorf("px %s printed %q", command, errs)
		}
	}

	oldShard.kill()
	mustPx(t, 0, "check-upgrade", "--data", dir)
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	awaitOutput(t, home, 0, "stored by 0.12.0", "tail", "--router", router, "--no-follow", "go")
	awaitOutput(t, home, 0, comms.Release, "status", "--router", router)

	startOld("shard", "--name", "old")
	awaitOutput(t, home, 0, problem, "status", "--router", router)
}
