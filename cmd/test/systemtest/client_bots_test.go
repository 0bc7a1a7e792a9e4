package systemtest

import (
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
)

func TestBotCommand(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	t.Cleanup(c.kill)
	startWeb(t, c.dir, c.router)
	users := registerUsers(t, c.router, "ada", "olga")
	c.withSecret(t, "operator add", "olga")
	clients := map[string]func(string, ...string) string{}
	for name, s := range users {
		drainEvents(s)
		clients[name] = linkDevice(t, pxBinary(), c.router, s)
	}
	run := func(user string, steps ...[2]string) {
		t.Helper()
		input := ""
		for _, step := range steps {
			input += step[0] + "\n"
		}
		out := clients[user](input, "client", "--plain", "--router", c.router, "--user", user)
		rest := out
		for _, step := range steps {
			_, after, found := strings.Cut(rest, step[1])
			if !found {
				t.Fatalf("%s: want %q in\n%s", step[0], step[1], out)
			}
			rest = after
		}
	}
	run("ada", [][2]string{
		{"/bot", "you have no bots"},
		{"/bot creat x", "usage: /bot create"},
		{"/bot create olga", "the name olga is taken"},
		{"/bot create helpbot Help Desk", "* pxbot_helpbot_"},
		{"/bot webhook typo nowhere", "#nowhere: "},
		{"/bot webhook alerts #general", "can post to #general as alerts"},
		{"/bot create spare", "/api/v4/users/me"},
		{"/bot revoke spare nothing", "no token or webhook with that name"},
		{"/bot revoke spare token", "is revoked"},
		{"/bot delete spare", "To confirm, enter /bot delete spare yes"},
		{"/bot delete spare yes", "is deleted"},
		{"/bot delete typo yes", "you have no bot named typo"},
		{"/bot creators operators", "operator"},
		{"/whois helpbot", "@helpbot: [bot] Help Desk"},
		{"/private board", "you are in #board"},
		{"/invite helpbot", "@ada can read what their bot helpbot reads"},
		{"/bot", "owned by ada; hook-general (posts to #general)"},
	}...)
	run("olga", [][2]string{
		{"/bot create helpbot", "belongs to ada"},
		{"/bot adopt helpbot yes", "only a bot that has stopped"},
		{"/bot creators operators", "Only operators can create bots."},
	}...)
	run("ada", [2]string{"/bot", "only operators can create bots on this server"})
	run("olga", [][2]string{
		{"/admin block ada", "ada is blocked. Their bots have stopped: alerts, helpbot."},
		{"/bot", "stopped, because"},
		{"/bot adopt helpbot", "it loses its tokens, its private rooms and its conversations"},
		{"/bot adopt helpbot yes", "You own the bot helpbot now"},
		{"/whois helpbot", "reads no private rooms or direct messages"},
		{"/admin audit", "olga adopted the bot helpbot"},
	}...)
	for _, do := range []string{"block", "delete"} {
		out, _ := pxInHome(t.TempDir(), "user", do, "ada", "--router", c.router, "--data", c.dir)
		if want := "the bots of ada have stopped: alerts;"; !strings.Contains(out, want) {
			t.Errorf("px user %s: got %q, want %q", do, out, want)
		}
	}
}

// TestStreamedAnswerInTerminals shows a bot's answer in the full-screen client and in line mode.
func TestStreamedAnswerInTerminals(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	t.Cleanup(c.kill)
	term := newTerminal(t)
	full := term.client("full", 80, 30, "--router", c.router, "--user", "ada")
	full.seeRegistered("ada")
	full.line("/bot create helpbot")
	token := regexp.MustCompile(`pxbot_helpbot_\w+`).FindString(full.seeText("Try it:"))
	helpbot, err := bot.Connect(t.Context(), c.router, token)
	if err != nil {
		t.Fatal(err)
	}
	defer helpbot.Close()
	full.line("/dm helpbot How full are the disks?")
	full.seeText("@ada can read what their bot helpbot reads")
	lines := term.client("lines", 200, 50, "--plain", "--router", c.router, "--user", "ada")
	lines.seeText("you are in #general")
	lines.line("/dm helpbot")
	lines.seeText("@ada can read what their bot helpbot reads")

	conversation := comms.Conversation("ada", "helpbot")
	seq := postAll(t, helpbot.Session, conversation, "…")
	for _, size := range []int{20, 95, 120, 150, 240, len(modelAnswer)} {
		if err := helpbot.Rewrite(t.Context(), conversation, seq, strings.ToValidUTF8(modelAnswer[:size], "")); err != nil {
			t.Fatal(err)
		}
	}
	full.seeText("df -h | grep /srv")
	full.seeText("[bot] Disk usage")
	if screen := lines.seeText("helpbot [bot]: df -h | grep /srv"); strings.Count(screen, "Disk usage") != 1 {
		t.Errorf("line mode prints more than the last edit:\n%s", screen)
	}
	lines.line("/users")
	lines.seeText("2 here: ada helpbot [bot]")

	lines.line("/bot delete helpbot yes")
	lines.seeText("is deleted")
	full.line("Are you there?")
	full.seeText("helpbot cannot read messages")
}
