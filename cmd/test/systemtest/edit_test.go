package systemtest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestEditDeleteAndReact has a user edit and delete her own messages, and an operator delete another user's. The changes
// appear in the room, and later readers see none of the old text.
func TestEditDeleteAndReact(t *testing.T) {
	c, amy, eve := useSharedCluster(t, "thoughts"), t.TempDir(), t.TempDir()
	t.Parallel()
	router := c.router
	await(t, "claimed name", func() bool {
		out, code := pxInHome(amy, "user", "--router", router, "register", "amy")
		return code == 0 && strings.Contains(out, "registered ")
	})
	say := func(home, user, text string) (seq string) {
		t.Helper()
		out, code := pxInHome(home, "send", "--router", router, "--room", "thoughts", "--user", user, "--json", text)
		var stored struct{ Seq uint64 }
		if err := json.Unmarshal([]byte(out), &stored); err != nil || code != 0 {
			t.Fatalf("%s says %q: %d, %s", user, text, code, out)
		}
		return fmt.Sprint(stored.Seq)
	}
	step := func(home string, code int, want string, args ...string) {
		t.Helper()
		args = append([]string{args[0], "--router", router}, args[1:]...)
		if out, got := pxInHome(home, args...); got != code || !strings.Contains(out, want) {
			t.Errorf("px %s: %d, %q; want %d, %q", strings.Join(args, " "), got, out, code, want)
		}
	}
	listener := connectTo(t, "gus", router)
	if err := listener.Join(t.Context(), "thoughts", nil); err != nil {
		t.Fatal(err)
	}
	drainEvents(listener)
	password, typo := say(amy, "amy", "regretted: my password"), say(amy, "amy", "see you ta ten")
	for i := range 3 {
		say(eve, "eve", fmt.Sprint("regretted: buy now ", i))
	}
	step(amy, 0, "", "edit", "--user", "amy", "thoughts", typo, "see", "you", "at", "ten")
	step(amy, 0, "", "delete", "thoughts", password, "--user", "amy")
	step(eve, 0, "", "react", "--user", "eve", "thoughts", typo, ":thumbsup:")
	step(eve, 0, "", "react", "--user", "eve", "thoughts", typo, "👍")
	step(amy, 0, "", "react", "--user", "amy", "thoughts", typo, "+1")
	step(amy, 0, "", "react", "--remove", "--user", "amy", "thoughts", typo, "👍🏽")
	step(amy, exitUsage, "lgtm", "react", "--user", "amy", "thoughts", typo, "lgtm")
	step(amy, exitFailed, "is deleted", "react", "--user", "amy", "thoughts", password, "👍")
	step(t.TempDir(), exitUsage, "px react requires", "react", "thoughts", typo, "👍")
	step(eve, exitFailed, "only amy may change", "edit", "--user", "eve", "thoughts", typo, "x")
	step(eve, exitFailed, "only amy may change", "delete", "--user", "eve", "thoughts", typo)
	step(amy, exitFailed, "is deleted", "edit", "--user", "amy", "thoughts", password, "x")
	step(amy, exitFailed, "no message 999", "edit", "--user", "amy", "thoughts", "999", "x")
	step(amy, exitUsage, "is not a message number", "delete", "--user", "amy", "thoughts", "first")
	step(amy, exitUsage, "px edit requires", "edit", "--user", "amy", "thoughts", typo)
	step(amy, exitUsage, "px delete requires", "delete", "thoughts", "--from", "eve")
	step(amy, 0, "3 messages deleted", "delete", "--data", c.dir, "thoughts", "--from", "eve", "--last", "10m")
	step(amy, 0, "0 messages deleted", "delete", "--data", c.dir, "thoughts", "--from", "eve", "--last", "2d")
	page, err := listener.History(t.Context(), comms.History{Room: "thoughts", From: 1, Limit: 100})
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, r := range page.Records {
		lines = append(lines, r.User+": "+r.Content)
	}
	want := "amy: (deleted)\namy: see you at ten\neve: (deleted)\neve: (deleted)\neve: (deleted)\namy: edited #2\namy: deleted #1\neve: reacted 👍 to amy's message\namy: reacted 👍 to amy's message\namy: removed 👍 from amy's message\noperator: deleted 3 messages"
	if got := strings.Join(lines, "\n"); got != want {
		t.Errorf("the room has\n%s\nwant\n%s", got, want)
	}
	out, _, _ := px("tail", "--router", router, "--room", "thoughts", "--json", "--since", "0", "--no-follow")
	for _, want := range []string{`"content":"see you at ten","own":true,"changed":"edited","reactions":{"👍":["eve`, `"content":"edited #2","own":true,"key":"m.2","val":"see you at ten"}`} {
		if !strings.Contains(out, want) {
			t.Errorf("%s is missing in\n%s", want, out)
		}
	}
	if out, errs, code := px("export", "--data", c.dir, "--files", "off", "-"); code != 0 || strings.Contains(out, "regretted") || !strings.Contains(out, "see you at ten") {
		t.Errorf("an export has %s%s", out, errs)
	}
}

// TestLongReleasedProgramsSeeChangesAsText checks that edits, replies and reactions reach simple programs as ordinary messages,
// with no gaps.
func TestLongReleasedProgramsSeeChangesAsText(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	reader := released.Build(t, releasedReader)
	dir, ada := t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	step := func(args ...string) {
		t.Helper()
		await(t, strings.Join(args, " "), func() bool {
			_, code := pxInHome(ada, append([]string{args[0], "--router", router}, args[1:]...)...)
			return code == 0
		})
	}
	step("user", "register", "ada")
	step("send", "--room", "go", "--user", "ada", "--id", "1", "a password")
	step("delete", "--user", "ada", "go", "1")
	step("send", "--room", "go", "--user", "ada", "--id", "3", "tea")
	old := exec.Command(reader, router, "go")
	out, err := old.StdoutPipe()
	if err == nil {
		err = old.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"message 1 (deleted)", "message 2 deleted #1", "message 3 tea", "message 4 edited #3", "message 5 ada #3: milk", "message 6 reacted 👍 to ada's message", "message 7 removed 👍 from ada's message", "message 8 the end"}
	lines := bufio.NewScanner(out)
	for i := 0; lines.Scan(); i++ {
		if i >= len(want) || lines.Text() != want[i] {
			t.Errorf("the released program printed %q as line %d", lines.Text(), i+1)
		}
		if i == 2 {
			step("edit", "--user", "ada", "go", "3", "coffee")
			step("send", "--room", "go", "--user", "ada", "--id", "5", "--reply-to", "3", "milk")
			step("react", "--user", "ada", "go", "3", "👍")
			step("react", "--remove", "--user", "ada", "go", "3", "👍")
			step("send", "--room", "go", "--user", "ada", "--id", "6", "the end")
		}
	}
	if err := old.Wait(); err != nil {
		t.Errorf("the released program: %v", err)
	}
}
