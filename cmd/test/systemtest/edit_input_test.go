package systemtest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestEditReadsStandardInput(t *testing.T) {
	router := useSharedCluster(t, "piped-edit").router
	t.Parallel()
	home := t.TempDir()
	asPiper := func(input, line string) (string, int) {
		command, rest, _ := strings.Cut(line, " ")
		args := append([]string{command, "--router", router, "--user", "piper"}, strings.Fields(rest)...)
		cmd := exec.Command(pxBinary(), args...)
		cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home)
		cmd.Stdin = strings.NewReader(input)
		out, errs, code := runCommand(cmd)
		return out + waitingNotice.ReplaceAllString(errs, ""), code
	}
	awaitOutput(t, home, 0, "", "user", "register", "piper", "--router", router)
	var sent struct{ Seq uint64 }
	out, _ := asPiper("old", "send --room piped-edit --json")
	if err := json.Unmarshal([]byte(out), &sent); err != nil {
		t.Fatal(err, out)
	}
	for _, step := range []struct {
		input, flags string
		code         int
		want         string
	}{
		{"", "", exitFailed, `"content":"old"`},
		{" \n\n", "", exitFailed, `"content":"old"`},
		{"two\r\n\x1b[1mlines\x1b[0m\n", "", 0, `"content":"two\nlines"`},
		{"unread", "--", 0, `"content":"-"`},
	} {
		out, code := asPiper(step.input, fmt.Sprintf("edit %s piped-edit %d -", step.flags, sent.Seq))
		if code != step.code {
			t.Errorf("input %q: got status %d and %q, want status %d", step.input, code, out, step.code)
		}
		if got, _ := asPiper("", "tail --no-follow --json piped-edit"); !strings.Contains(got, step.want) {
			t.Errorf("input %q: got %s, want %s", step.input, got, step.want)
		}
	}
}
