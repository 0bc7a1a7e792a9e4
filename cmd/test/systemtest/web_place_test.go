package systemtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// A route's want is one of these, or a place without "#", perhaps with the root of a thread as in "tea/12".
const (
	wantSame    = "the place in which the user was"
	wantUnsent  = "the list of unsent text"
	wantInField = "a search field"
	wantComment = "a comment in #tea, and the next line in the place in which the user was"
)

// route is a shortcut or a control of the page, and where the text that follows it must end up.
type route struct {
	name    string // a key of shortcuts or messageKeys in keyboard.js, or a data-do; anything after a colon is a remark
	prepare func() // runs while the page is online; may be nil
	follow  func()
	want    string
	offline string // replaces want, if it is set
}

// placeDesk is a page with a thread in each of #general and #tea.
type placeDesk struct {
	*desk
	p                           *tab
	home, other, root, teaReply uint64 // two roots in #general, and a root and its reply in #tea
}

func newPlaceDesk(t *testing.T) *placeDesk {
	d := &placeDesk{desk: newBrowserDesk(t)}
	d.p = d.frontEnd.(chatPage).tab
	d.p.resize(1100, 600) // for a thread beside its room
	d.root = d.post("bob", "#tea", "which tea?")
	d.teaReply = d.reply("tea", d.root, "@ada oolong?")
	d.post("bob", "#general", fmt.Sprintf("see #tea and %s/#tea/%d", d.p.eval("location.origin"), d.teaReply))
	d.home = d.post("bob", "#general", "first topic")
	d.other = d.post("bob", "#general", "second topic")
	d.reply("general", d.other, "agreed")
	return d
}

func (d *placeDesk) reply(room string, root uint64, text string) uint64 {
	content := comms.Answer{User: "bob", Seq: root}.Content(text)
	stored, err := d.sessions["bob"].SendRecord(d.t.Context(), client.Pending{Room: room, Content: content, Answers: root, InThread: true})
	d.must(err)
	return stored.Seq
}

// visit follows a link as the address bar does.
func (d *placeDesk) visit(format string, args ...any) {
	d.p.eval(fmt.Sprintf("location.hash = %q", fmt.Sprintf(format, args...)))
}

// startIn opens #general or its thread, and waits until that is loaded.
func (d *placeDesk) startIn(thread uint64) {
	d.p.eval("for (const e of $$('[data-do=close], [data-do=close-search], .failed [data-do=discard]')) e.click()")
	d.visit("general/thread/%d", thread)
	d.p.see("#start", "beginning of #general")
	if thread != 0 {
		d.p.see("#thread-rows", "first topic")
	}
}

// placesOf returns where a text is stored, in the form of route.want.
func (d *placeDesk) placesOf(text string) (places []string) {
	for _, m := range d.stored() {
		if strings.Contains(m.text, text) {
			places = append(places, strings.TrimSuffix(fmt.Sprint(strings.TrimPrefix(string(m.where), "#"), "/", m.replyTo), "/0"))
		}
	}
	return places
}

func (d *placeDesk) awaitStored(text, want string) {
	d.t.Helper()
	d.awaitNoComplaint(func(sight) string {
		if got := d.placesOf(text); !slices.Equal(got, []string{want}) {
			return fmt.Sprintf("%q is stored in %q, want %s", text, got, want)
		}
		return ""
	})
}

