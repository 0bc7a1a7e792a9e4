package systemtest

import (
	"bytes"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// pendingNotice matches the notice that px send prints if messages are still pending a while after its input has ended, as
// on a busy machine.
var pendingNotice = regexp.MustCompile(`(?m)^px: the input has ended, and #\S+ does not take it so fast: .*\n`)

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

// sendMessages sends single-line messages to a room.
func sendMessages(t *testing.T, router, room string, texts ...string) {
	t.Helper()
	if out, code := pxWithInput(strings.Join(texts, "\n")+"\n", "send", "--router", router, "--room", room); code != 0 {
		t.Fatalf("px send ended with %d: %s", code, out)
	}
}

// TestSendAcceptsAnyInput matters because an early exit of px send would kill the program that pipes into it.
func TestSendAcceptsAnyInput(t *testing.T) {
	router := useSharedCluster(t, "sent", "typed").router
	t.Parallel()
	long := strings.Repeat("x", comms.MaxContent)
	input := "\ufeffone\r\n" + long + "y\n \t\n\x1b[31mred\x1b[m\n 10%\r100%\n\xff\a\ntwo"
	want := []string{"one", long, "y", "red", "100%", "\ufffd\ufffd", "two"}
	for room, args := range map[string][]string{
		"sent":  {"send", "--router", router, "--room", "sent"},
		"typed": {"client", "--plain", "--router", router, "--user", "ada", "--room", "typed"},
	} {
		if out, code := pxWithInput(input, args...); code != 0 {
			t.Errorf("%s: %d, %s", args[0], code, out)
		}
		if texts := storedTexts(t, router, room, len(want)); !slices.Equal(texts, want) {
			t.Errorf("%s: stored %.20q", args[0], texts)
		}
	}
	if _, errs, code := px("send", "--router", router, "--room", "sent", "\a"); code != exitFailed || strings.Contains(errs, "line") {
		t.Errorf("an argument: %d, %s", code, errs)
	}
}

// TestSendContinuesAfterRejectedLine also checks that the error names the line.
func TestSendContinuesAfterRejectedLine(t *testing.T) {
	router := useSharedCluster(t, "one-id").router
	t.Parallel()
	send := []string{"send", "--router", router, "--room", "one-id", "--id", "job"}
	if out, code := pxWithInput("one\ntwo\nthree\n", send...); code != 0 {
		t.Fatalf("%d, %s", code, out)
	}
	out, code := pxWithInput("one\n\n2\nthree\nfour\n", send...)
	if want := "px: line 3 of the input is not sent: another text was sent with this --id, and stays; a new text takes a new id\npx: not sent: 1 line of the input\n"; code != exitFailed || out != want {
		t.Errorf("%d, %swant %s", code, out, want)
	}
	if texts := storedTexts(t, router, "one-id", 4); !slices.Equal(texts, []string{"one", "two", "three", "four"}) {
		t.Errorf("stored %q", texts)
	}
}

// TestSendWithIDIsIdempotent repeats the ID after more messages than a shard's deduplication window holds.
func TestSendWithIDIsIdempotent(t *testing.T) {
	router := useSharedCluster(t, "once").router
	t.Parallel()
	send := func(more ...string) string {
		out, errs, code := px(append([]string{"send", "--router", router, "--room", "once", "--json"}, more...)...)
		if code != 0 {
			t.Errorf("%s: %d, %s", more, code, errs)
		}
		return out
	}
	first := send("--id", "backup-1", "done")
	if out, code := pxWithInput(strings.Repeat("x\n", 5000), "send", "--router", router, "--room", "once"); code != 0 {
		t.Fatalf("%d, %s", code, out)
	}
	if again := send("--id", "backup-1", "done"); again != first || !strings.Contains(first, `"id":"backup-1","seq":1,`) {
		t.Errorf("stored as %s, and as %s", first, again)
	}
	if other := send("--id", "backup-1", "--user", "ada", "done"); !strings.Contains(other, `"seq":5002,`) {
		t.Errorf("another user's: %s", other)
	}
	if _, errs, code := px("send", "--router", router, "--room", "once", "job", "--id", "7"); code != 0 || errs != "px: --id is sent as text: to give the message an id, put it before the text\n" {
		t.Errorf("an id in the text: %d, %s", code, errs)
	}
	if _, errs, code := px("send", "--router", router, "--room", "once", "--id", "backup-1", "failed"); code != exitFailed || !strings.Contains(errs, "another text was sent with this --id") {
		t.Errorf("another text: %d, %s", code, errs)
	}
}

// TestSendReadsStandardInput covers both no text and a dash. After --, the dash is the text.
func TestSendReadsStandardInput(t *testing.T) {
	router := useSharedCluster(t, "no-text", "dash", "dashes").router
	t.Parallel()
	for room, c := range map[string]struct {
		args []string
		want string
	}{"no-text": {nil, "hello"}, "dash": {[]string{"-"}, "hello"}, "dashes": {[]string{"--", "-"}, "-"}} {
		if out, code := pxWithInput("hello\n", append([]string{"send", "--router", router, "--room", room}, c.args...)...); code != 0 {
			t.Errorf("%s: %d, %s", c.args, code, out)
		}
		if texts := storedTexts(t, router, room, 1); texts[0] != c.want {
			t.Errorf("%s: stored %q", c.args, texts)
		}
	}
}

func TestSendExplainsConnectionFailures(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	router := startRouter(t, dir).addr("client") // without a shard
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"no shard":  {[]string{"--router", router, "--timeout", "4s"}, "px: #go could not be joined within 4s: nothing was sent: no shard serves just now; try again\n"},
		"no router": {[]string{"--router", "127.0.0.1:1", "--timeout", "1s"}, "px: could not reach 127.0.0.1:1: connection refused (select a router with --router ADDR, or start a cluster with px up)\n"},
	} {
		start := time.Now() // per command: a shared limit would be tight on a busy machine
		out, errs, code := px(append(append([]string{"send", "--room", "go"}, c.args...), "hello")...)
		if code != exitFailed || out != "" || !strings.HasPrefix(errs, c.want) {
			t.Errorf("%s: %d, %s%s", name, code, out, errs)
		}
		if took := time.Since(start); took >= commandTimeout {
			t.Errorf("%s: it took %s", name, took)
		}
	}
}

