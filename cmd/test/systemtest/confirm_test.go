package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongDestructiveCommandsPromptAndDryRun runs each command that deletes data with --dry-run, with the answer no, and then
// for real. Output is always redirected.
func TestLongDestructiveCommandsPromptAndDryRun(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	term, s := newTerminal(t), newScripted(t)
	bob := s.otherDevice()
	s.eventually("user register ada", "")
	bob.eventually("user register bob", "")
	for _, room := range []string{"old", "owned", "talk"} {
		s.expect("create --user ada "+room, 0, "")
	}
	bob.expect("send --user bob --room talk from-bob", 0, "")
	for _, user := range []string{"ada", "eve", "mallory"} {
		s.expect("send --room talk --user "+user+" from-"+user, 0, "")
	}
	s.expect("create --user ada single", 0, "")
	seq := strings.Split(strings.Split(s.expect("send --json --user ada --room single typo", 0, ""), `"seq":`)[1], ",")[0]

	for i, c := range []struct {
		line, effect string
		changes      string // The command changes how often this text occurs in storage.
	}{
		{"room old close", "closes #old permanently", "closed"},
		{"room owned close --user ada", "closes #owned permanently", "closed"},
		{"room talk retention 30d", "older than 30 days", "2592000000"},
		{"delete single " + seq, `from ada: "typo"`, "typo"},
		{"delete talk --from eve --last 1h", "1 message", "from-eve"},
		{"purge mallory", "1 message in 1 room", "from-mallory"},
		{"user recover bob", "removes all devices of bob", "code:"},
		{"user delete bob", "deletes bob", "from-bob"},
		{"user delete ada", "asks the operators", "leaves:"},
	} {
		state := func() int { return strings.Count(s.stored(), c.changes) }
		before := state()
		s.expect(c.line+" --dry-run --yes", 0, c.effect)
		command := "env " + strings.Join(s.env(), " ") + " " + pxBinary() + " " + c.line
		const redirected = " >/dev/null 2>&1; echo "
		confirmed := command + " --yes"
		if i%2 == 0 {
			confirmed = command
		}
		w := term.open(fmt.Sprint("prompt", i), 200, 24, command+redirected+"declined $?; read line; clear; "+confirmed+redirected+"confirmed $?; read line")
		w.seeText("(y/N)")
		w.seeText(c.effect)
		w.keys("n", "Enter")
		w.seeText("declined 1")
		if state() != before {
			t.Fatalf("px %s changed data in a dry run or after the answer no", c.line)
		}
		w.keys("Enter")
		if confirmed == command {
			w.see("the second prompt", func(screen string) bool {
				return !strings.Contains(screen, "declined") && strings.Contains(screen, "(y/N)")
			})
			w.keys("y", "Enter")
		}
		w.seeText("confirmed 0")
		if state() == before {
			t.Errorf("px %s changed nothing after confirmation", c.line)
		}
	}

	s.expect("room nowhere close --dry-run", exitFailed, "nowhere")
	for _, line := range []string{"user block eve", "registration closed", "device remove ada laptop", "room talk ban eve", "room talk retention off", "room talk"} {
		s.expect(line+" --dry-run", exitUsage, "--dry-run")
	}
	s.expect("send --room talk --user eve still-allowed", 0, "")
	if out := s.expect("room talk close", 0, ""); out != "" {
		t.Errorf("without a terminal, px room close printed %q, want nothing", out)
	}
}
