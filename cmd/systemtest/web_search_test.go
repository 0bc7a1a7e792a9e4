package systemtest

import (
	"testing"
)

func TestWebFormattingSearchAndReplies(t *testing.T) {
	c := useSharedCluster(t, "web-words")
	t.Parallel()
	wilma := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#web-words", "wilma")
	wilma.say("> the **build** of _João_ ~~passed~~ failed in snake_case")
	wilma.seeStored("failed in snake_case")
	wilma.see("#rows blockquote b", "build")
	wilma.see("#rows blockquote i", "João")
	wilma.see("#rows blockquote s", "passed")

	wilma.press("ArrowUp", 0)
	wilma.press("r", 0)
	wilma.say("mine")
	wilma.seeStored("mine")
	wilma.press("ArrowUp", 0)
	wilma.press("ArrowUp", 0)
	wilma.press("Enter", 0)
	wilma.click("dialog button", "Show replies")
	wilma.see(".results", "mine")
	wilma.see("dialog .hint", "1 found")
	wilma.press("Escape", 0)

	wilma.click("#input", "")
	wilma.say("/search fail joao from:wilma")
	wilma.see(".results mark", "João")
	wilma.see(".results mark", "fail")
}
