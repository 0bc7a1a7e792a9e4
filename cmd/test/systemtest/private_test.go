package systemtest

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestDirectMessagesAndPrivateRoomInScripts has two users exchange direct messages, and three use a private room. A removed member can
// no longer find the room, and an export contains everything.
func TestDirectMessagesAndPrivateRoomInScripts(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	home := map[string]string{}
	run := func(user string, args ...string) (string, int) {
		return pxInHome(home[user], append(args[:1:1], append([]string{"--router", c.router}, args[1:]...)...)...)
	}
	step := func(user string, code int, want string, args ...string) string {
		t.Helper()
		out, got := run(user, args...)
		if got != code || !strings.Contains(out, want) {
			t.Fatalf("%s: px %s: exited with %d, want %d and %q:\n%s", user, strings.Join(args, " "), got, code, want, out)
		}
		return out
	}
	for _, user := range []string{"fay", "gil", "hob"} {
		home[user] = t.TempDir()
		await(t, user+" claims a name", func() bool {
			out, code := run(user, "user", "register", user)
			return code == 0 && strings.Contains(out, "registered ")
		})
	}
	tail := exec.Command(pxBinary(), "tail", "--router", c.router, "--direct", "--user", "gil", "--count", "2")
	var heard strings.Builder
	tail.Stdout, tail.Env = &heard, append(os.Environ(), "HOME="+home["gil"], "XDG_STATE_HOME="+home["gil"])
	if err := tail.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- tail.Wait() }()
	t.Cleanup(func() { tail.Process.Kill() })
	await(t, "gil has read two messages", func() bool { // The first may be sent before he subscribes.
		step("fay", 0, "", "send", "--user", "fay", "--to", "gil", "hello", "you")
		return len(ended) == 1
	})
	if err := <-ended; err != nil || strings.Count(heard.String(), "#fay ") != 2 || !strings.Contains(heard.String(), "hello you") {
		t.Errorf("gil reads %q, %v", heard.String(), err)
	}
	cleanup := []string{"delete", "--router", c.router, "--data", c.dir, "--from", "fay", "--last", "10m", "fay+gil"}
	if out, code := pxInHome(t.TempDir(), cleanup...); code != 0 || strings.HasPrefix(out, "0 ") || !strings.Contains(out, "deleted") {
		t.Errorf("an operator deletes what fay has said in private: %d, %s", code, out)
	}
	step("fay", exitFailed, "no account is registered as zoe", "send", "--user", "fay", "--to", "zoe", "hello")
	step("fay", exitUsage, "--to requires the name", "send", "--user", "fay", "--to", "fay", "hello")
	step("fay", exitFailed, "px user register guest", "send", "--user", "guest", "--to", "gil", "hello")
	step("fay", exitUsage, `--invite: "Bob" is not a valid username`, "create", "--user", "fay", "--private", "--invite", "hob,Bob", "board")
	board := strings.TrimSpace(step("fay", 0, "board~", "create", "--user", "fay", "--private", "--invite", "gil,hob", "board"))
	step("fay", 0, `"room.`+board+`"`, "tail", "--user", "fay", "--room", "@fay", "--no-follow", "--json") // her room list
	step("hob", 0, "", "send", "--user", "hob", "--room", board, "I am in")
	step("hob", 0, "", "room", "--data", c.dir, board, "reset", "hob") // as an operator
	step("hob", 0, "fay", "room", "--data", c.dir, board)
	step("hob", exitFailed, "there is no room #"+board, "send", "--user", "hob", "--room", board, "still?")
	step("gil", 0, "I am in", "tail", "--user", "gil", "--room", board, "--no-follow")
	if out := step("hob", 0, "", "rooms"); strings.ContainsAny(out, "~+@") {
		t.Errorf("the list has private rooms: %s", out)
	}
	if out, _, code := px("export", "--data", c.dir, "--files", "off", "-"); code != 0 || !strings.Contains(out, "I am in") || !strings.Contains(out, "fay+gil") {
		t.Errorf("an operator's export exited with %d, and has %d bytes", code, len(out))
	}
}