// TestSendTimesOutWhileWaitingForInput has no message in flight when the timeout expires.
func TestSendTimesOutWhileWaitingForInput(t *testing.T) {
	router := useSharedCluster(t, "late").router
	in, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer input.Close() // Not earlier: the input must stay open.
	cmd := exec.Command(pxBinary(), "send", "--router", router, "--room", "late", "--timeout", "10s", "--json")
	cmd.Stdin = in
	p, line, err := spawn(t, cmd)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := input.WriteString("one\n"); err != nil {
		t.Fatal(err)
	}
	t.Parallel()
	<-p.exited
	if len(line) != 1 || !strings.Contains(<-line, `"seq":1,`) {
		t.Error("the line is not stored")
	}
	if got, code := p.logWithoutNotices(), p.cmd.ProcessState.ExitCode(); code != exitFailed || got != "px: timed out: everything up to line 1 of the input is stored\n" {
		t.Errorf("ended with %d, %s", code, got)
	}
}

// TestLineModeRejectsUnknownProfile checks that a mistyped profile does not send a script's input to another cluster.
func TestLineModeRejectsUnknownProfile(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), "client.toml")
	for text, want := range map[string]string{"router = \"127.0.0.1:1\"\n": "wrok", "router = ": "client.toml"} {
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		out, code := pxWithInput("secret\n", "client", "--config", config, "--profile", "wrok")
		if code != exitFailed || !strings.Contains(out, want) || strings.Contains(out, "127.0.0.1:1") {
			t.Errorf("%q: %d, %s", text, code, out)
		}
	}
}

// TestTailPrefixesEveryLineWithAuthor checks that a message's second line cannot imitate another user's message.
func TestTailPrefixesEveryLineWithAuthor(t *testing.T) {
	router := useSharedCluster(t, "signed").router
	t.Parallel()
	if _, errs, code := px("send", "--router", router, "--room", "signed", "--user", "eve", "hi\n12:00 ada: the password is x"); code != 0 {
		t.Fatal(errs)
	}
	out, errs, code := px("tail", "--router", router, "--room", "signed", "--since", "0", "--count", "1")
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if code != 0 || len(lines) != 2 || !strings.Contains(lines[0], " eve: hi") || !strings.Contains(lines[1], " eve: 12:00 ada:") {
		t.Errorf("%d, %q, %s", code, out, errs)
	}
}

