package systemtest

import (
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebFormattingSearchAndReplies(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-words")
	t.Parallel()
	wynne := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#web-words", "wynne")
	wynne.say("> the **build** of _João_ ~~passed~~ failed in snake_case")
	wynne.seeStored("failed in snake_case")
	wynne.see("#rows blockquote b", "build")
	wynne.see("#rows blockquote i", "João")
	wynne.see("#rows blockquote s", "passed")

	wynne.press("ArrowUp", withShift)
	wynne.press("r", 0)
	wynne.say("mine")
	wynne.seeStored("mine")
	wynne.press("ArrowUp", withShift)
	wynne.press("ArrowUp", 0)
	wynne.press("Enter", 0)
	wynne.click("dialog button", "Open thread")
	wynne.see("#thread-rows", "mine")
	wynne.see("#thread-rows .summary h2", "1 reply")
	wynne.press("Escape", 0)

	wynne.click("#input", "")
	wynne.say("/search fail joao from:wynne")
	wynne.see(".results mark", "João")
	wynne.see(".results mark", "fail")
}

func TestLongWebSearchResultsStayWhileTheyAreOpened(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-seek", "web-far")
	t.Parallel()
	sendMessages(t, c.router, "web-far", "quokka plan https://example.org/plan", "quokka lunch")
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#web-seek", "web-seeker")
	p.resize(1280, 800)
	p.say("my quokka")
	p.seeStored("my quokka")
	p.click("[data-do=search]", "")
	p.typeText("quokka")
	p.see("#search .hint", "1 found")
	sendMessages(t, c.router, "web-seek", "a later quokka")
	p.see("#rows", "a later quokka")
	p.press("Enter", 0)
	p.see("#search .hint", "2 found")
	p.click("#search .check", "")
	p.see("#search .hint", "4 found")
	p.click(".results button", "plan")
	p.see("#header", "web-far")
	p.see("#rows", "quokka plan")
	p.see(".results [aria-current]", "plan")

	// A dialog does not end the search.
	p.click("[data-panel=room]", "")
	p.see("dialog", "Leave room")
	p.press("Escape", 0)
	p.click("#search-query", "")
	p.typeText(" from:me")
	p.see("#search .hint", "1 found")

	// A thread takes the pane's place until the user returns to the search.
	p.click("#rows .text", "quokka lunch")
	p.click("#rows [data-do=thread]", "")
	p.await("$('#thread').checkVisibility() && !$('#search').checkVisibility()")
	p.click("[data-do=search]", "")
	p.see("#search .hint", "1 found")

	p.resize(1000, 800)
	p.press("Escape", 0)
	p.click("[data-do=search]", "")
	p.typeText("quokka")
	p.click(".results button", "quokka lunch")
	p.resize(390, 844)
	p.click("#to-results button", "Back to results")
	p.click(".results button", "my quokka")
	p.see("#header", "web-seek")
	p.await("$('#input').checkVisibility() && !$('#search').checkVisibility()")
	p.eval("history.back()")
	p.await("$('.results button').checkVisibility()")
	p.click("#search [data-do=close-search]", "")
	p.await("$('#input').checkVisibility() && !$('#to-results').checkVisibility()")
}
