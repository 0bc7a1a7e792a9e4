package systemtest

import (
	"encoding/json"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestRepliesFromShellAndSDK uses relayed clients.
func TestRepliesFromShellAndSDK(t *testing.T) {
	addr := useSharedCluster(t, "answers").relay
	t.Parallel()
	send := func(want int, args ...string) string {
		t.Helper()
		_, errs, code := px(append([]string{"send", "--router", addr, "--room", "answers", "--user", "ada"}, args...)...)
		if code != want {
			t.Fatalf("px send %s: %d, %s", strings.Join(args, " "), code, errs)
		}
		return errs
	}
	gus := connectRestricted(t, "gus", addr)
	if err := gus.Join(t.Context(), "answers", nil); err != nil {
		t.Fatal(err)
	}
	send(0, "lunch?")
	question := awaitEvent(t, gus, func(client.Message) bool { return true })
	if _, err := gus.Answer(question, "yes"); err != nil {
		t.Fatal(err)
	}
	answer := awaitEvent(t, gus, func(m client.Message) bool { return m.Mine })
	if to, text, ok := answer.Answer(); to != (comms.Answer{User: "ada", Seq: 1}) || text != "yes" || !ok {
		t.Errorf("the answer is stored as %+v", answer)
	}
	send(0, "--reply-to", "2", "at one")
	if errs := send(exitFailed, "--reply-to", "9", "x"); !strings.Contains(errs, "#answers has no message 9") {
		t.Errorf("to a message that is not there: %s", errs)
	}
	out, errs, code := px("tail", "--router", addr, "--room", "answers", "--no-follow", "--json")
	if code != 0 {
		t.Fatal(errs)
	}
	type printed struct {
		Content string
		Answers uint64
	}
	want := []printed{{"lunch?", 0}, {"ada #1: yes", 1}, {"gus #2: at one", 2}}
	for i, line := range strings.Split(strings.TrimSpace(out), "\n") {
		var got printed
		if err := json.Unmarshal([]byte(line), &got); err != nil || i >= len(want) || got != want[i] {
			t.Errorf("px tail --json printed %s", line)
		}
	}
}
