package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/resources/testkit/testlevel"
)

// seePreviews waits until the room has exactly the previews with these texts.
func (p *tab) seePreviews(texts string) {
	p.t.Helper()
	p.await(fmt.Sprintf("$$('#rows .linked > :last-child').map(e => e.textContent).join(' ') === %q", texts))
}

// TestLongWebPreviewAccess has two users of one gateway read the same links, in open pages and after a reload.
func TestLongWebPreviewAccess(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const board = "board~k3f9q2x7"
	c := startTeam(t, t.TempDir(), []string{"s1"})
	url, chromium, ctx := startWeb(t, c.dir, c.router).addr("url"), startChromium(t), t.Context()
	ada := registerUsers(t, c.router, "ada")["ada"]
	drainEvents(ada)
	mia, otto := chromium.signUp(url, "mia"), chromium.signUp(url, "otto")
	c.must(ada.Create(ctx, board, ""))
	first, second := postAll(t, ada, board, "first"), postAll(t, ada, board, "second")
	c.must(ada.Invite(ctx, "mia", board))
	// A message's links are fetched in order, so the last preview shows that the shard has decided about the others.
	postAll(t, ada, "general", strings.Join([]string{
		linktext.Permalink(url, board, first), linktext.Permalink("", board, second),
		linktext.Permalink(url, "random", postAll(t, ada, "random", "public")),
	}, " "))

	for _, step := range []struct {
		name      string
		apply     func() error
		mia, otto string
	}{
		{"outsider beside a member", func() error { return nil }, "first second public", "public"},
		{"edit", func() error { return ada.Edit(ctx, board, first, "**edited**") }, "edited second public", "public"},
		{"deletion", func() error { return ada.Delete(ctx, board, second) }, "edited public", "public"},
		{"invitation", func() error { return ada.Invite(ctx, "otto", board) }, "edited public", "edited public"},
		{"removal", func() error { return ada.SetFact(ctx, board, comms.Fact{Key: "role.mia"}) }, "public", "edited public"},
		{"expiry", func() error {
			err := ada.SetFact(ctx, board, comms.Fact{Key: comms.FactKeeps, Value: "1000"})
			await(t, "the messages to expire", func() bool {
				page, _ := ada.History(ctx, comms.History{Room: board, From: 1, Limit: 1})
				return page.First > first
			})
			otto.reload() // An open page takes until its next refresh; see TestPreviewIsRefreshed.
			return err
		}, "public", "public"},
	} {
		t.Log(step.name)
		c.must(step.apply())
		for page, want := range map[*tab]string{mia: step.mia, otto: step.otto} {
			page.seePreviews(want)
			page.reload()
			page.seePreviews(want)
		}
	}
}

// shortcut presses Ctrl and a key, for which the browser runs an editing command.
func (p *tab) shortcut(key string, modifiers int) {
	event := params{"type": "rawKeyDown", "key": key, "windowsVirtualKeyCode": strings.ToUpper(key)[0], "modifiers": withCtrl | modifiers}
	p.do("Input.dispatchKeyEvent", event)
	event["type"] = "keyUp"
	p.do("Input.dispatchKeyEvent", event)
}

// paste copies the two forms of a text to the clipboard, and pastes it.
func (p *tab) paste(html, plain string, modifiers int) {
	p.eval(fmt.Sprintf(`document.addEventListener('copy', e => {
		e.preventDefault()
		e.clipboardData.setData('text/html', %q)
		e.clipboardData.setData('text/plain', %q)
	}, {once: true})`, html, plain))
	p.shortcut("c", 0)
	p.shortcut("v", modifiers)
}

