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
	pageDifferential(t, 2).run(t, 2)
}

func TestSoakSameKeysInPage(t *testing.T) {
	testlevel.Soak(t)
	pageDifferential(t, 3).run(t, 200)
}

// TestLongKeysInAStallInPage plays sequences whose effect has depended on latency.
func TestLongKeysInAStallInPage(t *testing.T) {
	testlevel.Long(t)
	d := pageDifferential(t, 1)
	for _, c := range []struct {
		name        string
		link        linkCondition
		steps, want string
	}{
		{"group", linkStalled,
			openGroup + "awong|<Enter>|pn7|<Enter>|alex|<Enter>|[[data-do=unpick][data-text=pn7]]|[.picked .primary]|one|<Enter>",
			"@alex,awong: one"},
		{"removal", linkStalled,
			openGroup + "awong|<Enter>|…pn7|<Enter>|…[[data-do=unpick][data-text=pn7]]|<Enter>|one|<Enter>", "@awong: one"},
		{"completion", linkStalled, completions, afterCompletions},
		{"completion offline", linkDown, completions, afterCompletions},
		{"Enter on an old list", linkStalled, "thanks @awo|<Enter>|one|<Enter>", "#general: thanks @awong one"},
		{"Enter on an exact name", linkStalled, "thanks @bob|<Enter>|one|<Enter>", "#general: thanks @bob; #general: one"},
		{"late completion", linkStalled, "@won|<Tab>|…one|<Enter>", "#general: @awong one"},
		{"new room", linkStalled,
			"<Ctrl-k>|alex|<ArrowDown>|<ArrowDown>|<Enter>|(oe)|<ArrowLeft>|n|<Enter>|:tada|<Tab>|two|<Enter>",
			"@awong: one; @awong: 🎉 two"},
		{"same room", linkStalled, "/jo|<Tab>|tea|<Enter>|one|<Enter>|[#rooms a[data-room=tea]]|two|<Enter>", "#tea: one; #tea: two"},
		{"early Tab", linkStalled, "one|<Enter>|/status |<Tab>|two words|<Enter>", "#general: one"},
		{"edits", linkStalled, repeatedEdits, afterRepeatedEdits},
		{"edits offline", linkDown, repeatedEdits, afterRepeatedEdits},
		{"reply offline", linkDown, "one|<Enter>|<Shift-ArrowUp>|r|two|<Enter>", "#general: one; #general: two (reply to 8)"},
		{"edit there", linkStalled,
			"[#rooms a[data-room=tea]]|one|<Enter>|/edit two|<Enter>|<ArrowUp>|!|<Enter>|[#rooms a[data-room=general]]|three|<Enter>",
			"#general: three; #tea: two!"},
		{"team in DM", linkStalled,
			"/dm ps42|<Enter>|one|<Enter>|@tea|<Tab>|two|<Enter>|/dm pn7|<Enter>|ask @won|<Tab>|<Enter>",
			"@pn7: ask @awong; @ps42: one; @ps42: @tea two"},
		{"closed", linkDown, "/help|<Enter>|<Escape>|do not|<Enter>|/search x|<Enter>|<Escape>|deploy|<Enter>",
			"#general: do not; #general: deploy"},
		{"failed command", linkStalled, "/dnd soon|<Enter>|one|<Enter>|two|…<Enter>", "#general: one; #general: two; stopped"},
		{"dialogs", linkStalled,
			"/rooms|<Enter>|te|<ArrowDown>|<ArrowDown>|<Enter>|one|<Enter>|" + openShare + "ps42|<Enter>|two|<Enter>",
			"#team: one; @ps42: two\n#team/4"},
	} {
		t.Run(c.name, func(t *testing.T) { d.expect(t, c.link, pageSteps(c.steps), c.want) })
	}
}

// Sequences that have the same outcome in a stall and in an outage.
const (
	completions = "ask @won|<Tab>|(or )|@shar|<Tab>|nw|<ArrowLeft>|o|<Enter>|<ArrowUp>|!|<Enter>|@zed|<Tab>|too|<Enter>|" +
		"and @pn|<Escape>|<Enter>|<ArrowUp>|7 @nai|<Tab>|<Enter>|@won|<Tab>|<Backspace>|der|<Enter>"
	afterCompletions = "#general: ask @awong or @ps42 now!; #general: @zed too; #general: and @pn7 @pn7; #general: @wonder"

	repeatedEdits = "one|<Enter>|<ArrowUp>|!|<Enter>|<ArrowUp>|?|<Enter>|two|<Enter>|/edit three|<Enter>|" +
		"a|<Enter>|/delete|<Enter>|b|<Enter>|/edit c|<Enter>|/delete|<Enter>|<ArrowUp>|.|<Enter>"
	afterRepeatedEdits = "#general: one!?; #general: three."
)

