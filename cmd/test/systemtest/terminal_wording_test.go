package systemtest

import (
	"fmt"
	"strings"
	"testing"
)

// TestTerminalsGetStandardTerms runs each command in a pipe, where scripts depend on the released wording, and in a
// terminal.
func TestTerminalsGetStandardTerms(t *testing.T) {
	t.Parallel()
	term, dir := newTerminal(t), t.TempDir()
	startShard(t, dir, "s1")
	flags := " --data " + dir + " --router " + startRouter(t, dir).addr("client")
	for _, line := range []string{"room go speak known 10m", "room go retention 2d --yes", "registration closed"} {
		if _, errs, code := px(strings.Fields(line + flags)...); code != 0 {
			t.Fatalf("px %s: %s", line, errs)
		}
	}
	for i, c := range []struct{ line, inPipe, inTerminal string }{
		{"status" + flags, "door: shut", "registration policy: closed"},
		{"audit" + flags, "set the door to shut", "set the registration policy to closed"},
		{
			"room go" + flags,
			"banned nobody may speak names that are 10 minutes old history 48 hours",
			"banned none who can post accounts that are 10 minutes old retention 48 hours",
		},
		{"room general --json" + flags, `"speak":"everybody"`, `"speak":"everybody"`},
		{"version", "speaks: clients 1, members", "protocols: client 1, node"},
	} {
		await(t, "px "+c.line+" prints "+c.inPipe, func() bool {
			out, _, _ := px(strings.Fields(c.line)...)
			return strings.Contains(words(out), c.inPipe)
		})
		w := term.open(fmt.Sprint("w", i), 200, 24, pxBinary()+" "+c.line+"; exec cat")
		w.see(c.inTerminal, func(screen string) bool { return strings.Contains(words(screen), c.inTerminal) })
	}
}
