package systemtest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestFromFirstRunToFirstMessage enters a name and a message, then pastes 30 lines, which become one message.
func TestFromFirstRunToFirstMessage(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	w := term.client("ada", 80, 24, "--router", router)
	w.seeText("Which name do you want?")
	w.line("ada")
	w.seeText("no messages yet")
	w.seeRegistered("ada")
	w.line("hello from a real terminal")
	w.see("the first message, stored", func(screen string) bool {
		return strings.Contains(screen, "hello from a real") && marks(screen, "✓") == 1
	})
	var lines []string
	for i := range 30 {
		lines = append(lines, fmt.Sprintf("line %d of what was pasted", i+1))
	}
	term.tmux("set-buffer", strings.Join(lines, "\n"))
	term.tmux("paste-buffer", "-p", "-t", "ada")
	w.seeText("Paste 30 lines as one message")
	w.keys("Enter")
	w.seeText("ada ▸ line 25 of what was pasted") // the end of the paste, with the cursor
	w.keys("Enter")
	w.see("the paste, stored and folded", func(screen string) bool {
		return strings.Contains(screen, "line 6 of what was pasted") && strings.Contains(screen, "… 24 more lines ✓") && marks(screen, "✓") == 1
	})
	w.keys("S-Up")
	w.seeText("Enter opens")
	w.keys("Enter")
	w.seeText("line 19 of what was pasted")
	w.keys("NPage")
	w.seeText("line 30 of what was pasted")
	if texts := storedTexts(t, router, "general", 2); len(texts) != 2 || strings.Count(texts[1], `\n`) != 29 {
		t.Errorf("stored: %q", texts)
	}
	w.keys("C-q")
	w.awaitExit()
	w = term.client("again", 80, 24) // reconnects to the last router
	w.seeText("line 6 of what was pasted")
	w.line("/whoami")
	w.see("the router", func(screen string) bool { return strings.Contains(words(screen), "router "+router) })
	w.keys("C-q")
	w.awaitExit()
}

// TestLineModeReturnsToEachUsersLastServer uses two clusters from one home directory.
func TestLineModeReturnsToEachUsersLastServer(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	startServerOf := func(user string) string {
		dir := t.TempDir()
		startShard(t, dir, "s1")
		router := startRouter(t, dir).addr("client")
		term.client(user, 80, 24, "--user", user, "--router", router).seeRegistered(user)
		return router
	}
	first := startServerOf("ada")
	term.client("cy", 80, 24, "--plain", "--user", "cy").seeText("you are in #general") // A new user gets ada's server.
	second := startServerOf("bob")
	term.client("visit", 80, 24, "--plain", "--user", "ada", "--router", second).seeText("you are in #general")

	for user, router := range map[string]string{"ada": first, "cy": first, "bob": second} {
		w := term.client(user+"-again", 120, 24, "--plain", "--user", user)
		w.seeText("using --router " + router)
		w.seeText("you are in #general")
		w.line(user + " is back")
		awaitOutput(t, t.TempDir(), 0, user+" is back", "tail", "--no-follow", "--router", router, "general")
	}
}