// Sequences that open a dialog.
const (
	openGroup = "[#rooms [data-panel=direct]]|[dialog [data-panel=group]]|"
	openShare = "<Shift-ArrowUp>|<Enter>|[dialog [data-panel=share]]|"
)

// pageStep is a key by its name in keyboard.js, a click on the first match of a CSS selector, or some text.
type pageStep struct {
	key, click, text string
	isPasted         bool
	needsServer      bool // in the patient run, the step has used a dialog or a selected message
	followsPause     bool // the hurried run also waits for the screen before this step
	isHidden         bool // the patient run has skipped the step, so the hurried run must too
	followsStop      bool // the patient run has performed it with a failure on the screen
}

func (s pageStep) String() string {
	name := cmp.Or(s.key, s.click, strconv.Quote(s.text))
	if s.isPasted {
		name = "paste " + name
	}
	if s.followsPause {
		return "pause, then " + name
	}
	return name
}

func (s pageStep) asksForRoom() bool {
	return regexp.MustCompile(`^(Ctrl-k|Alt-|#rooms |/dm|/join|/private|/rooms)`).MatchString(s.key + s.click + s.text)
}

// pageSteps parses a sequence such as "typed|(pasted)|<Enter>|[#send]". A step that begins with "…" follows a pause.
func pageSteps(sequence string) (all []pageStep) {
	for part := range strings.SplitSeq(sequence, "|") {
		part, followsPause := strings.CutPrefix(part, "…")
		switch {
		case strings.HasPrefix(part, "<"):
			all = append(all, pageStep{key: part[1 : len(part)-1], followsPause: followsPause})
		case strings.HasPrefix(part, "["):
			all = append(all, pageStep{click: part[1 : len(part)-1], followsPause: followsPause})
		case strings.HasPrefix(part, "("):
			all = append(all, pageStep{text: part[1 : len(part)-1], isPasted: true, followsPause: followsPause})
		case part != "":
			all = append(all, pageStep{text: part, followsPause: followsPause})
		}
	}
	return all
}

func pageDifferential(t *testing.T, parallel int) differential[pageStep] {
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
	idle := make(chan *chromium, parallel) // Concurrent runs must not share a clipboard.
	for range parallel {
		idle <- startChromium(t)
	}
	play := func(t *testing.T, steps []pacedStep[pageStep], isHurried bool) runResult {
		c := <-idle
		defer func() { idle <- c }()
		c.t = t
		b := c.newBrowser()
		defer c.call("", "Target.disposeBrowserContext", params{"browserContextId": b.context}, nil)
		return playInPage(t, newDeskIn(t, b), steps, isHurried)
	}
	return differential[pageStep]{generate: generate, play: play, parallel: parallel}
}

// generatePageSteps strings phrases together. Uniformly random keys would rarely store anything. Keys that act on a
// displayed completion or correction follow a pause, because they mean something else without it.
func generatePageSteps(random *rand.Rand, keys []string) []pageStep {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	var sequence string
	for range 3 {
		sequence += pick(
			"{any}", "{word}{any}", "{word}<Enter>{any}", "{word}<Enter>|<ArrowUp>", "{word}<Enter>|/edit ",
			"{word}<Enter>|<ArrowUp>{word}<Enter>|<ArrowUp>{cursor}", "{word}<Enter>|/edit {word}<Enter>|<ArrowUp>{paste}",
			"{word}<Enter>{word}<Enter>|/delete|<Enter>|<ArrowUp>", "{paste}{cursor}", "@{query}<Tab>{paste} .|<ArrowLeft>",
			"[#rooms a[data-room={room}]]",
			"<Ctrl-k>{query}{move}<Enter>", "/rooms|<Enter>{query}{move}<Enter>", "/dm {name}|<Enter>", "/join {room}|<Enter>{any}",
			pick("/help", "/search x", "/pins", "/mentions")+"|<Enter>|<Escape>",
			"@{query}<Tab>", "@{query}…"+pick("", "<ArrowDown>|")+"<Enter>", "#{room}|<Tab>", "/dm {query}<Tab>", ":smil|<Tab>",
			openGroup+"{pick}{pick}{pick}{confirm}", openGroup+"{pick}{pick}{pick}{unpick}{confirm}",
			"/private {word}<Enter>|[#header [data-panel=people]]|[dialog [data-panel=add]]{pick}{pick}{unpick}{confirm}",
			"[#rooms [data-panel=browse]]|"+pick("tea", "team", "gen")+"|{move}<Enter>", "@tea|<Tab>", "@team please|…<Tab>",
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
		case "paste":
			words++
			return fmt.Sprintf("|(olive%d%s)|", words, pick("", "\nand more "))
		case "cursor":
			return pick("|<Home>|", "|<Home>|<End>|", "| .|<ArrowLeft>|", "|<ArrowLeft>|<ArrowRight>|")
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
			steps[i].followsPause = random.IntN(3) == 0 || steps[i].followsPause
		}
	}
	return steps
}