func checkPasting(t *testing.T, p *tab) {
	seeInput := func(want string) { p.await(fmt.Sprintf("$('#input').value === %q", want)) }
	const active = `<style>a{color:red}</style><script>a()</script><img src=missing onerror=a()><code style="color:red">c</code>`
	if got := p.pasted(clipboard{active, "c"}); got != "`c`" {
		t.Errorf("%s is pasted as %q, want only the code", active, got)
	}
	const cells, tabs = "<table><tr><td>Region<td>Errors<tr><td>Europe<td>12</table>", "Region\tErrors\nEurope\t12"
	const table = "\n| Region | Errors |\n| --- | --- |\n| Europe | 12 |\n"
	p.typeText("Today:")
	p.paste(cells, tabs, 0)
	seeInput("Today:" + table)
	p.shortcut("z", 0)
	seeInput("Today:" + tabs)
	p.shortcut("a", 0)
	p.paste(cells, tabs, withShift)
	p.paste(cells, tabs, 0)
	seeInput(tabs + table)
	p.shortcut("a", 0)
	p.paste(cells, tabs, 0)
	seeInput(table[1:])
	p.press("Enter", 0)
	p.see("#rows th", "Errors")
}

func TestLongWebWritingAndSharing(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, c := loadAxe(t), startTeam(t, t.TempDir(), []string{"s1"})
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url"), "ada")
	p.eval(axe + ";0")
	noor := registerUsers(t, c.router, "noor", "zoltan")["noor"]
	drainEvents(noor)
	checkPasting(t, p)

	const code = "// Retry up to three times.\nfor i := range 3 {\n\tlog.Print(\"attempt <b>\", i)\n}"
	seq := postAll(t, noor, "general", "```go\n"+code+"\n```", "Still open:\n- the alert\n  - and its runbook\n- the notes")
	c.must(noor.React(t.Context(), "general", seq, "🎉"))
	p.see("pre .keyword", "range")
	if got := p.eval("getSelection().selectAllChildren($('#rows pre')); getSelection().toString()"); got != code {
		t.Errorf("the code is copied as %q, want %q", got, code)
	}
	p.eval("navigator.clipboard.writeText = async text => { window.written = text }; 0")
	p.click("[data-do=copy-code]", "")
	p.await(fmt.Sprintf("window.written === %q", code))
	p.click("#rows .text", "Still open")
	p.click("[data-panel=message]", "")
	p.see("dialog .hint", "noor")
	checkView(t, p, "reactions")
	p.click("[data-do=close]", "")

	p.say("/private launch")
	p.see("#start", "#launch")
	p.attachFile("plan.txt", []byte("plan"))
	p.say("We ship on **Monday** at nine, unless the error rate in Europe is still above one percent.")
	p.seeStored("Monday")
	p.say("/share noor for you")
	p.see("#notice", "private")
	await(t, "the link in a new conversation", func() bool {
		facts, _ := noor.Facts(t.Context(), "@noor")
		return strings.Contains(fmt.Sprint(facts), "ada+noor")
	})
	p.click("#rows .text", "Monday")
	p.click("[data-panel=message]", "")
	p.click("[data-panel=share]", "")
	p.see("dialog", "is private")
	checkView(t, p, "share-finder")
	p.say("zoltan") // a colleague who is in none of the user's rooms
	p.see("#share-with", "zoltan")
	p.click("#share button", "Change")
	p.eval("$('#query').select()")
	p.say("#gen")
	p.see("#share-with", "general")
	p.typeText("The date is set")
	checkView(t, p, "share")
	p.press("Enter", 0)
	p.see("#notice", "#general")
	p.click("#rooms a", "general")
	p.see(".linked", "ship on Monday")
	p.see(".linked .file", "1 file")
	p.await("$('article:has(.linked) .text > span').textContent === 'The date is set'")
	checkView(t, p, "reading")

	p.click(".divider button", "")
	p.see("dialog form", "Go")
	checkView(t, p, "date")
	p.click("dialog form button", "")
	p.see("[data-target]", "")
	p.click(".linked", "")
	p.see("#header", "launch")
	p.see("[data-target]", "Monday")
}