func (d *placeDesk) routes() []route {
	p := d.p
	presses := func(key string, modifiers int) func() { return func() { p.press(key, modifiers) } }
	clicks := func(selector, text string) func() { return func() { p.click(selector, text) } }
	visits := func(format string, args ...any) func() { return func() { d.visit(format, args...) } }
	says := func(line string) func() { return func() { p.say(line) } }
	steps := func(by int) func() {
		return func() {
			p.eval(fmt.Sprintf("new Promise(done => { addEventListener('popstate', () => done()); history.go(%d) })", by))
		}
	}
	namesNoRoom := func() { // Enter would create a room with a valid name.
		p.click("#rooms [data-panel=create]", "")
		p.typeText("@")
	}
	opens := func(button, result, text string) func() {
		return func() {
			p.click(button, "")
			p.see(result, text)
		}
	}
	inTea, inOther := fmt.Sprint("tea/", d.root), fmt.Sprint("general/", d.other)
	toThread := visits("tea/thread/%d", d.root)
	returns := func() {
		here := p.eval("location.hash")
		toThread()
		d.visit("%s", here)
	}
	goesBack := func() {
		toThread()
		steps(-1)()
	}
	getsMention := func() {
		d.post("alex", "#team", "news") // This shows when read-all has been applied. If late, it would read the mention too.
		p.see("#rooms .unread", "team")
		p.eval("import(new URL('buttons.js', $('script[src]').src)).then(m => m.perform('read-all', {}))")
		p.await("!$('#rooms .unread') && !$('[data-activity]').textContent")
		d.post("alex", "#team", "@ada have you decided?")
		p.see("#rooms .for-user", "")
	}
	listsMention := func() {
		getsMention()
		opens("nav [data-panel=mentions]", "[data-do=next-unread]", "")()
	}
	selects := func() {
		p.press("ArrowUp", withShift)
		p.eval(fmt.Sprintf(`$('#rows [data-seq="%d"] article').focus()`, d.other))
	}
	searches := func() {
		p.press("F", withCtrl|withShift)
		p.say("oolong")
		p.see(".results button", "oolong")
	}
	opensOther := opens(fmt.Sprintf(`#rows [data-seq="%d"] .replies`, d.other), "#thread-rows", "agreed")
	fails := func() {
		p.say("/join tae")
		d.awaitDestination(failed)
	}
	notifies := func() {
		p.eval(fmt.Sprintf("navigator.serviceWorker.dispatchEvent(new MessageEvent('message', {data: '#tea/%d'}))", d.teaReply))
	}
	listsThreads := opens("nav [data-panel=threads]", ".results", "which tea?")
	keeps := func() {
		p.say(fmt.Sprint("/later #", d.other))
		opens("nav [data-panel=later]", "[data-do=done]", "")()
	}
	finishes := func() {
		keeps()
		opens("[data-do=done]", "[data-do=undo]", "")()
	}
	collapses := func() {
		p.click("[data-do=collapse]", "Rooms")
		p.click("[data-do=collapse]", "Rooms")
	}
	getsCode := func() {
		d.post("bob", "#general", "```\nmake\n```")
		p.see("#rows pre", "make")
	}
	opensMenu := func() {
		selects()
		p.press("Enter", 0)
		p.see("dialog [data-panel=share]", "")
	}
	shares := func() {
		opensMenu()
		opens("dialog [data-panel=share]", `dialog [data-text="#tea"]`, "")()
	}
	writesDraft := func() {
		d.types("for later ")
		p.clickTool("#schedule")
		p.see("dialog [data-do=schedule]", "")
		p.await("performance.getEntriesByType('resource').some(file => file.name.endsWith('/schedule.js'))")
		p.eval("import(new URL('schedule.js', $('script[src]').src)).then(() => '')")
	}
	schedules := func() {
		p.click("dialog [data-do=schedule]", "")
		if p.eval("!!$('#status.offline')") == "true" {
			p.see("dialog", "You are offline")
			p.press("Escape", 0)
		}
	}
	neighbour := func(by int) string { // The order of the list varies between runs.
		room := p.eval(fmt.Sprintf("const all = $$('#rooms a').map(a => a.dataset.room); all.at(all.indexOf('general') + %d)", by))
		return strings.TrimPrefix(string(d.placeOf(room)), "#")
	}
	return []route{
		{name: "Alt-ArrowUp", follow: presses("ArrowUp", withAlt), want: neighbour(-1)},
		{name: "Alt-ArrowDown", follow: presses("ArrowDown", withAlt), want: neighbour(1)},
		{"Alt-Shift-ArrowUp", getsMention, presses("ArrowUp", withAlt|withShift), "team", ""},
		{"Alt-Shift-ArrowDown", getsMention, presses("ArrowDown", withAlt|withShift), "team", ""},
		{"Alt-a", getsMention, presses("a", withAlt), "team", wantUnsent},
		{name: "Ctrl-Shift-f", follow: presses("F", withCtrl|withShift), want: wantInField},
		{name: "Ctrl-k", follow: func() { d.find("#tea") }, want: "tea"},
		{name: "Ctrl-k: a user", follow: func() { d.find("@awong") }, want: "@awong"},
		{name: "Shift-Escape", follow: presses("Escape", withShift), want: wantSame},
		{"t", selects, presses("t", 0), inOther, ""},
		{"Escape: in a thread", opensOther, presses("Escape", 0), "general", ""},
		{"Escape: after a failure", fails, presses("Escape", 0), wantSame, ""},
		{"return", fails, clicks("#return", ""), wantSame, ""},
		{name: "thread", follow: clicks(fmt.Sprintf(`#rows [data-seq="%d"] .replies`, d.other), ""), want: inOther},
		{"close-thread", opensOther, clicks("[data-do=close-thread]", ""), "general", ""},
		{"Back", returns, steps(-1), inTea, ""},
		{"Forward", goesBack, steps(1), inTea, ""},
		{"write-here", opensOther, clicks("#stand-in", ""), "general", ""},
		{"show-root", opensOther, clicks("[data-do=show-root]", ""), inOther, ""},
		{name: "room list", follow: clicks("#rooms [data-room=tea]", ""), want: "tea"},
		{name: "room list: the same room", follow: clicks("#rooms [data-room=general]", ""), want: "general"},
		{"jump: a search result", searches, clicks(".results button", "oolong"), inTea, ""},
		{"next-unread", listsMention, clicks("[data-do=next-unread]", ""), "team", wantUnsent},
		{name: "search", follow: clicks("[data-do=search]", ""), want: wantInField},
		{name: "Activity", follow: clicks("nav [data-panel=mentions]", ""), want: wantInField},
		{name: "People", follow: clicks("nav [data-panel=directory]", ""), want: wantInField},
		{name: "notes", follow: clicks("[data-do=notes]", ""), want: "@"},
		{name: "a room's name", follow: clicks("#rows .reference", "#tea"), want: "tea"},
		{name: "a permalink", follow: clicks("#rows a[rel]", ""), want: inTea},
		{"a preview", func() { p.see(".linked", "") }, clicks(".linked", ""), inTea, ""},
		{name: "a notification", follow: notifies, want: inTea},
		{name: "URL: a thread", follow: toThread, want: inTea},
		{name: "URL: a reply as a thread", follow: visits("tea/thread/%d", d.teaReply), want: inTea},
		{name: "URL: a message", follow: visits("tea/%d", d.root), want: "tea"},
		{name: "URL: no such thread", follow: visits("general/thread/99999"), want: wantUnsent},
		{name: "URL: no such room", follow: visits("tae/1"), want: wantUnsent},
		{name: "URL: no access", follow: visits("alex+bob"), want: wantUnsent},
		{name: "URL: malformed", follow: visits("tea/thread/x"), want: wantUnsent},
		{name: "/goto", follow: says(fmt.Sprint("/goto #tea/", d.teaReply)), want: inTea},
		{name: "/thread", follow: says(fmt.Sprint("/thread #", d.other)), want: inOther},
		{name: "Threads", follow: clicks("nav [data-panel=threads]", ""), want: wantInField},
		{name: "Later", follow: clicks("nav [data-panel=later]", ""), want: wantInField},
		{"jump: a followed thread", listsThreads, clicks(".results button", "which tea?"), inTea, ""},
		{"done", keeps, clicks("[data-do=done]", ""), "general", ""},
		{"undo", finishes, clicks("[data-do=undo]", ""), "general", ""},
		{name: "collapse", follow: collapses, want: wantSame},
		{name: "Create a room", follow: namesNoRoom, want: wantInField},
		{"share: its finder", opensMenu, clicks("dialog [data-panel=share]", ""), wantInField, ""},
		{"share", shares, clicks(`dialog [data-text="#tea"]`, ""), wantComment, "tea"},
		{"copy-code", getsCode, clicks("[data-do=copy-code]", ""), wantSame, ""},
		{"schedule", writesDraft, schedules, wantSame, ""},
	}
}

