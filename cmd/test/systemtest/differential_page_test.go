package systemtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// This file runs the differential test against the web client.

func TestLongKeysAtRandomInPage(t *testing.T) {
	testlevel.Long(t)
	pageDifferential(t).run(t, 2)
}

func TestSoakSameKeysInPage(t *testing.T) {
	testlevel.Soak(t)
	pageDifferential(t).run(t, 200)
}

// TestLongKeysInAStallInPage plays sequences whose effect has depended on latency.
func TestLongKeysInAStallInPage(t *testing.T) {
	testlevel.Long(t)
	for name, steps := range map[string]string{
		"group":      openGroup + "awong|<Enter>|pn7|<Enter>|alex|<Enter>|[[data-do=unpick][data-text=pn7]]|[.picked .primary]|one|<Enter>",
		"removal":    openGroup + "awong|<Enter>|…pn7|<Enter>|…[[data-do=unpick][data-text=pn7]]|<Enter>|one|<Enter>",
		"completion": "ask @won|<Tab>|about it|<Enter>|and @pn|<Enter>|too|<Enter>|<ArrowUp>|!|<Enter>",
		"new room":   "<Ctrl-k>|alex|<ArrowDown>|<ArrowDown>|<Enter>|one|<Enter>|:smil|<Tab>|two|<Enter>",
		"same room":  "/join tea|<Enter>|one|<Enter>|[#rooms a[data-room=tea]]|two|<Enter>",
		"early Tab":  "one|<Enter>|/topic |<Tab>|two words|<Enter>",
		"edits":      "one|<Enter>|<ArrowUp>|!|<Enter>|<ArrowUp>|?|<Enter>|/edit two|<Enter>|<ArrowUp>|.|<Enter>|three|<Enter>",
		"edit there": "[#rooms a[data-room=tea]]|one|<Enter>|/edit two|<Enter>|[#rooms a[data-room=general]]|three|<Enter>",
		"team in DM": "/dm ps42|<Enter>|one|<Enter>|@tea|<Tab>|two|<Enter>|/dm pn7|<Enter>|ask @won|<Tab>|<Enter>",
		"closed":     "/help|<Enter>|<Escape>|do not|<Enter>|/search x|<Enter>|<Escape>|deploy|<Enter>",
		"dialogs":    "/rooms|<Enter>|te|<ArrowDown>|<ArrowDown>|<Enter>|one|<Enter>|" + openShare + "ps42|<Enter>|two|<Enter>",
	} {
		t.Run(name, func(t *testing.T) { pageDifferential(t).check(t, pageSteps(steps)...) })
	}
}

// Sequences that open a dialog.
const (
	openGroup = "[#rooms [data-panel=direct]]|[dialog [data-panel=group]]|"
	openShare = "<Shift-ArrowUp>|<Enter>|[dialog [data-panel=share]]|"
)

// pageStep is a key by its name in keyboard.js, a click on the first match of a CSS selector, or some text.
type pageStep struct {
	key, click, text string
	followsPause     bool // the hurried run also waits for the screen before this step
	isHidden         bool // the patient run has skipped the step, so the hurried run must too
	followsStop      bool // the patient run has performed it with a failure on the screen
}

func (s pageStep) String() string {
	name := cmp.Or(s.key, s.click, strconv.Quote(s.text))
	if s.followsPause {
		return "pause, then " + name
	}
	return name
}

// pageSteps parses a sequence such as "hello|<Enter>|[#send]". A step that begins with "…" follows a pause.
func pageSteps(sequence string) (all []pageStep) {
	for part := range strings.SplitSeq(sequence, "|") {
		part, followsPause := strings.CutPrefix(part, "…")
		switch {
		case strings.HasPrefix(part, "<"):
			all = append(all, pageStep{key: part[1 : len(part)-1], followsPause: followsPause})
		case strings.HasPrefix(part, "["):
			all = append(all, pageStep{click: part[1 : len(part)-1], followsPause: followsPause})
		case part != "":
			all = append(all, pageStep{text: part, followsPause: followsPause})
		}
	}
	return all
}