// TestMissingCAFileOfLastRouterIsExplained covers a saved CA path, as after trying TLS with a self-signed certificate.
// The command line does not mention that file.
func TestMissingCAFileOfLastRouterIsExplained(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	state := filepath.Join(filepath.Dir(term.socket), "XDG_STATE_HOME", "positivity-exchange")
	if err := errors.Join(os.MkdirAll(state, 0o700), os.WriteFile(filepath.Join(state, "routers"), []byte("127.0.0.1:1\n/missing.pem\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	w := term.open("ada", 120, 24, pxBinary()+" client; exec cat")
	w.see("what to do", func(screen string) bool {
		return strings.Contains(words(screen), "the last used router, 127.0.0.1:1, is missing") && strings.Contains(words(screen), "another router with --router")
	})
}

// TestClientAppliesConfiguration checks that the configured room opens on the first run and the last room later, and
// that highlight words count as mentions.
func TestClientAppliesConfiguration(t *testing.T) {
	router := useSharedCluster(t, "first", "last").router
	t.Parallel()
	term := newTerminal(t)
	config := filepath.Join(t.TempDir(), "client.toml")
	if err := os.WriteFile(config, []byte("room = \"first\"\nhighlight = [\"s4\"]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"--config", config, "--user", "uma", "--router", router}
	w := term.client("first", 80, 24, args...)
	w.seeText(" #first  ")
	w.line("/join last")
	w.seeText(" #last  ")
	w.keys("C-q")
	w.awaitExit()
	w = term.client("second", 80, 24, args...)
	w.seeText(" #last  ")
	// The client joins each room separately. A mention that arrives earlier only appears in its room.
	w.line("/join first")
	w.see("#first, joined", func(screen string) bool {
		return strings.Contains(screen, " #first  ") && strings.Contains(screen, "no messages yet")
	})
	w.line("/join last")
	w.seeText(" #last  ")
	if _, errs, code := px("send", "--router", router, "--room", "first", "S4 is back"); code != 0 {
		t.Fatal(errs)
	}
	w.seeText("@1")
}

// TestLineModeAsksForAndRemembersName applies to terminals only; through a pipe, the user is a guest.
func TestLineModeAsksForAndRemembersName(t *testing.T) {
	router := useSharedCluster(t).router
	t.Parallel()
	term := newTerminal(t)
	w := term.client("first", 80, 24, "--plain", "--router", router)
	w.seeText("Username (leave empty")
	w.line("Not A Name")
	w.seeText("is not a valid username")
	w.line("una")
	w.seeText("* you are in #general")
	w.line("/whoami")
	w.seeText("* you are una")
	w.line("/quit")
	w.awaitExit()

	w = term.client("second", 80, 24, "--plain", "--router", router)
	w.seeText("* you are in #general")
	w.line("/whoami")
	w.seeText("* you are una")
	w.line("/quit")
	w.awaitExit()

	pipe := exec.Command(pxBinary(), "client", "--plain", "--router", router)
	pipe.Env = append(os.Environ(), term.env...)
	pipe.Stdin = strings.NewReader("/whoami\n")
	if out, err := pipe.CombinedOutput(); err != nil || !strings.Contains(string(out), "* you are ") || strings.Contains(string(out), "* you are una") {
		t.Errorf("through a pipe: %v, %s", err, out)
	}
}

// TestConfiguredThemeOverridesNoColor follows no-color.org. Without a theme the client has no colours, even if the process
// also runs the SSH gateway, whose users the variable does not affect.
func TestConfiguredThemeOverridesNoColor(t *testing.T) {
	router := useSharedCluster(t).router
	t.Parallel()
	term := newTerminal(t)
	term.env = append(term.env, "NO_COLOR=1")
	dir := t.TempDir()
	for theme, coloured := range map[string]bool{"auto": false, "dark": true, "ssh": false} {
		command := " client --user vic --router " + router + " --config " + filepath.Join(dir, theme)
		if theme == "ssh" {
			command = " up --user vic --listen 127.0.0.1:0 --http= --gossip 127.0.0.1:0 --ssh 127.0.0.1:0 --data " + filepath.Join(dir, "data")
		} else if err := os.WriteFile(filepath.Join(dir, theme), []byte("theme = \""+theme+"\"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		w := term.open(theme, 80, 24, "NO_COLOR=1 exec "+pxBinary()+command)
		w.see("the room, joined", regexp.MustCompile(`\d here`).MatchString) // There are no colours before this.
		if screen := term.tmux("capture-pane", "-e", "-p", "-t", theme); strings.Contains(screen, "\x1b[38;5;") != coloured {
			t.Errorf("%s: colours: %v\n%q", theme, !coloured, screen)
		}
		w.keys("C-q")
		if theme == "ssh" {
			w.keys("C-q") // confirms quitting
		}
		w.awaitExit()
	}
}
