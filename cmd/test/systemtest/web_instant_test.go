package systemtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebAnswersWithoutServer holds the connection, so whatever appears meanwhile comes from the page.
func TestLongWebAnswersWithoutServer(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newBrowserDesk(t)
	page := d.frontEnd.(chatPage).tab
	release := func() {
		d.link.repair()
		d.link.setDelay(time.Second / 2)
	}
	seeTexts := func(selector, want string) {
		t.Helper()
		page.await(fmt.Sprintf("$$(%q).map(e => e.dataset.room ?? e.firstChild.textContent.trim()).join() === %q", selector, want))
	}

	d.link.hold()
	page.typeText("@bo")
	seeTexts("#completions [role=option]", "@bobby,@bob")
	release()
	page.see("#completions", "Bob Stone")
	seeTexts("#completions [aria-selected=true]", "@bobby")
	d.press(keyClear)

	page.typeText("@bob")
	page.see("#completions", "Bob Stone")
	page.press("ArrowDown", 0)
	seeTexts("#completions [aria-selected=true]", "@bobby")
	page.press("Enter", 0)
	page.await("$('#input').value === '@bobby '")
	d.press(keyClear)

	page.typeText("@")
	page.see("#completions", "Bob Stone")
	d.link.hold()
	page.typeText("Ston")
	seeTexts("#completions [role=option]", "@bobby,@bob")
	page.press("ArrowDown", 0)
	page.press("Enter", 0) // Both keys act on the displayed list.
	page.await("$('#input').value === '@bobby '")
	release()
	d.press(keyClear)

	d.link.hold()
	page.typeText("ask @alex") // The page knows that this is a complete username.
	page.press("Enter", 0)
	page.see(".unsent", "ask @alex")
	release()
	page.seeStored("ask @Alex Meyer")

	d.link.hold()
	d.press(keyFinder)
	page.typeText("te")
	seeTexts("#panel-body a", "tea,team")
	page.press("ArrowDown", 0)
	release()
	page.await("$('dialog.listed')")
	seeTexts("#panel-body a:nth-child(-n+2)", "tea,team")
	seeTexts("#panel-body a:focus", "tea")
	page.press("Enter", 0)
	page.see("#rows", "welcome")

	d.link.hold()
	page.eval("$('#rows article').focus()")
	page.click(".toolbar [data-do=react]", "👍")
	page.click(".reactions [aria-pressed=true]", "1")
	release()
	await(t, "the second click to undo the first", func() bool {
		history, _ := d.sessions["bob"].History(t.Context(), comms.History{Room: "tea", From: 1, Limit: comms.MaxPage})
		return slices.ContainsFunc(history.Records, func(rec comms.Record) bool {
			fact, _ := rec.Fields.Fact()
			reaction, is := fact.Reaction()
			return is && reaction.Back
		})
	})
	page.await("!$('.reactions')")

	d.link.hold()
	page.eval("$('#rows article').focus()")
	page.click(".toolbar [data-do=react]", "👍")
	page.see(".reactions [aria-pressed=true]", "1")
	release()
	page.await("$$('.reactions > *').length === 1 && $('.reactions [title]')") // Only the server names the users.

	d.link.hold()
	page.click(".reactions [aria-pressed=true]", "1")
	page.await("!$('.reactions > *').checkVisibility()")
	d.must(d.sessions["bob"].SetFact(t.Context(), "tea", comms.Fact{Key: comms.FactArchived, Value: "yes"}))
	release()
	page.see("#outbox .failed", "archived")
	page.see(".reactions [aria-pressed=true]", "1")
}
