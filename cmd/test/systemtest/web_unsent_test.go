package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebReactionsAndVotesSurviveAReload(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inHall, false)
	d.tabs[1].close()
	p := d.tabs[0]
	p.eval("$('#input').focus()")
	p.say("/poll Lunch? | soup | salad")
	p.see(".answer", "salad")
	message := fmt.Sprintf(`#rows [data-seq="%d"]`, d.first[inHall]+1)
	d.must(d.sessions[randomUserName].React(t.Context(), d.rooms[inHall], d.first[inHall]+1, "🎉"))
	p.see(message+" .reactions [aria-pressed=true]", "🎉")

	d.shard.kill()
	p.click(message+" .reactions button", "🎉")
	p.eval(fmt.Sprintf("$('%s article').focus()", message))
	p.click(".toolbar [data-do=react]", "👍")
	p.click(".answer", "soup")
	p.click(".answer", "salad")
	p.click(".answer", "soup")
	p.reload()
	d.startShard()
	p.see(message+" .reactions [aria-pressed=true]", "👍")
	p.await("!Object.keys(localStorage).some(key => key.startsWith('px.out.'))")

	var got []string
	for _, rec := range d.history(t.Context(), d.sessions["bob"], d.rooms[inHall]) {
		for _, reaction := range rec.Fields.Reactions() {
			got = append(got, strings.ReplaceAll(reaction.Emoji, "\ufe0f", ""))
		}
	}
	if want := []string{"👍", "2\u20e3"}; !slices.Equal(got, want) {
		t.Errorf("got the reactions %q, want %q", got, want)
	}
}

func TestLongWebUnconfirmedSettingIsListedAfterAReload(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inBoard, false)
	d.tabs[1].close()
	p := d.tabs[0]
	p.click("#header [data-panel=room]", "")
	p.await(`$('select[data-run="/slow"]')`)
	d.shard.kill()
	p.selectOption("/slow", "10s")
	p.reload()
	d.startShard()
	p.see("#outbox .failed", "Not confirmed")
	p.click("#outbox [data-do=retry]", "")
	p.await("!$('#outbox > *')")
}

func TestLongWebFailedTextReturnsToItsPlace(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inHall, false)
	p, root := d.tabs[0], d.first[inHall]+1
	d.enter(0, fmt.Sprintf("/thread #%d", root))
	p.await("$('#thread').contains($('#input'))")
	p.see("#thread-rows", "old")
	d.unplug()
	d.enter(0, "for the thread")
	p.click("[data-do=close-thread]", "")
	d.enter(0, "for the room")
	d.set(inHall, comms.FactArchived, "yes")
	d.repair()
	p.await("$$('#outbox .failed').length === 2")
	d.set(inHall, comms.FactArchived, "")
	p.await("$('#input').checkVisibility()")

	for _, c := range []struct{ text, pane string }{{"for the thread", "#thread"}, {"for the room", "#room"}} {
		p.click("#outbox .failed [data-do=recall]", "")
		p.seeInput(c.text)
		p.await(fmt.Sprintf("$(%q).contains($('#input'))", c.pane))
		p.press("Enter", 0)
		p.seeInput("")
	}
	d.awaitTexts(fmt.Sprintf("old a b c %s #%d: for the thread for the room", randomUserName, root))
}
