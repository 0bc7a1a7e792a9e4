package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebThreadGetsItsKeysAndFiles(t *testing.T) {
	testlevel.Long(t)
	const room = "web-thread-input"
	c := useSharedCluster(t, room)
	t.Parallel()
	author := registerUsers(t, c.router, "web-threader")["web-threader"]
	drainEvents(author)
	root := comms.Answer{User: "web-threader", Seq: postAll(t, author, room, "the question")}
	for range 8 {
		postReply(t, author, room, root, strings.Repeat("a long answer ", 30))
	}
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#"+room, "web-dropper")
	p.eval("void $$('#rows .quote').at(-1).click()")
	p.see("#thread-rows .summary h2", "8 replies")

	p.await("(window.before = $('#thread-scroller').scrollTop) > 0")
	p.press("PageUp", 0)
	p.await("$('#thread-scroller').scrollTop < window.before")

	for _, pane := range []string{"room", "thread"} {
		p.eval(fmt.Sprintf(`{
			const dataTransfer = new DataTransfer()
			dataTransfer.items.add(new File(['text'], '%s.txt'))
			void $('#%[1]s .bar').dispatchEvent(new DragEvent('drop', {dataTransfer, bubbles: true}))
		}`, pane))
		p.await(fmt.Sprintf("$$('#%s #attachments input').map(field => field.value).join() === '%[1]s.txt'", pane))
	}
}