// checkRows requires a route for every shortcut and button, unless it is listed here as one that opens no place.
func (d *placeDesk) checkRows(routes []route) {
	known := strings.Fields(`r e Delete Backspace edit delete reply list close results close-search cancel end signout copy
		copy-link copy-here retry recall discard react emoji pick unpick confirm picture remove-picture notify read
		read-all missed more expand run-now`)
	for _, r := range routes {
		name, _, _ := strings.Cut(r.name, ":")
		known = append(known, name)
	}
	names := d.p.eval(`Promise.all(['keyboard.js', 'buttons.js'].map(name => import(new URL(name, $('script[src]').src))))
		.then(([keys, buttons]) => Object.keys({...keys.shortcuts, ...keys.messageKeys, ...buttons.actions}).join(' '))`)
	for name := range strings.FieldsSeq(names) {
		if !slices.Contains(known, name) {
			d.t.Errorf("the shortcut or button %s has no route", name)
		}
	}
}

// try follows a route, and at once sends one line and begins another, which it completes after the server's response.
func (d *placeDesk) try(r route, link string, thread uint64) {
	d.note("%s, %s, from thread %d", r.name, link, thread)
	first, second := fmt.Sprintf("first %d.", len(d.history)), fmt.Sprintf("not second %d.", len(d.history))
	d.startIn(thread)
	if r.prepare != nil {
		r.prepare()
	}
	switch link {
	case "slow":
		d.link.hold()
	case "offline":
		d.link.unplug()
		d.p.await("$('#status.offline')")
		r.want = cmp.Or(r.offline, r.want)
	}
	r.follow()
	d.types(first)
	d.presses(keyEnter)
	d.types(second[:4])
	d.link.repair()
	d.p.eval("dispatchEvent(new Event('online'))")
	d.awaitSight("the response", func(s sight) bool { return !s.Offline && !s.Waiting && s.Destination != opening })
	d.types(second[4:])
	d.presses(keyEnter)
	texts := []string{first, second}
	if r.want == wantComment {
		d.awaitStored(first, "tea")
		texts, r.want = texts[1:], wantSame
	}
	if r.want == wantSame {
		r.want = strings.TrimSuffix(fmt.Sprint("general/", thread), "/0")
	}
	for _, text := range texts {
		switch r.want {
		case wantUnsent:
			d.awaitSight(text+" as not sent", func(s sight) bool { return s.Destination == failed && strings.Contains(s.Unsent, text) })
		case wantInField:
			d.p.await(fmt.Sprintf("$('input:focus').value.includes(%q)", text))
		default:
			d.awaitStored(text, r.want)
			continue
		}
		if got := d.placesOf(text); got != nil {
			d.fail("%q is stored in %q, want it only in %s", text, got, r.want)
		}
	}
}

