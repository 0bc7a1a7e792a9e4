package systemtest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// These patterns match the notices that a command prints while it waits, which can happen anywhere on a busy machine.
var (
	connectingNotice = regexp.MustCompile(`(?m)^px: connecting to .*\n`)
	waitingNotice    = regexp.MustCompile(`(?m)^px: (connecting to .*|waiting for .*|no router is reachable; trying again|#\S+: (no shard serves( it)? just now|no shard is available|the room is moving to another shard); trying again)\n`)
)

// pendingNotice matches the notice that px send prints if messages are still pending a while after its input has ended, as
// on a busy machine.
var pendingNotice = regexp.MustCompile(`(?m)^px: all input has been read, but #\S+ has not stored .*\n`)

// px runs a command to completion. Notices about waiting are removed from stderr.
func px(args ...string) (stdout, stderr string, code int) {
	stdout, stderr, code = runCommand(exec.Command(pxBinary(), args...))
	return stdout, waitingNotice.ReplaceAllString(stderr, ""), code
}

// pxWithDefaultTimeout is like px for commands that are expected to time out. It uses the default timeout, and keeps the notices
// that say which response is missing.
func pxWithDefaultTimeout(args ...string) (stdout, stderr string, code int) {
	cmd := exec.Command(pxBinary(), args...)
	cmd.Env = append(os.Environ(), "PX_REQUEST_TIMEOUT=")
	return runCommand(cmd)
}

// pxWithInput runs a command to completion with the given standard input. Notices about waiting are removed from the
// output.
func pxWithInput(input string, args ...string) (output string, code int) {
	cmd := exec.Command(pxBinary(), args...)
	var out bytes.Buffer
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+filepath.Join(filepath.Dir(pxBinary()), "none")) // ignores the developer's configuration
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &out, &out
	cmd.Run()
	return pendingNotice.ReplaceAllString(waitingNotice.ReplaceAllString(out.String(), ""), ""), cmd.ProcessState.ExitCode()
}

// pxInHome runs a command with the given home directory, and returns its combined output without notices about waiting.
func pxInHome(home string, args ...string) (out string, code int) {
	cmd := exec.Command(pxBinary(), args...)
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home)
	var both bytes.Buffer
	cmd.Stdout, cmd.Stderr = &both, &both
	cmd.Run()
	return waitingNotice.ReplaceAllString(both.String(), ""), cmd.ProcessState.ExitCode()
}

func runCommand(cmd *exec.Cmd) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	acceptUnsyncedNATS(cmd)
	err := cmd.Run()
	code = cmd.ProcessState.ExitCode()
	if err != nil && code < 0 {
		return out.String(), err.Error(), code
	}
	return out.String(), connectingNotice.ReplaceAllString(errs.String(), ""), code
}

// sendMessages sends single-line messages to a room.
func sendMessages(t *testing.T, router, room string, texts ...string) {
	t.Helper()
	if out, code := pxWithInput(strings.Join(texts, "\n")+"\n", "send", "--router", router, "--room", room); code != 0 {
		t.Fatalf("px send exited with %d: %s", code, out)
	}
}

// storedTexts returns the first n messages of a room, as a new client reads them.
func storedTexts(t testing.TB, router, room string, n int) (texts []string) {
	t.Helper()
	out, errs, code := px("tail", "--router", router, "--room", room, "--since", "0", "--count", strconv.Itoa(n), "--json")
	if code != 0 {
		t.Fatalf("tail: %d, %s", code, errs)
	}
	for _, line := range strings.Split(strings.TrimSpace(out), "\n") {
		_, text, _ := strings.Cut(line, `"content":"`)
		text, _, _ = strings.Cut(text, `"`)
		texts = append(texts, text)
	}
	return texts
}

// awaitOutput runs px until it exits with the code and prints the text, and returns the output. Nodes learn of account
// changes with a delay.
func awaitOutput(t *testing.T, home string, code int, want string, args ...string) (out string) {
	t.Helper()
	await(t, strings.Join(args, " ")+": "+want, func() bool {
		var got int
		out, got = pxInHome(home, args...)
		return got == code && strings.Contains(strings.Join(strings.Fields(out), " "), want)
	})
	return out
}

// secretFile writes a cluster secret to a file, and returns its path.
func secretFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte(strings.Repeat("ab", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
