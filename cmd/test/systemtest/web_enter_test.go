package systemtest

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// openRoomWithNames opens a room whose members have names that begin like everyday words, and returns these names.
func openRoomWithNames(t *testing.T) (d dialogDesk, usernames, nameWords []string) {
	tabs := openTwoTabs(t)
	tabs.openNew(inHall, false)
	tabs.tabs[1].close()
	d = dialogDesk{tabs, tabs.tabs[0]}
	for _, member := range [][2]string{{"megan", "Megan Cole"}, {"ian", "Ian Ito"}, {"usha", "Noa Soto"}, {"ito", "Ian Inman"}} {
		user, name := member[0], member[1]
		s := d.register(client.Options{Routers: []string{d.router}, User: user, Key: newKey(t)})
		d.must(s.ChangeName(t.Context(), comms.ChangeName{User: user, Do: comms.SetDisplayName, Value: name}))
		tabs.post(user, inHall, "hello")
		d.see("#rows", name)
		usernames = append(usernames, user)
		nameWords = append(append(nameWords, user), strings.Fields(name)...)
	}
	d.click("#input", "")
	return d, usernames, nameWords
}

// awaitCompletions waits until the page has the responses to all that it has asked.
func (p *tab) awaitCompletions() {
	p.t.Helper()
	p.await("import(new URL('connection.js', $('script[src]').src)).then(m => m.isAnswered())")
}

// expectNewest waits until the input is empty, and the user's newest message is stored and displayed with a text.
func (d dialogDesk) expectNewest(want string) {
	d.tab.t.Helper()
	d.seeInput("")
	d.twoTabs.await("the message "+want, func() bool {
		texts := d.current(inHall).order
		return texts[len(texts)-1] == want
	})
	d.tab.await(pageOutboxIsEmpty)
}

func TestLongWebEnterPostsASentenceAsTyped(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d, usernames, nameWords := openRoomWithNames(t)
	for _, seed := range carelessSeeds(t, 1, 1) {
		random := rand.New(rand.NewPCG(seed, 0))
		oneOf := func(texts ...string) string { return texts[random.IntN(len(texts))] }
		sentences := []string{"@megan call me", "@megan got it", "@ian i"}
		for range 3 {
			word := oneOf(nameWords...)
			mention := oneOf("", "so ", "(") + "@" + oneOf(usernames...) + oneOf(" ", ", ", ": ")
			sentences = append(sentences, mention+oneOf("", "ask ")+word[:1+random.IntN(len(word))])
		}
		for i := range 2 * len(sentences) {
			sentence, latency := sentences[i/2], time.Duration(i%2)*300*time.Millisecond
			d.link.setDelay(latency / 2)
			// Enter finds the list of the whole sentence, that of its start, or none.
			enter := func(text string) {
				listed := len(text) - random.IntN(2)
				t.Logf("seed %d, latency %v: %q, with the list for %q", seed, latency, text, text[:listed])
				d.typeText(text[:listed])
				if i < 6 || random.IntN(4) > 0 {
					d.awaitCompletions()
				}
				d.pressEach(text[listed:])
				d.press("Enter", 0)
				d.expectNewest(text)
			}
			enter(sentence)
			d.press("ArrowUp", 0)
			d.seeInput(sentence)
			d.eval("$('#input').select()")
			enter("now " + sentence)
		}
	}
}

func TestLongWebNamesCompleteWhenTheUserMeansThem(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d, _, _ := openRoomWithNames(t)
	for _, c := range []struct{ text, keys, want string }{
		{"@meg", "<Enter>", "@megan "},
		{"@Noa S", "<Enter>", "@usha "},
		{"@ian call me", "<Tab>", "@ian call megan "},
		{"@ian call me", "<ArrowDown>|<Enter>", "@ian call megan "},
		{"@Ian In", "<Enter>", "@ito "},
		{"@ian in", "<Tab>", "@ito "},
	} {
		d.typeText(c.text)
		d.awaitCompletions()
		d.tab.await("!$('#completions').hidden")
		d.performAll(c.keys)
		d.seeInput(c.want)
		d.eval("$('#input').select()")
	}

	t.Log("Enter on the outdated list of a name sends the plain word that has followed it")
	d.typeText("@meg")
	d.see("#completions [aria-selected=true]", "megan")
	d.link.hold()
	d.typeText("an C")
	d.press("Enter", 0)
	d.link.repair()
	d.expectNewest("@megan C")
}
