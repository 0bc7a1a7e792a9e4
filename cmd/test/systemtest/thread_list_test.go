package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// answerFromThreads answers a thread whose root and reply are both unread, and both displayed in the room too. open
// chooses the row with a text in the list of threads.
func answerFromThreads(desk *desk, open func(text string)) {
	d := &placeDesk{desk: desk}
	root := d.post("bob", "#tea", "@ada which tea?")
	reply := client.Pending{Room: "tea", Content: comms.Answer{User: "bob", Seq: root}.Content("@ada oolong?"), Answers: root}
	_, err := d.sessions["bob"].SendRecord(d.t.Context(), reply)
	d.must(err)
	open("oolong?")
	d.types("sencha.")
	d.presses(keyEnter)
	d.awaitStored("sencha.", fmt.Sprint("tea/", root))
}

func TestRowOfThreadsOpensItsThread(t *testing.T) {
	testlevel.System(t)
	atTerminalDesk(t, func(d *desk) {
		answerFromThreads(d, func(text string) {
			d.types("/threads")
			d.presses(keyEnter)
			d.awaitSight("the row", func(s sight) bool { return strings.Contains(s.Everything, text) })
			d.presses(keyEnter)
		})
	})
}

func TestLongWebRowOfThreadsOpensItsThread(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newBrowserDesk(t)
	p := d.frontEnd.(chatPage).tab
	answerFromThreads(d, func(text string) {
		p.click("nav [data-panel=threads]", "")
		p.click(".results button", text)
	})
}
