package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebAdministration(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startCluster(t)
	t.Cleanup(c.kill)
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url"), "ada")
	c.withSecret(t, "operator add", "ada")
	users := registerUsers(t, c.router, "noor", "kofi")
	for _, s := range users {
		drainEvents(s)
	}
	link := administerInBrowser(t, c, p, users, func(string, ...func()) {})

	kofi := p.chromium.newBrowser().open(link)
	kofi.click("#login-button", "")
	kofi.click("#me", "kofi")
	kofi.see("dialog .warning", "The operator ada recovered this account")
}

// administerInBrowser lets the operator ada use every section of the Administration dialog, and handle a forged report.
// It calls check on each view, and returns the link with which she has recovered the account kofi.
func administerInBrowser(t *testing.T, c *cluster, p *tab, users map[string]*client.Session, check func(string, ...func())) string {
	c.withSecret(t, "access", "--yes", "--recovery", "operators")
	submit := func(form, text string) {
		p.click("dialog :is(form[data-text^='"+form+"'], [data-command='"+form+"']) input", "")
		p.eval("document.activeElement.select()")
		p.say(text)
	}
	shownLink := func(kind string) string {
		p.see("dialog .code", kind)
		return p.eval("$('dialog .code').textContent")
	}
	p.click("#me", "")
	p.see("dialog", "this browser")
	p.click("[data-panel=admin]", "")
	p.see("dialog .list", "kofi")

	p.click(".tabs button", "Invitations")
	submit("invitations", "5")
	_, code, _ := strings.Cut(shownLink("#invite="), "#invite=")
	check("admin-invitations")
	eve, err := client.Connect(t.Context(), client.Options{Routers: []string{c.router}, User: "eve", Key: newKey(t), Claim: true, Code: code})
	if err != nil {
		t.Fatal(err)
	}
	defer eve.Close()
	drainEvents(eve)
	spam := postAll(t, eve, "general", "Cheap pills, today only")
	direct := comms.Conversation("ada", "noor")
	postAll(t, users["noor"], direct, fmt.Sprintf("report: #general %d, kofi: Something rude", spam))
	if err := users["noor"].Invite(t.Context(), "ada", direct); err != nil {
		t.Fatal(err)
	}
	p.see("dialog .list", "of 5 used")

	p.click(".tabs button", "Settings")
	submit("name", "Chess Club")
	p.see(".confirmation", "named Chess Club")
	p.click(".choices button", "By invitation")
	p.see(".choices [aria-pressed=true]", "By invitation")
	p.see("dialog", "No backup has been recorded")
	check("admin-settings")
	p.click("[data-do=close]", "")

	p.click("#rooms a", "noor")
	p.see(fmt.Sprintf(".report a[href='#general/%d']", spam), "Open message")
	check("report-row")
	p.click(".report button", "")
	p.see(".reported", "Cheap pills")
	p.see("dialog .warning", "names kofi, but eve wrote")
	check("report")
	p.click("dialog button", "Delete this message")
	p.see(".reported", "was deleted")
	submit("report", "spam")
	p.see(".confirmation", "eve is blocked. An invitation from ada is still active")
	p.click("[data-do=close]", "")

	p.click("#me", "")
	p.see("dialog", "this browser")
	p.click("[data-panel=admin]", "")
	p.see("dialog .list button", "invited by ada")
	check("admin-members")
	p.click("dialog .list button", "blocked")
	p.click("dialog button", "Unblock")
	p.see(".confirmation", "eve is unblocked")
	p.click(".tabs button", "Invitations")
	// The list may be redrawn between two scripts, so one script finds the row and its button.
	p.await("window.revoke = " + findElement("dialog .list > div", "of 5 used") + ".querySelector('.link').dataset.text")
	p.click("dialog [data-text='"+p.eval("revoke")+"']", "Revoke")
	p.await("$('.confirmation')?.textContent.includes('revoked') && !$('dialog').textContent.includes('of 5 used')")
	p.click(".tabs button", "Members")
	p.see("dialog .list", "noor")
	submit("members", "kof")
	p.await("$$('#panel-body .list button').length === 1")
	p.click("dialog .list button", "kofi")
	p.see("dialog button", "Recover this account")
	check("admin-member")
	var width, height int
	if _, err := fmt.Sscan(p.eval("innerWidth + ' ' + innerHeight"), &width, &height); err != nil {
		t.Fatal(err)
	}
	p.resize(390, 500)
	p.click("dialog button", "Recover this account")
	link := shownLink("#link=kofi.")
	p.seeInView("dialog .code", link)
	p.saveScreenshot("admin-recovery-phone")
	p.eval("void (navigator.clipboard.writeText = async () => {})")
	p.click("dialog button", "Copy link")
	p.see("dialog[open] button", "Copied")
	p.resize(width, height)
	p.see("dialog .profile", "recovered by ada")
	check("admin-recovery")

	p.click(".tabs button", "Storage")
	p.see("dialog .list", "All private rooms")
	check("admin-storage")

	p.click(".tabs button", "Audit log")
	for _, entry := range []string{"recovered the account kofi", "blocked eve", "deleted messages in #general", "set the registration policy to invited"} {
		p.see("dialog .list", "ada "+entry)
	}
	check("admin-audit")
	p.click("[data-do=close]", "")
	return link
}
