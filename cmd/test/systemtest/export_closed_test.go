package systemtest

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// sendSecretAndClose sends a confidential text to a room, and closes the room.
func sendSecretAndClose(t *testing.T, dir, router, room string) {
	t.Helper()
	for _, args := range [][]string{
		{"send", "--router", router, "--room", room, "secret-000001-"},
		{"send", "--router", router, "--room", "tea", "tea is ready"},
		{"room", "--router", router, "--data", dir, room, "close"},
	} {
		if out, errs, code := px(args...); code != 0 {
			t.Fatalf("px %s: %s%s", strings.Join(args, " "), out, errs)
		}
	}
}

// TestExportOmitsTextOfClosedRoom exports immediately after closing the room.
func TestExportOmitsTextOfClosedRoom(t *testing.T) {
	c := useSharedCluster(t, "closing")
	t.Parallel()
	sendSecretAndClose(t, c.dir, c.router, "closing")
	out, errs, code := px("export", "--data", c.dir, "--files", "off", "-")
	if code != 0 || strings.Contains(out, "secret-000001-") || !strings.Contains(out, "tea is ready") || !strings.Contains(out, "closed the room") {
		t.Errorf("an export has %s%s", out, errs)
	}
}

// TestLongClosedRoomIsErasedAfterCrash checks that the text is erased even if the room's partition is never
// used again.
func TestLongClosedRoomIsErasedAfterCrash(t *testing.T) {
	testlevel.Long(t)
	dir := t.TempDir()
	shard := startShard(t, dir, "s1")
	sendSecretAndClose(t, dir, startRouter(t, dir).addr("client"), "go")
	shard.kill()
	hasSecret := func() bool {
		found, err := exec.Command("grep", "-rl", "secret-000001-", dir).CombinedOutput()
		t.Logf("%s: %s", time.Now().Format(time.TimeOnly), found)
		return err == nil
	}
	if !hasSecret() {
		t.Fatal("the secret is in no file, though nobody has erased it")
	}
	startShard(t, dir, "s1")
	t.Parallel() // The shard takes two minutes, which pass while the test waits for its turn.
	for deadline := time.Now().Add(5 * time.Minute); hasSecret(); sleep(t.Context(), 10*time.Second) {
		if time.Now().After(deadline) {
			t.Fatal("the secret is still there")
		}
	}
}
