package systemtest

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// loginCommands are the commands that choose between a guest, an account and the cluster secret. WHO is the identity.
var loginCommands = []string{
	"rooms --prefix general", "registration", "where general", "create made-by-WHO", "room general", "room " + loginBoard,
	"room general slow 5s", "room missing slow 5s", "delete --yes general 1", "delete --yes general 99", "audit --last 1",
	"invite list", "device list cy", "user export cy",
	"user reserve ada", "user block spam-WHO",
}

const loginBoard = "board~k3f9q2x7"

var update = flag.Bool("update", false, "rewrite testdata/login_choice.golden")

// TestLoginChoiceMatchesGolden pins each command's output and exit status for a guest, a user, an operator and the cluster
// secret. PX_USER_BINARY selects the px that runs the commands, and -update rewrites the golden file.
func TestLoginChoiceMatchesGolden(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	homes := map[string]string{"guest": t.TempDir(), "bob": t.TempDir(), "ada": t.TempDir(), "secret": t.TempDir()}
	prepare := func(home string, args ...string) { awaitOutput(t, home, 0, "", append(args, "--router", router)...) }
	prepare(homes["ada"], "user", "register", "ada")
	prepare(homes["bob"], "user", "register", "bob")
	prepare(homes["secret"], "operator", "add", "ada", "--data", dir)
	cy := connectWithKey(t, "cy", newKey(t), router)
	if err := errors.Join(cy.Create(t.Context(), loginBoard, ""), cy.Invite(t.Context(), "bob", loginBoard)); err != nil {
		t.Fatal(err)
	}
	awaitOutput(t, homes["bob"], 0, "", "send", "--router", router, "--user", "bob", "--room", "general", "hello")

	varying := regexp.MustCompile(`/\S*Test\S+|\d[\d.:T+-]*\b|"(key|pub)":"[^"]*"`)
	var got strings.Builder
	for _, access := range []string{"public", "private"} {
		prepare(homes["secret"], "access", access, "--yes", "--data", dir)
		if access == "private" {
			awaitOutput(t, homes["guest"], 1, "", "rooms", "--router", router)
		}
		for _, line := range loginCommands {
			for _, who := range []string{"guest", "bob", "ada", "secret"} {
				args := append(strings.Fields(strings.ReplaceAll(line, "WHO", who+"-"+access)), "--router", router)
				if who == "secret" {
					args = append(args, "--data", dir)
				} else if who != "guest" {
					args = append(args, "--user", who)
				}
				cmd := exec.Command(cmp.Or(userBinary, pxBinary()), args...)
				cmd.Dir, cmd.Env = homes[who], append(os.Environ(), "HOME="+homes[who], "XDG_STATE_HOME="+homes[who])
				stdout, stderr, code := runCommand(cmd)
				stderr = waitingNotice.ReplaceAllString(stderr, "")
				if name := args[0]; name == "device" || name == "audit" || name == "user" { // These list times and device names.
					stdout = fmt.Sprint("empty: ", stdout == "", "\n")
				}
				text := strings.Join(strings.Fields(varying.ReplaceAllString(stdout+stderr, "N")), " ")
				fmt.Fprintf(&got, "%s | %s | %s | %d | %s\n", access, line, who, code, text)
			}
		}
	}
	const path = "testdata/login_choice.golden"
	if *update {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	wantLines := strings.Split(string(want), "\n")
	for i, line := range strings.Split(got.String(), "\n") {
		if wanted := wantLines[min(i, len(wantLines)-1)]; line != wanted {
			t.Errorf("got  %s\nwant %s", line, wanted)
		}
	}
}

func TestCommandsActAsTheBotOfTheToken(t *testing.T) {
	t.Parallel()
	team, path := startBotTeam(t), filepath.Join(t.TempDir(), "report.txt")
	team.must(os.WriteFile(path, []byte("report"), 0o600))
	room := team.createRoom("reports")
	byAda := team.say(room, 0, "not the bot's").Seq
	for _, c := range []struct {
		line string
		code int
	}{
		{"send --room reports --file " + path, 0},
		{"send --room reports --id nightly-7 hello", 0},
		{fmt.Sprint("edit reports ", byAda+2, " edited"), 0},
		{fmt.Sprint("react reports ", byAda, " :eyes:"), 0},
		{fmt.Sprint("delete --yes reports ", byAda), 1}, // The cluster secret is readable, but is not used.
		{"room reports slow 5s", 1},
	} {
		cmd := exec.Command(pxBinary(), strings.Fields(c.line)...)
		cmd.Env = append(os.Environ(), "PX_BOT_TOKEN="+team.token, "HOME="+t.TempDir(), "PX_ROUTER="+team.router, "PX_DATA="+team.dir)
		if _, stderr, code := runCommand(cmd); code != c.code {
			t.Errorf("px %s: got status %d, want %d: %s", c.line, code, c.code, stderr)
		}
	}
	if got := team.messages(room, "helpbot"); len(got) != 2 || got[0].File.Name != "report.txt" || got[1].Text != "edited" {
		t.Errorf("the bot's messages are %+v, want the file and the edited text", got)
	}
}