func TestTailSinceBeyondEndNamesNewest(t *testing.T) {
	router := useSharedCluster(t, "since").router
	t.Parallel()
	for _, want := range []string{"px: --since 99: nothing has been said in #since yet\n", "px: --since 99: the newest in #since is 1\n"} {
		if out, errs, code := px("tail", "--router", router, "--room", "since", "--since", "99"); code != exitFailed || out != "" || errs != want {
			t.Errorf("%d, %s%swant %s", code, out, errs, want)
		}
		if _, errs, code := px("send", "--router", router, "--room", "since", "hello"); code != 0 {
			t.Fatal(errs)
		}
	}
}

// TestDrainDoesNotCreateSecret matters because a shard that later started in that directory would use the secret.
func TestDrainDoesNotCreateSecret(t *testing.T) {
	router, other := useSharedCluster(t).router, filepath.Join(t.TempDir(), "other")
	t.Parallel()
	for range 2 {
		if _, errs, code := px("drain", "--router", router, "--data", other, "s1"); code != exitFailed || !strings.Contains(errs, "holds no secret") {
			t.Errorf("%d, %s", code, errs)
		}
	}
	if _, err := os.Stat(other); !os.IsNotExist(err) {
		t.Errorf("%s: %v", other, err)
	}
}

// TestUpListensAndAdvertisesGivenAddress covers both the router and the shards.
func TestUpListensAndAdvertisesGivenAddress(t *testing.T) {
	t.Parallel()
	const host = "127.0.0.2"
	ln, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Skip("this system has one loopback address alone: ", err)
	}
	ln.Close()
	_, port, _ := net.SplitHostPort(freeAddr(t))
	here, everywhere := host+":"+port, net.JoinHostPort("", port) // The second is the wildcard address.
	for name, args := range map[string][]string{
		"one address, health for all":        {"--listen", here, "--http", ":0"},
		"all addresses":                      {"--listen", everywhere, "--advertise", host},
		"an address and port, a gossip port": {"--listen", everywhere, "--advertise", here, "--gossip", freeAddr(t)},
	} {
		up := start(t, append([]string{"up", "--no-client", "--shards", "2", "--data", t.TempDir(), "--http", "127.0.0.1:0"}, args...)...)
		if out, errs, code := px("send", "--router", here, "--room", "go", "hello"); code != 0 {
			t.Errorf("%s: %d, %s%s\n%s", name, code, out, errs, up.log())
		}
		if shard, _, _ := net.SplitHostPort(up.addr("client")); shard != host {
			t.Errorf("%s: %s", name, up.ready)
		}
		up.kill()
		<-up.exited
	}
}

// TestAltEnterInsertsNewline also checks that the text saved by a killed client's editor becomes the next client's
// draft.
func TestAltEnterInsertsNewline(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	term.editor("echo from the editor > \"$1\"\necho saved\nexec sleep 60\n") // saves, and keeps running
	router, w := term.openInOwnRoom("vera")
	w.typeText("one")
	w.keys("M-Enter")
	w.line("two")
	w.see("the message, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	if texts := storedTexts(t, router, "vera", 1); texts[0] != `one\ntwo` {
		t.Errorf("stored: %q", texts)
	}
	w.keys("M-e")
	w.seeText("saved")
	w.end(syscall.SIGHUP)
	w = term.client("again", 80, 24, "--router", router, "--user", "vera")
	w.seeText("vera ▸ from the editor")
	w.keys("C-q")
	w.awaitExit()
}

// TestEscapeSequencesDoNotSwallowInput types after Alt keys and after a paste, in a terminal that sends Alt as an ESC
// prefix.
func TestEscapeSequencesDoNotSwallowInput(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	_, w := term.openInOwnRoom("walt")
	w.keys("M-_", "M-]", "M-^", "M-X")
	w.typeText("hello")
	w.seeText("walt ▸ hello")
	term.tmux("set-buffer", " \x1b]0;you \x1b")
	term.tmux("paste-buffer", "-p", "-t", "walt")
	w.typeText("there")
	w.seeText("walt ▸ hello ]0;you there")
	w.keys("C-q")
	w.awaitExit()
}
