package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// fill replaces the text in the dialog's field for a command.
func (p *tab) fill(command, text string) {
	p.t.Helper()
	p.click("dialog [data-command='"+command+"'] input", "")
	p.eval("document.activeElement.value = ''")
	p.typeText(text)
}

func TestLongWebFormsPollsAndCalls(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, c := loadAxe(t), startCluster(t)
	t.Cleanup(c.kill)
	ada := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url"), "ada")
	c.withSecret(t, "operator add", "ada")
	ada.eval(axe + ";0")
	bob := registerUsers(t, c.router, "bob")["bob"]
	drainEvents(bob)
	submit := func() {
		ada.click("dialog form > button", "")
		ada.await("!$('dialog').open")
	}
	expectProfile := func(status string) {
		t.Helper()
		got, err := bob.UserStatus(t.Context(), "ada")
		if err != nil || got.Job != "Designer" || got.Text != status || got.Until != 0 {
			t.Fatalf("got %+v, %v, want a designer with the status %q and no end", got, err, status)
		}
	}

	t.Log("the last Save wins, even while the script for forms is loading")
	ada.click("#me", "")
	ada.await("$('.status input')")
	ada.eval(`for (const text of 'abcdefgh') { $('.status input').value = text; $('form[data-save]').requestSubmit() }; ''`)
	ada.await("!$('dialog').open")
	if got, err := bob.UserStatus(t.Context(), "ada"); got.Text != "h" {
		t.Fatalf("got the status %q, %v, want h", got.Text, err)
	}

	t.Log("a rejected field keeps the others, and a new status drops the old end")
	ada.say("/status lunch for 30m")
	ada.click("#me", "")
	ada.await("$('.old-end')")
	ada.click("dialog [data-panel=edit-profile]", "")
	ada.fill("/profile name", "bob")
	ada.fill("/profile job", "Designer")
	ada.fill("/status", "At home")
	ada.press("Enter", 0)
	ada.await("$('#rejection') && document.activeElement.value === 'bob'")
	ada.fill("/profile name", "Ada King")
	submit()
	expectProfile("At home")
	ada.click("#me", "")
	ada.fill("/status", "")
	submit()
	expectProfile("")

	t.Log("a field that is chosen during a slow Save gets its text")
	ada.click("#me", "")
	ada.fill("/status", "At")
	ada.hold("WebSocket.prototype", "send")
	ada.click("dialog form > button", "")
	ada.press("Tab", 8) // with Shift
	ada.click(".status input", "")
	ada.say(" work")
	ada.release()
	ada.await("!$('dialog').open")
	expectProfile("At work")

	t.Log("a retyped value is saved, although the dialog has not learned of a change meanwhile")
	ada.click("#me", "")
	ada.fill("/status", "Out")
	ada.eval(`{ const field = $('.status input'); field.defaultValue = field.value; field.form.requestSubmit() }; ''`)
	ada.await("!$('dialog').open")
	expectProfile("Out")

	t.Log("calls")
	ada.seeNone("[data-run='/call']")
	ada.click("#me", "")
	ada.click("[data-panel=admin]", "")
	ada.click(".tabs button", "Settings")
	ada.fill("name", "Acme")
	ada.fill("calls", "https://meet.example.org/")
	ada.press("Enter", 0)
	ada.see("dialog .error", "must look like")
	ada.say("{id}")
	ada.see(".confirmation", "Calls use")
	ada.see("#team", "Acme")
	ada.click("[data-do=close]", "")
	ada.eval("void (window.open = url => window.opened = url)")
	ada.click("[data-run='/call']", "")
	ada.see("#rows .call", "meet.example.org")
	ada.await("window.opened === $('.call a').href && opened.startsWith('https://meet.example.org/')")

	t.Log("a poll in a thread keeps the focus and its votes")
	ada.click("#rows .avatar", "")
	ada.click(".toolbar [data-do=thread]", "")
	ada.see("#thread-rows .call", "Join")
	ada.clickTool("#add-poll")
	ada.await("$('.fields input:focus')")
	ada.typeText("Lunch?")
	ada.press("Tab", 0)
	ada.typeText("Pizza")
	ada.click("dialog form > button", "")
	ada.see("#rejection", "2 to 10 answers")
	ada.eval(`$('.fields textarea').value += '\nSushi'`)
	ada.eval(`{ // The poll is stored, but its outcome is lost.
		const send = WebSocket.prototype.send
		WebSocket.prototype.send = function(data) {
			send.call(this, data)
			if (!data.includes('/poll')) return
			WebSocket.prototype.send = send
			this.onmessage = null
			window.deafSocket = this
		}
	}; ''`)
	ada.click("dialog form > button", "")
	countPolls := func() int {
		page, _ := bob.History(t.Context(), comms.History{Room: "general", Before: comms.MaxSeq, Limit: 50})
		return strings.Count(fmt.Sprint(page.Records), "Poll: Lunch?")
	}
	await(t, "the stored poll", func() bool { return countPolls() == 1 })
	ada.eval("void deafSocket.close()")
	ada.see("#thread-rows .poll", "Sushi")
	ada.await(pageOutboxIsEmpty)
	if got := countPolls(); got != 1 {
		t.Fatalf("got %d polls after the retry, want 1", got)
	}
	ada.press("ArrowUp", 8) // with Shift
	ada.press("Tab", 0)
	ada.press("Enter", 0)
	cy := newTerminal(t).client("cy", 80, 24, "--router", c.router, "--user", "cy")
	cy.seeText("Join the call")
	cy.line("/thread")
	cy.seeText("[ ] 1. Pizza  1 vote")
	cy.line("/vote 1")
	cy.seeText("[x] 1. Pizza  2 votes")
	ada.see(".answer:has([aria-pressed=true]:focus)", "Pizza, votes: 2")
	ada.seeNone(".reactions, #rows .poll")
	checkView(t, ada, "poll")
	edit := func(change string) {
		ada.click("#input", "")
		ada.press("ArrowUp", 0)
		ada.eval("$('#input').value = $('#input').value" + change)
		ada.press("Enter", 0)
	}
	edit(` + '\n3️⃣ Soup'`)
	cy.seeText("3. Soup")
	ada.see(".poll", "Soup")
	edit(".replace('Pizza', 'Salad')")
	ada.see("#chat", "must keep their text")
	ada.see(".poll", "Pizza, votes: 2")

	if _, got, _ := px("where", "--router", c.router, "genral"); !strings.Contains(got, "did you mean #general?") {
		t.Errorf("px where genral: got %q, want a suggestion", got)
	}
}