// TestLongWebRoutes tries each route under one of the six conditions, and TestSoakWebRoutes under all.
func TestLongWebRoutes(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	walkRoutes(t, 1)
}

func TestSoakWebRoutes(t *testing.T) {
	testlevel.Soak(t)
	walkRoutes(t, 6)
}

func walkRoutes(t *testing.T, rounds int) {
	for round := range rounds {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			d := newPlaceDesk(t)
			routes := d.routes()
			d.checkRows(routes)
			for i, r := range routes {
				condition := (i + round) % 6
				d.try(r, []string{"online", "slow", "offline"}[condition/2], uint64(condition%2)*d.home)
			}
		})
	}
}

// A time is chosen before the code that schedules has arrived. Once the dialog is closed, that choice must not take the draft.
func TestLongWebClosingSendLaterStopsALateChoice(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	d.startIn(0)
	d.types("for later")
	d.p.eval("addEventListener('updated', e => e.stopPropagation(), true)") // The dialog would load its code in advance.
	d.p.eval("import(new URL('panels.js', $('script[src]').src)).then(m => m.openPanel('schedule'))")
	d.p.see("dialog [data-do=schedule]", "")
	d.link.hold()
	d.p.click("dialog [data-do=schedule]", "")
	d.p.press("Escape", 0)
	d.types(", or rather now")
	d.link.repair()
	d.p.eval("import(new URL('schedule.js', $('script[src]').src)).then(() => '')")
	d.presses(keyEnter)
	d.awaitStored("for later, or rather now", "general")
}

func TestLongWebTypingContinuesAfterAClickInADialog(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	d.startIn(0)
	d.p.eval("window.answersItself = true")
	d.types("one")
	d.p.press("k", withCtrl)
	d.p.click("dialog [data-do=close]", "")
	d.types(", two")
	d.p.eval(`import(new URL('confirm.js', $('script[src]').src)).then(m => m.confirmThen({question: 'Sure?', accept: 'Yes'}, () => {}))`)
	d.p.click("#confirm-cancel", "")
	d.types(", three")
	d.p.clickTool("#schedule")
	d.p.press("Escape", 0)
	d.types(" and four")
	d.p.seeInput("one, two, three and four")
}

func TestLongWebAlsoInRoomEndsWithAScheduledMessageOrAPoll(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	d.startIn(d.home)
	d.p.click("#also input", "")
	d.p.click("#input", "")
	d.p.say("/schedule 2.30pm: for all")
	d.p.seeInput("/schedule 2.30pm: for all")
	d.p.await("$('#also input').checked")
	d.p.eval("$('#input').select()")
	d.p.say("/schedule 1s: for all")
	d.p.see("#rows", "for all")
	d.p.await("!$('#also input').checked")

	d.p.click("#also input", "")
	d.p.clickTool("#add-poll")
	d.p.click("[data-save=poll] input", "")
	d.p.typeText("Tea?")
	d.p.click("[data-save=poll] textarea", "")
	d.p.typeText("yes\nno")
	d.p.click("[data-save=poll] button", "")
	d.p.see("#thread-rows", "Tea?")
	d.p.await("!$('#also input').checked")
}