func pageDifferential(t *testing.T) differential[pageStep] {
	source, err := os.ReadFile("../../../client/web/static/keyboard.js")
	if err != nil {
		t.Fatal(err)
	}
	keys := []string{"Escape", "Backspace", "ArrowUp"}
	for _, found := range regexp.MustCompile(`(?m)^\t'([\w-]+)': `).FindAllSubmatch(source, -1) {
		// Which room is unread depends on what has been displayed, and so on latency.
		if key := string(found[1]); key != "Alt-a" && !strings.HasPrefix(key, "Alt-Shift") {
			keys = append(keys, key)
		}
	}
	generate := func(random *rand.Rand) []pageStep { return generatePageSteps(random, keys) }
	return differential[pageStep]{generate: generate, play: playInPage, parallel: 3}
}

// generatePageSteps strings phrases together. Uniformly random keys would rarely store anything.
func generatePageSteps(random *rand.Rand, keys []string) []pageStep {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	var sequence string
	for range 3 {
		sequence += pick(
			"{any}", "{word}{any}", "{word}<Enter>{any}", "{word}<Enter>|<ArrowUp>", "{word}<Enter>|/edit ",
			"[#rooms a[data-room={room}]]",
			"<Ctrl-k>{query}{move}<Enter>", "/rooms|<Enter>{query}{move}<Enter>", "/dm {name}|<Enter>", "/join {room}|<Enter>{any}",
			pick("/help", "/search x", "/pins", "/mentions")+"|<Enter>|<Escape>",
			"@{query}<Tab>", "@{query}{move}<Enter>", "#{room}|<Tab>", "/dm {query}<Tab>", ":smil|<Tab>",
			openGroup+"{pick}{pick}{pick}{confirm}", openGroup+"{pick}{pick}{pick}{unpick}{confirm}",
			"/private {word}<Enter>|[#header [data-panel=people]]|[dialog [data-panel=add]]{pick}{pick}{unpick}{confirm}",
			"[#rooms [data-panel=browse]]|"+pick("tea", "team", "gen")+"|{move}<Enter>", "@tea|<Tab>", "@team please|<Tab>",
			"[#header [data-panel=people]]{query}<Enter>|<Escape>", "/status {word}<Enter>", "[#me]|[[data-panel=edit-profile]]|<Escape>",
			openShare+"{query}<Enter>", "<Shift-ArrowUp>|"+pick("r", "t", "<ArrowUp>|r"), "[#add-emoji]|tea|<Enter>",
		) + "{word}<Enter>|"
	}
	words, picked := 10, ""
	name := func() string { return pick("alex", "awong", "bob", "bobby", "pn7", "ps42") }
	sequence = regexp.MustCompile(`\{.*?\}`).ReplaceAllStringFunc(sequence, func(field string) string {
		switch strings.Trim(field, "{}") {
		case "word":
			words++
			return fmt.Sprintf("|%s%d|", pick("apple", "olive", "pear", "quince", "vanilla"), words)
		case "name":
			return name()
		case "room":
			return pick("tea", "team", "general")
		case "query":
			return "|" + pick("alex", "wong", "bob", "sharma", "ps4", "nair", "team", "gen") + "|"
		case "move":
			return pick("", "", "<ArrowDown>|", "<ArrowDown>|<ArrowDown>|")
		case "pick":
			picked = name()
			return "|" + pick(picked+"|<Enter>", confusableNames()[picked]+"|<Enter>", "[[data-do=pick][data-text="+picked+"]]") + "|"
		case "unpick":
			return "|[[data-do=unpick][data-text=" + picked + "]]|"
		case "confirm":
			return pick("<Enter>", "[.picked .primary]")
		default:
			return "|<" + pick(keys...) + ">|"
		}
	})
	return withRandomPauses(random, pageSteps(sequence))
}

// withRandomPauses adds pauses to half of the sequences. A user who never pauses acts only on lists that are missing, and
// rarely on one that her last step has outdated.
func withRandomPauses(random *rand.Rand, steps []pageStep) []pageStep {
	if random.IntN(2) == 0 {
		for i := range steps {
			steps[i].followsPause = random.IntN(3) == 0
		}
	}
	return steps
}

