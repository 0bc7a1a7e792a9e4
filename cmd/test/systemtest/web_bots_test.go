package systemtest

import (
	"net/http"
	"strings"
	"testing"

	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

const modelAnswer = "## Disk usage\n\nTwo hosts are **almost full**; see [the runbook](https://example.org/disks).\n\n" +
	"| Host | Used | State |\n|---|--:|---|\n| `db-1` | 91% | ❌ needs a larger volume this week |\n| `web-1` | 40% | ✅ fine |\n\n" +
	"### Next steps\n1. Remove old backups\n2. Check again:\n```sh\n# on each host\ndf -h | grep /srv\n```"

// TestLongWebBots lets a new member create a bot and a webhook in the browser.
func TestLongWebBots(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, c := loadAxe(t), startCluster(t)
	t.Cleanup(c.kill)
	url := startWeb(t, c.dir, c.router).addr("url")
	p := startChromium(t).signUp(url, "ada")
	drainEvents(registerUsers(t, c.router, "noor")["noor"])
	p.eval(axe + ";0")
	check := func(view string) { checkView(t, p, view) }
	openDialog := func() {
		p.click("#me", "")
		p.see("dialog", "this browser")
		p.click("[data-panel=bots]", "")
	}
	enter := func(text string) {
		p.click("dialog form input", "")
		p.eval("document.activeElement.select()")
		p.say(text)
	}
	secret := func(start string) string {
		p.see("dialog .code", start)
		return p.eval("$('dialog .code').textContent")
	}

	p.say("/private board")
	p.see("#rows", "made the room")
	openDialog()
	p.click("dialog button", "Create a bot")
	enter("noor")
	p.see("dialog .error", "the name noor is taken")
	p.await("$('dialog form input').value === 'noor'")
	p.click("dialog label + label input", "")
	p.typeText("Help Desk")
	check("bots-new")
	enter("helpbot")
	token := secret("pxbot_helpbot_")
	p.see("dialog .warning", "can read every public room")
	check("bots-token")
	p.click("dialog .primary", "Copy")
	p.see("dialog .primary", "Copied")
	example := strings.Fields(p.eval("$$('dialog .code')[1].textContent"))
	if status, body := request(t, "GET", example[len(example)-1], token, ""); status != http.StatusOK || !strings.Contains(body, "helpbot") {
		t.Errorf("%s: %d %s", example, status, body)
	}
	p.click("dialog button", "Done")
	p.click("dialog button", "All bots")
	p.click("dialog [data-text='show new-webhook']", "")
	enter("alerts")
	p.see("dialog .list", "board")
	check("bots-rooms")
	p.click("dialog .list button", "general")
	public := secret("/hook/")
	p.click("dialog button", "Done")
	p.click("dialog button", "Create a webhook")
	p.click("dialog .list button", "board")
	private := secret("/hook/")
	p.click("dialog button", "Done")
	p.see("dialog .list", "posts to #board")
	check("bots-one")
	p.click("[data-do=close]", "")

	for _, hook := range []string{public, private} {
		if status, body := request(t, "POST", hook, "", "@ada the backup has failed"); status >= 300 {
			t.Fatalf("posting to the webhook: %d %s", status, body)
		}
	}
	p.see("#header", "@ada can read what their bot alerts reads")
	p.see("#rows .mention header", "alerts bot")
	p.see("#rooms [data-room=general] .for-user", "@1")

	helpbot, err := bot.Connect(t.Context(), c.router, token)
	if err != nil {
		t.Fatal(err)
	}
	defer helpbot.Close()
	p.click("#input", "")
	p.say("/dm helpbot How full are the disks?")
	p.see("#header", "@ada can read what their bot helpbot reads")
	conversation := comms.Conversation("ada", "helpbot")
	seq := postAll(t, helpbot.Session, conversation, "…")
	for _, size := range []int{10, 95, 120, 150, 240, len(modelAnswer)} {
		if err := helpbot.Rewrite(t.Context(), conversation, seq, strings.ToValidUTF8(modelAnswer[:size], "")); err != nil {
			t.Fatal(err)
		}
	}
	p.see("#rows pre", "# on each host\ndf -h | grep /srv")
	p.see("#rows th", "Host")
	p.see("#rows header", "Help Desk @helpbot bot")
	check("bots-answer")

	p.click("#rooms a", "board")
	p.see("#rows", "the backup has failed")
	p.click("#header [data-panel=people]", "")
	p.see("dialog .warning", "their bot alerts")
	check("bots-people")
	p.click("[data-panel=add]", "")
	p.typeText("help")
	p.click("dialog [data-do=pick]", "Help Desk")
	p.see("dialog .warning", "@ada can read what their bot helpbot reads")
	check("bots-add")
	p.click("[data-do=close]", "")

	c.withSecret(t, "operator add", "ada")
	openDialog()
	p.click("dialog .choices button", "Only operators")
	p.see("dialog .choices [aria-pressed=true]", "Only operators")
	check("bots-list")
	p.click("dialog .list button", "helpbot")
	p.click("dialog .link", "Revoke")
	p.see("dialog .confirmation", "token of helpbot is revoked")
	p.click("dialog button", "Delete this bot")
	p.see("dialog .confirmation", "helpbot is deleted")
	p.click("[data-do=close]", "")
	p.click("#me", "")
	p.see("dialog", "this browser")
	p.click("[data-panel=admin]", "")
	p.click(".tabs button", "Audit log")
	for _, entry := range []string{
		"created a token for the bot helpbot", "created the bot alerts", "created a webhook for alerts",
		"restricted the creation of bots to operators", "revoked token of helpbot", "deleted the bot helpbot",
	} {
		p.see("dialog .list", "ada "+entry)
	}
	check("bots-audit")
}
