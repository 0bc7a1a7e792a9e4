package systemtest

import (
	"context"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/query"
	"positivity-exchange/client/tui"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/client/tui/termtest"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// This file runs the differential test against the terminal client, on a simulated clock.

// clientSite is where the client runs, and so which side of it the bad link is on.
type clientSite string

const (
	onGateway clientSite = "gateway" // The link delays the keys. An outage would end the session, so it only stalls.
	onDevice  clientSite = "device"  // The link delays the cluster's responses.
)

func TestKeysAtRandomInTerminal(t *testing.T) {
	testlevel.System(t)
	playTerminalSeeds(t, 4)
}

func TestSoakSameKeysInTerminal(t *testing.T) {
	testlevel.Soak(t)
	playTerminalSeeds(t, 200)
}

func playTerminalSeeds(t *testing.T, count int) {
	for _, site := range []clientSite{onGateway, onDevice} {
		t.Run(string(site), func(t *testing.T) { site.differential().run(t, count) })
	}
}

// TestKeysOverABadLinkInTerminal plays sequences whose effect has depended on latency. The user has joined neither #news
// nor #long, and the next message of #general has the number 8.
func TestKeysOverABadLinkInTerminal(t *testing.T) {
	testlevel.System(t)
	const (
		join, group = "/join news|<Enter>|", "/dm alex,pn7|<Enter>|one|<Enter>|"
		editLast    = "<Shift-Up>|<Enter>|"
		edits       = "one|<Enter>|" + editLast + "!|<Enter>|" + editLast + "<Left>|?|<Enter>|two|<Enter>|/edit three|<Enter>"
	)
	for name, c := range map[string]struct {
		site       clientSite
		link       linkCondition
		keys, want string
	}{
		"lines only":       {onGateway, linkStalled, "/dm ps42|<Enter>|one|<Enter>", "@ps42: one; asked about several unmarked lines"},
		"Esc is no Alt":    {onGateway, linkStalled, "<Shift-Up>|<Esc>|/dm ps42 one|<Enter>", "@ps42: one; asked about an ambiguous Esc"},
		"Alt and a digit":  {onGateway, linkStalled, "/join tea|<Enter>|<Alt-1>|one|<Enter>", "#general: one; asked about an ambiguous Esc"},
		"the prefix key":   {onGateway, linkStalled, "/join tea|<Enter>|<Ctrl-O>|1|one|<Enter>", "#general: one"},
		"edits in a burst": {onGateway, linkStalled, edits, "#general: one?!; #general: three"},
		"thread in a burst": {onGateway, linkStalled, join + "<Shift-Up>|<Alt-T>|one|<Enter>",
			"#news: one (reply to 4); asked about an ambiguous Esc"},
		"search in a burst": {onGateway, linkStalled, "<Ctrl-S>|coffee|<Enter>|one|<Enter>", "@bob,ps42: one"},
		"team in a burst":   {onGateway, linkStalled, "@new|<Tab>|one|<Enter>", "#general: @news one"},

		"edits in a stall": {onDevice, linkStalled, edits, "#general: one?!; #general: three"},
		"edits offline":    {onDevice, linkDown, edits, "#general: one?!; #general: three"},
		"older edit offline": {onDevice, linkDown, "one|<Enter>|two|<Enter>|<Shift-Up>|" + editLast + "!|<Enter>",
			"#general: one!; #general: two"},
		"deletions offline": {onDevice, linkDown,
			"one|<Enter>|two|<Enter>|three|<Enter>|/delete|<Enter>|/delete|<Enter>|<Down>|<Enter>|four|<Enter>",
			"#general: one; #general: four"},
		"rooms offline": {onDevice, linkDown, "@aw|<Tab>|one|<Enter>|/edit |<Tab>|!|<Enter>|/join tea|<Enter>|two|<Enter>",
			"#general: @awong one!; #tea: two"},
		"own thread offline": {onDevice, linkDown, "one|<Enter>|<Shift-Up>|<Alt-T>|two|<Enter>",
			"#general: one; #general: two (reply to 8)"},
		"thread left offline": {onDevice, linkDown, "one|<Enter>|<Shift-Up>|<Alt-T>|two|<Enter>|/join tea|<Enter>|three|<Enter>",
			"#general: one; #general: two (reply to 8); #tea: three"},
		"thread closed offline": {onDevice, linkDown, "one|<Enter>|<Shift-Up>|<Alt-T>|two|<Enter>|<Alt-T>|three|<Enter>",
			"#general: one; #general: two (reply to 8); #general: three"},
		"thread cancelled": {onDevice, linkStalled, "one|<Enter>|<Shift-Up>|<Alt-T>|<Esc>|two|<Enter>", "#general: one; #general: two"},
		"there and back":   {onDevice, linkStalled, group + "<Alt-/>|two|<Enter>", "#general: two; @alex,pn7: one"},
		"there, back and there": {onDevice, linkStalled, "/join tea|<Enter>|" + group + "<Alt-/>|two|<Enter>|<Alt-/>|three|<Enter>",
			"#tea: two; @alex,pn7: one; stopped"},
		"back to an unopened room":   {onDevice, linkStalled, group + "/private plans|<Enter>|<Alt-/>|two|<Enter>", "@alex,pn7: one; stopped"},
		"select in a loading room":   {onDevice, linkStalled, join + "one|<Enter>|" + editLast + "!|<Enter>", "#news: one!"},
		"status offline":             {onDevice, linkDown, "/status away|<Enter>|one|<Enter>", "#general: one"},
		"edit in a new conversation": {onDevice, linkStalled, "/dm pn7|<Enter>|one|<Enter>|/edit two|<Enter>", "@pn7: two"},
		"uncompleted team":           {onDevice, linkStalled, "@news|<Tab>|one|<Enter>", "#general: @news one"},
		"thread by number": {onDevice, linkStalled, join + "/thread #4 one|<Enter>|/dm ps42 two|<Enter>",
			"#news: one (reply to 4); @ps42: two"},
		"open a thread":          {onDevice, linkStalled, join + "/thread #4|<Enter>|one|<Enter>", "#news: one (reply to 4)"},
		"old thread":             {onDevice, linkStalled, "/join long|<Enter>|/thread #4|<Enter>|one|<Enter>", "#long: one (reply to 4)"},
		"reply":                  {onDevice, linkStalled, join + "/reply #4 one|<Enter>|two|<Enter>", "#news: one (reply to 4); #news: two"},
		"users":                  {onDevice, linkStalled, join + "/users|<Enter>|one|<Enter>", "#news: one"},
		"users in a burst":       {onGateway, linkStalled, "<Left>|/users|<Enter>|bob|<Enter>", "#general: bob"},
		"users in a stall":       {onDevice, linkStalled, "/users|<Enter>|bob|<Enter>|two|<Enter>", "#general: bob; #general: two"},
		"users offline":          {onDevice, linkDown, "/users|<Enter>|bob|<Enter>", "#general: bob"},
		"schedule in a burst":    {onGateway, linkStalled, "<Left>|/schedule|<Enter>|one|<Enter>", "#general: one"},
		"schedule in a stall":    {onDevice, linkStalled, "/schedule|<Enter>|one|<Enter>", "#general: one"},
		"a user from the list":   {onGateway, linkStalled, "/users|<Enter>|<Down>|bob|<Enter>|one|<Enter>", "@bob: one"},
		"changes in a new group": {onDevice, linkStalled, group + "/edit two|<Enter>|three|<Enter>|/delete|<Enter>", "@alex,pn7: two"},
		"blind selection":        {onDevice, linkStalled, join + "<Shift-Up>|<Alt-T>|one|<Enter>", "stopped"},
		"blind search":           {onDevice, linkStalled, "<Ctrl-S>|<Tab>|headline|<Enter>|one|<Enter>", "stopped"},
	} {
		t.Run(name, func(t *testing.T) { c.site.differential().expect(t, c.link, keystrokes(plainTerminal, c.keys), c.want) })
	}
}

func (site clientSite) differential() differential[keystroke] {
	return differential[keystroke]{generate: generateKeystrokes, play: site.play, parallel: 1}
}

// terminalDesk is a terminal that exchanges bytes with the client.
type terminalDesk struct {
	*office
	link   *slowLink
	keys   io.Writer
	output syncBuffer
}

func (d *terminalDesk) screen() string {
	return termtest.Screen(d.output.String(), sshColumns, sshRows)
}

func (d *terminalDesk) send(keys string) {
	_, err := io.WriteString(d.keys, keys)
	d.must(err)
}

func (site clientSite) play(t *testing.T, steps []pacedStep[keystroke], isHurried bool) (result runResult) {
	inClientBubble(t, func(t *testing.T) {
		d := site.newDesk(t, strings.Contains(formatSteps(steps), "/join long"))
		if isHurried {
			d.typeHurriedly(site, steps)
		} else {
			result.replaced = d.typePatiently(steps)
		}
		result.questions = d.answerQuestions(steps)
		result.stored, result.screen = d.storedItems(), d.screen()
		result.recoverable = result.screen
		for i := 0; i < 10 && strings.Contains(d.screen(), "/retry moves"); i++ { // The screen lists only the last lines.
			d.send("\x1b[27u")
			time.Sleep(3 * time.Second)
			d.send("x\x03\x1b[121;3u") // Ctrl-C clears the input, and Alt-Y is /retry.
			time.Sleep(time.Second)
			result.recoverable += d.screen()
		}
	})
	result.hasStopped = regexp.MustCompile(`not sent|Enter confirms|choose a room|Enter opens · Tab`).MatchString(result.screen)
	result.counts = storesAfterChoice(steps, result.stored)
	result.asksForRoom = slices.ContainsFunc(steps, func(s pacedStep[keystroke]) bool { return s.step.asksForRoom() })
	return result
}

func (site clientSite) newDesk(t *testing.T, hasLongRoom bool) *terminalDesk {
	c := startBubbleCluster(t)
	dial := c.network.Host().Dial
	d := &terminalDesk{office: newOffice(t, c.router, c.secret, dial), link: &slowLink{dial: dial}}
	d.createRooms("news", "long")
	d.post("alex", "#news", "a headline")
	d.must(d.sessions["bob"].SetFact(t.Context(), "news", comms.Fact{Key: comms.FactTeam, Value: "yes"}))
	if hasLongRoom {
		d.post("alex", "#long", strings.Fields(strings.Repeat("filler ", 120))...)
	}
	for _, user := range []string{"alex", "bobby"} {
		_, err := query.PersonalFacts(t.Context(), d.sessions[user])
		d.must(err)
		d.must(d.sessions["bob"].Invite(t.Context(), user, "news"))
	}

	t.Setenv("LC_ALL", "C.UTF-8")
	userEnd, clientEnd := net.Pipe()
	terminal, err := term.ServeTerminals().Open(clientEnd, map[string]string{"TERM": "xterm-256color"})
	d.must(err)
	terminal.Resize(sshColumns, sshRows)
	opts, conn := tui.Options{Routers: []string{c.router}}, userEnd
	if site == onGateway {
		opts.Terminal, opts.Dial = terminal, dial
		d.link.dial = func(context.Context, string) (net.Conn, error) { return userEnd, nil }
		conn, err = d.link.connect(t.Context(), "")
	} else {
		opts.Dial = d.link.connect
		opts.Screen, err = term.OpenScreen(terminal)
	}
	d.must(err)
	d.keys = conn
	go io.Copy(&d.output, conn)
	t.Cleanup(func() { conn.Close() })
	d.startTerminalClient(opts, d.link)
	for range 4 { // Offline, a room that was never open has no messages to select.
		d.send(keystroke{key: "Ctrl-N"}.encode())
		time.Sleep(time.Second)
	}
	d.post("bob", "@bob,ps42", "anyone?")
	time.Sleep(time.Second)
	return d
}

func (d *terminalDesk) typePatiently(steps []pacedStep[keystroke]) (replaced []storedItem) {
	for _, s := range steps {
		if s.step.key == "Enter" && regexp.MustCompile(`▸ /(edit|delete)`).MatchString(d.screen()) {
			replaced = append(replaced, d.storedItems()...)
		}
		d.send(s.step.encode())
		time.Sleep(700 * time.Millisecond)
	}
	return replaced
}

func (d *terminalDesk) typeHurriedly(site clientSite, steps []pacedStep[keystroke]) {
	// The link's last condition outlasts every short wait of the client.
	steps = append(slices.Clone(steps), pacedStep[keystroke]{link: steps[len(steps)-1].link})
	for i := range steps {
		if site == onGateway && steps[i].link == linkDown {
			steps[i].link = linkStalled
		}
	}
	playHurriedly(d.link, steps, func(k keystroke) {
		if k.encode() == "" {
			time.Sleep(6 * time.Second)
			return
		}
		d.send(k.encode())
		time.Sleep(150 * time.Millisecond)
	})
}

// answerQuestions waits until all keys have run, and answers the questions about bursts truthfully.
func (d *terminalDesk) answerQuestions(steps []pacedStep[keystroke]) (asked []allowedQuestion) {
	for {
		time.Sleep(10 * time.Second)
		screen := d.screen()
		altKey := strings.TrimSpace(regexp.MustCompile(`(?m)   Alt-\S+$`).FindString(screen))
		answer := []string{"\x1b[A", "\r"} // "Typed" or "Esc"
		switch {
		case !strings.Contains(screen, "Enter confirms"):
			return asked
		case !strings.Contains(screen, "arrived at once"):
			return append(asked, askedAboutReadings)
		case altKey == "":
			asked = append(asked, askedAboutLines)
		default:
			asked = append(asked, askedAboutEsc)
			if slices.ContainsFunc(steps, func(s pacedStep[keystroke]) bool { return s.step.key == altKey }) {
				answer = slices.Insert(answer, 1, "\x1b[B")
			}
		}
		for _, key := range answer {
			d.send(key)
			time.Sleep(time.Second)
		}
	}
}
