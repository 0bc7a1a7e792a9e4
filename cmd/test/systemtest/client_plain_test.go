package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLineModeRegistersTypedName(t *testing.T) {
	router := useSharedCluster(t, "lines").router
	t.Parallel()
	term := newTerminal(t)
	send := []string{"send", "--router", router, "--user", "lou", "--room", "lines", "I am lou"}
	w := term.client("lines", 80, 24, "--plain", "--router", router, "--room", "lines")
	w.seeText("Username (leave empty")
	w.line("lou")
	w.seeText("registered lou")
	w.seeText("* you are in #lines")
	if out, code := pxInHome(t.TempDir(), send...); code != exitFailed || !strings.Contains(out, "the name lou is registered to another user") {
		t.Errorf("another user says it: %d, %s", code, out)
	}
	if out, code := pxInHome(strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), send...); code != 0 {
		t.Errorf("lou says it in a script: %d, %s", code, out)
	}
	w.seeText("#lines lou: I am lou")
	w.line("/quit")
	w.awaitExit()
}

func TestLineModeUsesReservedNameAsGuest(t *testing.T) {
	t.Parallel()
	term, c := newTerminal(t), useSharedCluster(t)
	if out, code := pxInHome(t.TempDir(), "user", "--data", c.dir, "--router", c.router, "reserve", "typed-bot"); code != 0 {
		t.Fatalf("%d, %s", code, out)
	}
	w := term.client("lines", 80, 24, "--plain", "--router", c.router)
	w.seeText("Username (leave empty")
	w.line("typed-bot")
	w.seeText("cannot register the name")
	w.seeText("* you are in #general")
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

func TestLineModeEditsLongLines(t *testing.T) {
	router := useSharedCluster(t, "long-lines").router
	t.Parallel()
	w := newTerminal(t).client("lines", 80, 24, "--plain", "--router", router, "--user", "longwriter", "--room", "long-lines")
	w.seeText("* you are in #long-lines")
	start := strings.Repeat("word ", 1200)
	w.typeText(start + "rom 12")
	w.keys("Left", "Left", "Left", "Left", "o", "Enter")
	await(t, "the whole line", func() bool {
		out, _ := pxInHome(t.TempDir(), "tail", "--router", router, "--room", "long-lines", "--no-follow", "--json")
		return strings.Contains(out, start+"room 12")
	})
}
