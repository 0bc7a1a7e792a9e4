package systemtest

import (
	"encoding/json"
	"fmt"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// This file checks that a mention of the random user keeps its badge until it was on the screen or was dismissed.

// watchScript notes the mentions that are visible in any frame. The notes outlast a reload.
const watchScript = `(function watch() {
	for (const text of document.querySelectorAll('[data-seq] .text')) {
		const mention = text.textContent.match(/please see \d+/), box = text.getBoundingClientRect()
		const isUncovered = y => text.closest('[data-seq]').contains(document.elementFromPoint(box.x + 1, y))
		if (mention && text.checkVisibility() && [box.top + 1, box.bottom - 1].some(isUncovered)) {
			sessionStorage[mention[0]] = 'seen'
		}
	}
	requestAnimationFrame(watch)
})()`

func (u *randomUser) watchScreen() {
	u.page.do("Page.addScriptToEvaluateOnNewDocument", params{"source": watchScript})
	u.page.eval(watchScript)
}

// receiveMentions has a colleague mention the user in a room and in a thread, and sometimes post a screenful more.
func (u *randomUser) receiveMentions() {
	r := pickOne(u, slices.DeleteFunc(slices.Clone(u.rooms[:4]), func(r *userRoom) bool { return !r.listed })...)
	colleague, inRoom, inThread := u.colleagues[r.colleague], u.unique("please see "), u.unique("please see ")
	if r == u.room {
		u.awaitConnection()
		u.awaitListed() // Messages from before a join count as read.
	}
	u.note("  %s and %s in %s", inRoom, inThread, r.name)
	root := comms.Answer{User: r.colleague, Seq: postAll(u.t, colleague, r.name, "@ada "+inRoom)}
	_, err := colleague.PostRecord(client.Pending{
		Room: r.name, Content: root.Content("@ada " + inThread), Answers: root.Seq, InThread: true,
	})
	u.must(err)
	postAll(u.t, colleague, r.name, slices.Repeat([]string{"and so on"}, pickOne(u, 1, 1, 30))...)
	r.mentions = append(r.mentions, inRoom, inThread)
}

// checkBadges waits until each room's badge counts at least the mentions that were never on the screen.
func (u *randomUser) checkBadges() {
	u.awaitConnection()
	for _, r := range u.rooms {
		if len(r.mentions) == 0 {
			continue
		}
		mentions, err := json.Marshal(r.mentions)
		u.must(err)
		unseen := fmt.Sprintf("%s.filter(text => !sessionStorage[text])", mentions)
		badge := fmt.Sprintf(`parseInt($('#rooms [data-room="%s"] .for-user')?.textContent.replace('@', '') ?? 0)`, r.name)
		if !u.waitFor(func() bool { return u.sees(badge + " >= " + unseen + ".length") }) {
			u.t.Fatalf("%s has the badge %s, but the user has not seen %s", r.name, u.page.eval(badge), u.page.eval(unseen))
		}
	}
}

// markAsRead dismisses the room's unread messages, if the page offers that.
func (u *randomUser) markAsRead() {
	u.awaitConnection()
	if u.tryPoint(findElement("#missed [data-do=read]", ""), mouseOptions{}) {
		u.room.mentions = nil
	}
}
