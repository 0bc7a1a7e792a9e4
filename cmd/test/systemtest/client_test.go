package systemtest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// TestPlainClient runs the line-mode client through pipes.
func TestPlainClient(t *testing.T) {
	router := useSharedCluster(t, "pipes").router
	t.Parallel()
	client := exec.Command(pxBinary(), "client", "--plain", "--router", router, "--user", "ada", "--room", "pipes")
	client.Stdin = strings.NewReader("hello\n/fly\n//slash\n/me waves\n/where\n/list gen\n/goto 1\n/goto 2020-01-01\n/goto soon\n/msg #tea hi\n/create new-room All of us\n/msg #pipes from afar\n/msg pipes a secret\nand more\n")
	out, err := client.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "the remaining input was not sent") { // A guest cannot send a direct message.
		t.Fatalf("%v: %s", err, out)
	}
	for _, want := range []string{"* you are in #pipes, 1 here", "#pipes ada: hello\n", "unknown command /fly", "#pipes ada: /slash\n", "#pipes * ada waves\n", "* #general: Everything", "* /goto requires a message number or a date", "px user register --router " + router + " ada\n", "\n* you are not in #tea: /join it first\n", "* you are in #new-room, 1 here: All of us\n", "#pipes ada: from afar\n"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("%q is missing in\n%s", want, out)
		}
	}
	// Either shard may own the room: on a busy machine, the other may be declared dead.
	if !regexp.MustCompile(`(?m)^\* #pipes is served by s[12] at `).Match(out) {
		t.Errorf("/where does not name a shard in\n%s", out)
	}
	// The lines of /goto have sequence numbers. New messages can arrive between them.
	shown := strings.Join(regexp.MustCompile(`(?m)^#pipes \d.*\n`).FindAllString(string(out), -1), "")
	if want := strings.Repeat("#pipes 1 ada: hello\n#pipes 2 ada: /slash\n#pipes 3 * ada waves\n", 2); shown != want {
		t.Errorf("/goto showed\n%sinstead of\n%sin\n%s", shown, want, out)
	}
	stored, _, code := px("tail", "--router", router, "--room", "pipes", "--since", "0", "--count", "4", "--json")
	if code != 0 || strings.Count(stored, `"kind":"message"`) != 4 || strings.Contains(stored, "fly") {
		t.Errorf("stored: %s", stored)
	}
}

// TestCommandsReportSlowConnection runs the commands concurrently, because each prints its notice only after a delay.
func TestCommandsReportSlowConnection(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	nowhere := freeAddr(t)
	all := map[*process]string{} // values are router addresses
	for _, args := range []string{"client --plain", "status", "rooms", "where go", "create go", "send --room go", "tail --room go", "drain s1 --data " + t.TempDir()} {
		for _, addr := range []string{silent.Addr().String(), nowhere} {
			p, _, err := spawn(t, exec.Command(pxBinary(), append(strings.Fields(args), "--router", addr)...))
			if err != nil {
				t.Fatal(err)
			}
			all[p] = addr
		}
	}
	for p, addr := range all {
		awaitLog(t, p, "px: connecting to "+addr+"\n")
		p.signal(syscall.SIGINT)
		<-p.exited
	}
}

func TestConfigAcceptsRoomWithHash(t *testing.T) {
	router := useSharedCluster(t, "configured").router
	t.Parallel()
	config := filepath.Join(t.TempDir(), "client.toml")
	if err := os.WriteFile(config, []byte("room = \"#configured\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, code := pxWithInput("hello\n", "client", "--plain", "--config", config, "--router", router); code != 0 || !strings.Contains(out, "* you are in #configured, ") {
		t.Errorf("%d, %s", code, out)
	}
}

// TestLineModeContinuesIfDefaultRoomIsClosed also checks that a script fails if it names the closed room, because its input was
// meant for that room.
func TestLineModeContinuesIfDefaultRoomIsClosed(t *testing.T) {
	c := useSharedCluster(t, "shut", "ajar")
	t.Parallel()
	if _, errs, code := px("room", "--router", c.router, "--data", c.dir, "shut", "close"); code != 0 {
		t.Fatal(errs)
	}
	config := filepath.Join(t.TempDir(), "client.toml")
	if err := os.WriteFile(config, []byte("room = \"shut\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"client", "--plain", "--config", config, "--router", c.router}
	out, code := pxWithInput("/join ajar\nhello\n", args...)
	if code != 0 || !strings.Contains(out, "* #shut was deleted, and its name cannot be used again\n* /rooms finds other rooms") || !strings.Contains(out, "* you are in #ajar") {
		t.Errorf("a script: %d, %s", code, out)
	}
	if out, code = pxWithInput("/join ajar\nhello\n", append(args, "--room", "shut")...); code != exitFailed || !strings.Contains(out, "cannot be used again: the remaining input was not sent") {
		t.Errorf("a script that names the room: %d, %s", code, out)
	}
	w := newTerminal(t).client("lines", 80, 24, append(args[1:], "--user", "ajay")...)
	w.seeText("* #shut was deleted")
	w.line("/join ajar")
	w.seeText("* you are in #ajar")
	w.line("/quit")
	w.awaitExit()
}

func TestConfigurationCommands(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "client.toml")
	sample, _, code := px("client", "--print-config")
	if code != 0 || !strings.Contains(sample, "router = ") {
		t.Fatalf("print: %d, %s", code, sample)
	}
	if err := os.WriteFile(path, []byte(sample), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, errs, code := px("client", "--check-config", "--config", path); code != 0 {
		t.Errorf("what is printed does not pass the check: %s%s", out, errs)
	}
	if out, errs, code := px("client", "--check-config", "--config", path, "--profile", "nope"); code != exitFailed || out != "" || !strings.Contains(errs, "no [profiles.nope]") {
		t.Errorf("a profile that there is not: %d, %s%s", code, out, errs)
	}
	none := exec.Command(pxBinary(), "client", "--check-config")
	none.Env = append(os.Environ(), "XDG_CONFIG_HOME="+t.TempDir())
	if out, err := none.CombinedOutput(); err != nil || !strings.HasPrefix(string(out), "no configuration file at ") {
		t.Errorf("none: %v, %s", err, out)
	}
	for text, want := range map[string]string{
		"router = 7":                    "router",
		"# there\nrouter = \"a:b:c\"":   "client.toml, line 2: invalid router address \"a:b:c\"; use host:port",
		"colour = true":                 `"colour"`,
		"[keys]\n\"Alt-J\" = \"dance\"": "dance",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, errs, code := px("client", "--check-config", "--config", path)
		if code != exitFailed || !strings.Contains(errs, want) || strings.Count(errs, "\n") != 1 {
			t.Errorf("%q: %d, %q", text, code, errs)
		}
	}
}
