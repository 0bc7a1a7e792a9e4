package systemtest

import (
	"testing"

	"positivity-exchange/resources/testlevel"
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
	wynne.see("#thread-rows .summary", "1 reply")
	wynne.press("Escape", 0)

	wynne.click("#input", "")
	wynne.say("/search fail joao from:wynne")
	wynne.see(".results mark", "João")
	wynne.see(".results mark", "fail")
}
