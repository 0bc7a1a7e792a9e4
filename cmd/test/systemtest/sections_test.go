package systemtest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// sectionsOf returns the values of the user's comms.FactStar settings, by room.
func sectionsOf(t *testing.T, s *client.Session) map[string]string {
	t.Helper()
	facts, err := s.Facts(t.Context(), comms.PersonalRoom(s.User()))
	if err != nil {
		t.Fatal(err)
	}
	sections := map[string]string{}
	for _, fact := range facts {
		if room, is := strings.CutPrefix(fact.Key, comms.FactStar); is && fact.Value != "" {
			sections[room] = fact.Value
		}
	}
	return sections
}

func TestSectionsArePrivateExportedAndErased(t *testing.T) {
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	users, ctx := registerUsers(t, c.router, "ada", "bob"), t.Context()
	ada := users["ada"]
	run := linkDevice(t, pxBinary(), c.router, ada)
	script := func(lines string) string { return run(lines, "client", "--router", c.router, "--user", "ada") }

	out := script("/section Job hunt\n/join random\n/section JOB  HUNT\n/section list\n")
	if want := "Job hunt: #general, #random"; !strings.Contains(out, want) {
		t.Errorf("line mode printed %q, want %q", out, want)
	}
	for i := range 248 {
		c.must(ada.SetFact(ctx, comms.PersonalRoom("ada"), comms.Fact{Key: fmt.Sprint(comms.FactStar, "r", i), Value: "Job hunt"}))
	}
	out = script("/section rename Next job\n")
	if got := strings.Count(fmt.Sprint(sectionsOf(t, ada)), ":Next job"); got != 250 {
		t.Errorf("%d of 250 rooms are in the renamed section: %s", got, out)
	}

	if facts, err := users["bob"].Facts(ctx, comms.PersonalRoom("ada")); err == nil {
		t.Errorf("bob reads ada's settings: %v", facts)
	}
	if out := c.admin("user export", "ada"); !strings.Contains(out, `"star.random":"Next job"`) {
		t.Errorf("the user's export lacks the section:\n%s", out)
	}
	backup, restored := filepath.Join(t.TempDir(), "backup"), t.TempDir()
	mustPx(t, 0, "export", "--data", c.dir, backup)
	mustPx(t, 0, "import", "--data", restored, backup)
	if out, _ := mustPx(t, 0, "export", "--data", restored, "-"); !strings.Contains(out, "Next job") {
		t.Error("the restored cluster lacks the section")
	}
	c.admin("user delete", "--yes", "ada")
	await(t, "the erasure of both names", func() bool {
		out, _, code := px("export", "--data", c.dir, "--files", "off", "-")
		return code == 0 && !strings.Contains(out, "Next job") && !strings.Contains(out, "Job hunt")
	})
}

// seeList waits until the room list shows these headings, in brackets, and rooms.
func (p *tab) seeList(want string) {
	p.t.Helper()
	p.await(fmt.Sprintf(`$$('#rooms > *').filter(e => !e.style.display)
		.map(e => e.dataset.room ?? '[' + e.querySelector('h2').textContent + ']').join(' ') === %q`, want))
}

func TestLongWebSections(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const name, renamed = `<b>R&D</b> "仕事" 🎉`, "rooms that I read when I have the time"
	c := startTeam(t, t.TempDir(), []string{"s1"})
	url, chromium := startWeb(t, c.dir, c.router).addr("url"), startChromium(t)
	users := registerUsers(t, c.router, "ada", "bob")
	drainEvents(users["ada"])
	drainEvents(users["bob"])
	code, err := users["ada"].NewDeviceCode(t.Context())
	c.must(err)
	p := chromium.followLink(access.DeviceLink(url, "ada", code))
	p.see("#header", "general")
	p.eval(loadAxe(t) + ";0")
	openDialog := func() {
		p.click("#header [data-panel=room]", "")
		p.click("dialog button", "Groups rooms in your list")
	}
	submit := func(command, text string) {
		p.fill(command, text)
		p.press("Enter", 0)
	}

	t.Log("a section is created at phone width, and gets a conversation and a private room")
	p.resize(390, 844)
	openDialog()
	submit("/section --", strings.Repeat("x", 41))
	p.see("#rejection", "40 are allowed")
	submit("/section --", name)
	p.await("!$('dialog').open")
	p.seeList("[" + name + "] general [Rooms] [Direct messages]")
	p.resize(1280, 800)
	for _, room := range [][2]string{{"/dm bob", "bob"}, {"/private board", "board"}} {
		p.click("#input", "")
		p.say(room[0])
		p.see("#header", room[1])
		openDialog()
		p.click("dialog button", "Move to "+name)
		p.await("!$('dialog').open && !$('[data-text=rooms]').closest('.section').nextElementSibling.dataset.room && !$('#rooms > a:last-child')")
	}
	board := p.eval("$('#rooms [aria-current]').dataset.room")
	p.seeList("[" + name + "] " + board + " ada+bob general [Rooms] [Direct messages]")

	t.Log("closing a private room removes it from its section")
	p.click("#input", "")
	p.say("/close")
	await(t, "the removal of #board", func() bool { return sectionsOf(t, users["ada"])[board] == "" })
	p.say("/join random")
	p.await("location.hash === '#random' && " + pageOutboxIsEmpty) // The header names the room before it is open.

	t.Log("a collapsed section stays collapsed, shows a mention, and is reached by keyboard")
	p.click("#rooms h2 button", name)
	p.reload()
	p.seeList("[" + name + "] [Rooms] random [Direct messages]")
	p.click("#input", "")
	postAll(t, users["bob"], "general", "@ada look")
	p.see("#rooms [data-room=general] .for-user", "1")
	p.seeList("[" + name + "] general [Rooms] random [Direct messages]")
	p.press("ArrowUp", withAlt)
	p.see("#header", "general")

	t.Log("renaming, and a change by another device")
	p.eval(loadAxe(t) + ";0")
	p.click("#header [data-panel=room]", "")
	p.click("dialog button", name)
	submit("/section rename", renamed)
	c.must(users["ada"].SetFact(t.Context(), comms.PersonalRoom("ada"), comms.Fact{Key: comms.FactStar + "random", Value: "off"}))
	p.seeList("[off] random [" + renamed + "] ada+bob general [Rooms] [Direct messages]")
	p.await("!$('dialog').open && $('#rooms').scrollWidth <= $('#rooms').clientWidth")
	p.click("#header [data-panel=room]", "")
	p.click("dialog [data-panel=section]", "")
	p.see("dialog", "Move to off")
	checkView(t, p, "section-dialog")
	p.click("dialog button", "Remove from")
	p.seeList("[off] random [" + renamed + "] ada+bob [Rooms] general [Direct messages]")
}