// JavaScript expressions about the page.
const (
	pageIsQueueing = `$('#type-ahead')?.hidden === false`
	pageHasStopped = `(!!$('[data-destination=failed], .failed') || !$('#question').hidden)`
	pageIsOffline  = `!!$('#status.offline')`
	pageIsChoosing = `$('dialog').open || document.activeElement.matches('article')`
	// pageRisksCommand is true if an outage may cancel a command, or keys that wait for a room.
	pageRisksCommand = pageIsQueueing + ` || Object.keys(localStorage).filter(key => key.startsWith('px.out.'))
		.map(key => JSON.parse(localStorage[key])).some(entry => entry.command && !entry.repeat)`
	// pageIsBusy does not notice a dialog of release 0.8.0 that is still loading.
	pageIsBusy = pageIsQueueing + ` || window.isAnswered?.() === false ||
		!!$('#type-ahead') && !!$('dialog[open]:not(.listed)') || $('#question').hidden &&
		Object.entries(localStorage).some(([key, value]) => key.startsWith('px.out.') && !JSON.parse(value).failure)`
)

func playInPage(t *testing.T, d *desk, steps []pacedStep[pageStep], isHurried bool) (result runResult) {
	p := d.frontEnd.(chatPage).tab
	p.eval(`new MutationObserver(() => window.changedAt = Date.now()).observe(document, {subtree: true, childList: true, attributes: true})`)
	p.eval(`import(new URL('connection.js', $('script[type=module]').src)).then(module => { window.isAnswered = module.isAnswered })`)
	catchUp := func() {
		p.await("!" + pageIsOffline)
		await(t, "the data in flight", d.link.isEmpty)
		p.settle()
	}
	catchUp()
	if isHurried {
		p.hurry(d.link, steps, catchUp)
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
			wasChoosing := p.eval(pageIsChoosing) == "true"
			p.perform(s.step)
			p.settle()
			steps[i].step.needsServer = wasChoosing || p.eval(pageIsChoosing) == "true"
			// The finder stays open if nothing matches, and takes all later keys. An early Enter closes it, and fails.
			isStuck = s.step.key == "Enter" && p.eval("$('dialog').open && $('dialog').innerText.includes('No room or user has')") == "true"
		}
	}
	catchUp()
	result.stored, result.screen = d.storedItems(), p.eval("document.body.innerText.replace(/\\n+/g, ' | ') + $('#input').value")
	result.hasStopped = p.eval(pageHasStopped) == "true"
	result.asksForRoom = slices.ContainsFunc(steps, func(s pacedStep[pageStep]) bool { return s.step.asksForRoom() })
	if p.eval("$('#question').hidden") == "false" && p.eval("/ it$/.test($('#option-0').innerText)") == "false" {
		result.questions = append(result.questions, askedAboutReadings) // The confirmation of a change is not allowed.
	}
	result.recoverable = p.eval("Object.values(localStorage).join(' ') + ' ' + $('#query').value")
	first := slices.IndexFunc(steps, func(s pacedStep[pageStep]) bool { return s.step.text == "" && s.step.key != "Enter" })
	result.counts = first >= 0 && slices.ContainsFunc(steps[first:], func(s pacedStep[pageStep]) bool {
		return isStoredWord(s.step.text, result.stored)
	})
	return result
}

// hurry performs the steps of a hurried run. Outages spare what the manual says requires a connection.
func (p *tab) hurry(link *slowLink, steps []pacedStep[pageStep], catchUp func()) {
	steps = slices.Clone(steps)
	for i, s := range steps {
		if s.link == linkDown && s.step.needsServer {
			steps[i].link = linkStalled
		}
	}
	is := func(condition string) bool { return p.eval(condition) == "true" }
	next := 0
	playHurriedly(link, steps, func(s pageStep) {
		isDown := steps[next].link == linkDown
		next++
		// A user clicks only what is on the screen, and reads a failure before she goes elsewhere.
		lacksTarget := s.click != "" && is(fmt.Sprintf("%s || !$(%q)", pageIsQueueing, s.click))
		if s.followsPause || lacksTarget || (s.needsServer && is(pageIsOffline)) {
			link.whileRepaired(catchUp)
		}
		if isDown {
			p.await(pageIsOffline)
		}
		switch {
		case s.isHidden:
		case s.text != "" || s.key == "Enter" || s.followsStop || !is(pageHasStopped):
			p.perform(s)
		case is("$('dialog').open"): // The later text assumes this step, and must not choose a room.
			p.press("Escape", 0)
		}
		precedesOutage := !isDown && next < len(steps) && steps[next].link == linkDown
		if precedesOutage && (s.needsServer || is(pageRisksCommand)) {
			link.whileRepaired(catchUp)
		}
	})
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
	case s.isPasted:
		p.paste("", s.text, 0)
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
