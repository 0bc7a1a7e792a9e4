package systemtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/query"
)

// Over SSH, a stall delays the keys. At a local terminal, it delays the cluster's responses instead. This file compares
// the patient and the hurried run for that case, on a simulated clock.

// TestKeysOutlastAStalledCluster plays sequences whose effect has depended on latency.
func TestKeysOutlastAStalledCluster(t *testing.T) {
	const join, group = "/join news|<Enter>|", "/dm alex,pn7|<Enter>|one|<Enter>|"
	for name, keys := range map[string]string{
		"thread by number": join + "/thread #2 one|<Enter>|/dm ps42 private|<Enter>",
		"open a thread":    join + "/thread #2|<Enter>|one|<Enter>|two|<Enter>",
		"old thread":       "/join long|<Enter>|/thread #2|<Enter>|one|<Enter>|/dm ps42 private|<Enter>",
		"select a thread":  join + "<Shift-Up>|<Alt-T>|one|<Enter>",
		"reply":            join + "/reply #2 one|<Enter>|<Shift-Up>|<Shift-Up>|<Enter>|two|<Enter>",
		"react":            "<Alt-K>|news|<Enter>|<Shift-Up>|+1|<Enter>|one|<Enter>",
		"users":            join + "/users|<Enter>|one|<Enter>",
		"edit":             group + "<Shift-Up>|<Enter>| more|<Enter>|two|<Enter>|/edit three|<Enter>",
		"delete":           group + "two|<Enter>|/delete|<Enter>",
		"team":             "/dm alex,pn7|<Enter>|@news|<Tab>|one|<Enter>",
		"invited team":     "/private plans|<Enter>|/invite alex|<Enter>|@news|<Tab>|one|<Enter>|/invite bobby|<Enter>|@news|<Tab>|two|<Enter>",
		"search":           "<Ctrl-S>|coffee|<Enter>|one|<Enter>",
		"public search":    "<Ctrl-S>|<Tab>|headline|<Enter>|one|<Enter>",
		"input history":    group + "<Up>| again|<Enter>",
	} {
		t.Run(name, func(t *testing.T) {
			differential[keystroke]{play: playAtLocalTerminal}.check(t, keystrokes(kittyTerminal, keys)...)
		})
	}
}

// playAtLocalTerminal reports no stop, so both runs must store the same. The user has joined neither #news nor #long.
func playAtLocalTerminal(t *testing.T, steps []pacedStep[keystroke], isHurried bool) (result runResult) {
	const settlingTime = 5 * time.Second // also exceeds the time after which the client shows that keys wait
	atTerminalDesk(t, func(d *desk) {
		d.createRooms("news", "long")
		d.post("alex", "#news", "a headline")
		d.post("alex", "#long", strings.Fields(strings.Repeat("filler ", 120))...)
		for _, user := range []string{"alex", "bobby"} {
			_, err := query.PersonalFacts(d.t.Context(), d.sessions[user])
			d.must(err)
			d.must(d.sessions["bob"].Invite(d.t.Context(), user, "news"))
		}
		time.Sleep(time.Minute) // The router caches the members of rooms.
		term := d.frontEnd.(*simulatedTerminal)
		if isHurried {
			d.link.hold()
		}
		for _, s := range steps {
			term.send(s.step)
			if !isHurried {
				time.Sleep(settlingTime)
			}
		}
		time.Sleep(settlingTime)
		d.link.repair()
		d.link.setDelay(800 * time.Millisecond) // The responses then arrive in different frames.
		time.Sleep(time.Minute)
		result.stored, result.screen = d.storedItems(), strings.Join(term.rows(), "\n")
	})
	hasFirstWord := func(item storedItem) bool { return slices.Contains(strings.Fields(item.text), "one") }
	if !isHurried && !slices.ContainsFunc(result.stored, hasFirstWord) { // Two runs that both fail would be equal.
		t.Errorf("the word \"one\" is not stored:\n%s", result.screen)
	}
	return result
}

func (term *simulatedTerminal) send(k keystroke) {
	events := make(chan tcell.Event, len(k.encode()))
	tcell.NewInputProcessor(events).ScanUTF8([]byte(k.encode()))
	for len(events) > 0 {
		key := (<-events).(*tcell.EventKey)
		term.inject(key.Key(), key.Rune(), key.Modifiers())
	}
}