// JavaScript expressions about the page.
const (
	pageIsQueueing = `$('#type-ahead')?.hidden === false`
	pageHasStopped = `(!!$('[data-destination=failed], .failed') || !$('#question').hidden)`
	// pageIsBusy does not notice a dialog of release 0.8.0 that is still loading.
	pageIsBusy = pageIsQueueing + ` || !!$('#type-ahead') && !!$('dialog[open]:not(.listed)') || $('#question').hidden &&
		Object.entries(localStorage).some(([key, value]) => key.startsWith('px.out.') && !JSON.parse(value).failure)`
)

func playInPage(t *testing.T, steps []pacedStep[pageStep], isHurried bool) (result runResult) {
	d := newBrowserDesk(t)
	p := d.frontEnd.(chatPage).tab
	p.eval(`new MutationObserver(() => window.changedAt = Date.now()).observe(document, {subtree: true, childList: true, attributes: true})`)
	catchUp := func() {
		await(t, "the data in flight", d.link.isEmpty)
		p.settle()
	}
	catchUp()
	if isHurried {
		playHurriedly(d.link, steps, func(s pageStep) {
			if s.isHidden {
				return
			}
			// A user clicks only what is on the screen, and reads a failure before she goes elsewhere.
			lacksTarget := s.click != "" && p.eval(fmt.Sprintf("%s || !$(%q)", pageIsQueueing, s.click)) == "true"
			if s.followsPause || lacksTarget {
				d.link.whileRepaired(catchUp)
			}
			if s.text != "" || s.key == "Enter" || s.followsStop || p.eval(pageHasStopped) == "false" {
				p.perform(s)
			} else if p.eval("$('dialog').open") == "true" { // The later text assumes this step, and must not choose a room.
				p.press("Escape", 0)
			}
		})
	} else {
		isStuck := false
		for i, s := range steps {
			if steps[i].step.isHidden = isStuck || (s.step.click != "" && !p.canClick(s.step.click)); steps[i].step.isHidden {
				continue
			}
			steps[i].step.followsStop = p.eval(pageHasStopped) == "true"
			if s.step.key == "Enter" && p.eval("$('#context').innerText.includes('Editing') || /^.edit /.test($('#input').value)") == "true" {
				result.replaced = append(result.replaced, d.storedItems()...)
			}
			p.perform(s.step)
			p.settle()
			// The finder stays open if nothing matches, and takes all later keys. An early Enter closes it, and fails.
			isStuck = s.step.key == "Enter" && p.eval("$('dialog').open && $('dialog').innerText.includes('No room or user has')") == "true"
		}
	}
	catchUp()
	result.stored, result.screen = d.storedItems(), p.eval("document.body.innerText.replace(/\\n+/g, ' | ') + $('#input').value")
	result.hasStopped = p.eval(pageHasStopped) == "true"
	result.recoverable = p.eval("Object.values(localStorage).join(' ') + ' ' + $('#query').value")
	first := slices.IndexFunc(steps, func(s pacedStep[pageStep]) bool { return s.step.text == "" && s.step.key != "Enter" })
	result.counts = first >= 0 && slices.ContainsFunc(steps[first:], func(s pacedStep[pageStep]) bool {
		return isStoredWord(s.step.text, result.stored)
	})
	return result
}

// settle waits until the page has no work left, and has not changed for a while.
func (p *tab) settle() {
	p.t.Helper()
	p.eval("window.changedAt = Date.now()")
	p.await("Date.now() - window.changedAt > 100 && !(" + pageIsBusy + ")")
}

func (p *tab) canClick(selector string) bool {
	return p.eval(fmt.Sprintf(`!!$(%q)?.checkVisibility() && $('dialog').open === $('dialog').contains($(%[1]q))`, selector)) == "true"
}

// perform skips a click on a control that is not displayed.
func (p *tab) perform(s pageStep) {
	p.t.Helper()
	switch {
	case s.click != "":
		if p.canClick(s.click) {
			p.click(s.click, "")
		}
	case s.text != "":
		chatPage{tab: p}.write(s.text)
	default:
		name, modifiers := s.key, 0
		for prefix, bit := range map[string]int{"Ctrl-": withCtrl, "Alt-": withAlt, "Shift-": withShift} {
			if strings.Contains(s.key, prefix) {
				name, modifiers = strings.Replace(name, prefix, "", 1), modifiers+bit
			}
		}
		p.press(name, modifiers)
	}
}
