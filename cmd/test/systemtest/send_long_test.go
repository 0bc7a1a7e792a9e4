package systemtest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// TestSendingLongMessages checks that a message that is stored in parts is sent, read, edited and deleted as one.
func TestSendingLongMessages(t *testing.T) {
	c, home := useSharedCluster(t, "long"), t.TempDir()
	t.Parallel()
	await(t, "claimed name", func() bool {
		out, code := pxInHome(home, "user", "--router", c.router, "register", "lola")
		return code == 0 && strings.Contains(out, "registered ")
	})
	if out, code := pxInHome(home, "user", "register", "--router", c.relay, "--same-as", c.router, "lola"); code != 0 {
		t.Fatalf("the other router: %d, %s", code, out)
	}
	log := "what does it say?\n```\n" + strings.TrimSpace(strings.Repeat("14:20:00 s4 ring: moved partition 0 to s1\n", 4000)) + "\n```"
	send := func(router, text string, args ...string) (out string, code int) {
		cmd := exec.Command(pxBinary(), append([]string{"send", "--router", router, "--room", "long", "--user", "lola"}, args...)...)
		cmd.Env, cmd.Stdin = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home), strings.NewReader(text)
		stdout, stderr, code := runCommand(cmd)
		return stdout + stderr, code
	}
	read := func() (whole []string) {
		t.Helper()
		out, _, _ := px("tail", "--router", c.router, "--room", "long", "--json", "--whole", "--since", "0", "--no-follow")
		for line := range strings.Lines(out) {
			var r struct{ Content, Key string }
			if err := json.Unmarshal([]byte(line), &r); err != nil {
				t.Fatalf("%q: %v", line, err)
			}
			if r.Key == "" {
				whole = append(whole, r.Content)
			}
		}
		return whole
	}
	says := func(want ...string) {
		t.Helper()
		got := read()
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("the room has %.60q, want %.60q", got, want)
		}
	}
	for _, router := range []string{c.router, c.relay} { // The second attempt stores nothing.
		if out, code := send(router, log+"\n", "--whole", "--id", "build"); code != 0 {
			t.Fatalf("%d, %s", code, out)
		}
	}
	says(log)
	if out, _, _ := px("tail", "--router", c.router, "--room", "long", "--json", "--since", "1", "--count", "1"); !strings.Contains(out, `"part":2,"parts":11}`) {
		t.Errorf("the second record is %.200q", out)
	}
	if out, code := send(c.router, strings.Repeat(log, 2), "--whole"); code != exitFailed || !strings.Contains(out, "329 KiB, limit 256 KiB") {
		t.Errorf("more than is allowed: %d, %s", code, out)
	}
	if out, code := send(c.relay, "", strings.Repeat("words ", 5000)); code != 0 {
		t.Errorf("a long argument: %d, %s", code, out)
	}
	says(log, strings.Repeat("words ", 5000))
	if out, code := pxInHome(home, "edit", "--router", c.router, "--user", "lola", "long", "3", strings.Replace(log[:100_000], "what does it", "that is what they", 1)); code != 0 {
		t.Errorf("an edit: %d, %s", code, out)
	}
	says(strings.Replace(log[:100_000], "what does it", "that is what they", 1), strings.Repeat("words ", 5000))
	if out, code := pxInHome(home, "delete", "--router", c.router, "--user", "lola", "long", "2"); code != 0 {
		t.Errorf("a deletion: %d, %s", code, out)
	}
	says(comms.DeletedWords, strings.Repeat("words ", 5000))
}
