package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// axeCore is the accessibility checker, which npm downloads for the test.
const axeCore = "axe-core@4.14.2"

// installFromNPM returns a new directory that has packages in node_modules. It skips the test if npm is missing.
func installFromNPM(t *testing.T, names ...string) string {
	if _, err := exec.LookPath("npm"); err != nil {
		t.Skip("npm is not installed, which provides", names)
	}
	dir := t.TempDir()
	args := append([]string{"install", "--prefix", dir, "--ignore-scripts", "--no-audit", "--prefer-offline"}, names...)
	if out, err := exec.Command("npm", args...).CombinedOutput(); err != nil {
		t.Fatalf("npm install: %v\n%s", err, out)
	}
	return dir
}

// loadAxe returns the checker's script.
func loadAxe(t *testing.T) string {
	script, err := os.ReadFile(filepath.Join(installFromNPM(t, axeCore), "node_modules", "axe-core", "axe.min.js"))
	if err != nil {
		t.Fatal(err)
	}
	return string(script)
}

// checkView runs the checker, which the page has loaded, on the current view. prepare restores what a change of size undoes.
func checkView(t *testing.T, p *tab, view string, prepare ...func()) {
	for i, size := range [][2]int{{390, 844}, {1280, 800}} {
		p.resize(size[0], size[1])
		p.eval("new Promise(done => requestAnimationFrame(() => setTimeout(done)))") // lets the page adapt
		for _, step := range prepare {
			step()
		}
		dir, schemes := os.Getenv("WEB_SCREENSHOTS"), []string{"light", "dark"}
		if dir == "" { // The size decides the layout, and the scheme the contrast, so two combinations cover both.
			schemes = schemes[i : i+1]
		}
		for _, scheme := range schemes {
			name := fmt.Sprint(view, "-", size[0], "-", scheme)
			p.do("Emulation.setEmulatedMedia", params{"features": []params{{"name": "prefers-color-scheme", "value": scheme}}})
			if dir != "" {
				if err := os.WriteFile(filepath.Join(dir, name+".png"), p.screenshot(), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if found := p.eval(`axe.run({preload: false, resultTypes: ['violations']}).then(r => r.violations.flatMap(v => v.nodes.map(n => v.id + ' ' + n.target + ': ' + n.failureSummary)).join('\n'))`); found != "" {
				t.Errorf("%s:\n%s", name, found)
			}
			if p.eval("$$('body, #conversation, #panel-body').some(e => e.scrollWidth > e.clientWidth)") == "true" {
				t.Errorf("%s: the content is wider than the page", name)
			}
		}
	}
}

// saveGuidePicture numbers the parts of the page that the manual's guide explains, and saves a screenshot in
// WEB_SCREENSHOTS, if that is set.
func saveGuidePicture(t *testing.T, p *tab) {
	dir := os.Getenv("WEB_SCREENSHOTS")
	if dir == "" {
		return
	}
	p.do("Emulation.setEmulatedMedia", params{"features": []params{{"name": "prefers-color-scheme", "value": "light"}}})
	p.eval(`[['nav [aria-current]', 150], ['nav [data-panel=rooms]', 120], ['nav [data-panel=mentions]', 150],
		['#header [data-panel=room]', 55, 28], ['#input', 200], ['#me', 200]].forEach(([selector, right, down = 0], i) => {
		const box = $(selector).getBoundingClientRect(), mark = document.createElement('guide-mark')
		mark.textContent = i + 1
		mark.style.cssText = 'position: fixed; z-index: 99; width: 32px; border-radius: 50%; text-align: center;' +
			'font: bold 20px/32px sans-serif; color: #fff; background: #c2255c'
		mark.style.left = box.left + right + 'px'
		mark.style.top = box.top + box.height / 2 - 16 + down + 'px'
		document.body.append(mark)
	})`)
	if err := os.WriteFile(filepath.Join(dir, "guide-web.png"), p.screenshot(), 0o644); err != nil {
		t.Fatal(err)
	}
	p.eval("$$('guide-mark').forEach(mark => mark.remove())")
}

// TestLongWebAccessibility checks every view at both sizes, light and dark. If WEB_SCREENSHOTS names a directory, it saves
// a screenshot of each there.
func TestLongWebAccessibility(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, c := loadAxe(t), startCluster(t)
	t.Cleanup(c.kill)
	p := startChromium(t).newBrowser().open(startWeb(t, c.dir, c.router).addr("url"))
	p.see("#login", "Choose a name")
	p.eval(axe + ";0")

	check := func(view string, prepare ...func()) { checkView(t, p, view, prepare...) }
	check("login")
	p.submitLogin("ada")
	p.see("#rows", "link a second device")
	check("welcome")
	if out, errs, code := px("operator", "add", "--router", c.router, "--data", c.dir, "ada"); code != 0 { // so that she may invite
		t.Fatal(out, errs)
	}
	users := registerUsers(t, c.router, "noor", "kofi", "bob")
	stageConversation(t, p, users)
	check("chat")
	saveGuidePicture(t, p)
	check("toolbar", func() { p.click("#rows article .text", "200 runs") })
	check("list", func() { p.eval("$('#back').checkVisibility() && $('#back').click()") })
	p.eval("history.back()")

	stageLinks(t, p, users["noor"])
	check("links")

	p.click("#add-format", "")
	p.typeText("@")
	p.see("#completions", "@noor")
	check("completions")
	p.eval("$('#input').value = ''; $('#input').dispatchEvent(new Event('input'))")
	p.click("#add-format", "")
	p.click("#header [data-panel=pins]", "")
	p.click(".pin button", "Show in room")
	p.see("[data-target]", "slides")
	p.say("/nonsense")
	p.see("#notice.failure", "nonsense")
	check("target")
	p.eval("$('#input').value = ''; $('#input').dispatchEvent(new Event('input'))")

	for _, dialog := range []struct {
		name   string
		clicks []string // selector and text, in turn
		shows  string
	}{
		{"rooms", []string{"[data-panel=rooms]", ""}, "random"},
		{"browse", []string{"[data-panel=browse]", ""}, "active in the last hour"},
		{"mentions", []string{"[data-panel=mentions]", ""}, "lunch"},
		{"room", []string{"[data-panel=room]", ""}, "Slow mode"},
		{"people", []string{"[data-panel=people]", ""}, "owner"},
		{"user", []string{"[data-panel=user]", "kofi"}, "Ban"},
		{"directory", []string{"[data-panel=directory]", ""}, "noor"},
		{"group", []string{"[data-panel=direct]", "", "[data-panel=group]", "", "[data-do=pick]", "kofi"}, "Start conversation"},
		{"edit-profile", []string{"#me", "", "[data-panel=edit-profile]", ""}, "Display name"},
		{"message", []string{"#rows .text", "200 runs", "[data-panel=message]", ""}, "Delete"},
		{"account", []string{"#me", ""}, "this browser"},
		{"link", []string{"#me", "", "[data-panel=link]", ""}, "Scan"},
		{"invitation", []string{"#me", "", "[data-panel=invitation]", ""}, "#invite="},
		{"create", []string{"[data-panel=create]", ""}, "Type a name"},
		{"emoji", []string{"#add-emoji", ""}, "🚀"},
		{"pins", []string{"[data-panel=pins]", ""}, "Unpin"},
		{"picture", []string{".picture", ""}, "Save"},
		{"settings", []string{"#me", "", "[data-panel=settings]", ""}, "Clock"},
		{"advanced", []string{"[data-panel=room]", "", "[data-panel=advanced]", ""}, "Keep messages"},
		{"bots", []string{"#me", "", "[data-panel=bots]", ""}, "Create a webhook"},
		{"help", []string{"#me", "", "[data-panel=help]", ""}, "/ban"},
	} {
		for i := 0; i < len(dialog.clicks); i += 2 {
			p.click(dialog.clicks[i], dialog.clicks[i+1])
		}
		p.see("dialog, #search", dialog.shows)
		check(dialog.name)
		p.click("[data-do=close], #search [data-do=close-search]", "")
	}

	p.click("#rows .replies", "1 reply")
	p.see("#thread-rows", "races")
	check("thread")
	p.click("[data-do=close-thread]", "")

	p.click("#input", "")
	p.say("A control character: \x01")
	p.see(".failed", "A control character")
	check("failed")

	administerInBrowser(t, c, p, users, check)
}

// stageConversation fills the page with a typical day in a room that its user owns.
func stageConversation(t *testing.T, ada *tab, users map[string]*client.Session) {
	for _, s := range users {
		drainEvents(s)
	}
	noor, kofi, bob := users["noor"], users["kofi"], users["bob"]
	for s, name := range map[*client.Session]string{noor: "Noor Haddad", kofi: "Kofi Mensah", bob: "Bob Stone"} {
		if err := s.ChangeName(t.Context(), comms.ChangeName{User: s.User(), Do: comms.SetDisplayName, Value: name}); err != nil {
			t.Fatal(err)
		}
	}
	ada.say("/profile name Ada King")
	ada.see("#me", "Ada King")
	for _, command := range []string{"/join help", "/join random", "/private launch", "/create backend Services, storage and on-call"} {
		ada.say(command)
		ada.see("#start", "beginning of #"+strings.Fields(command)[1])
	}
	react := func(seq uint64, emoji string, by ...*client.Session) {
		for _, s := range by {
			postAll(t, s, "backend")
			if err := s.SetFact(t.Context(), "backend", comms.Reaction{Seq: seq, Emoji: emoji}.Fact()); err != nil {
				t.Fatal(err)
			}
		}
	}
	notes := postAll(t, noor, "backend", "Morning! The upgrade went through at seven, and nobody noticed.", "Notes are at https://example.org/upgrade")
	react(notes, "🎉", kofi, bob)
	react(notes, "👀", bob)
	ada.click(".reactions button", "🎉")
	ada.see("[aria-pressed=true]", "3")
	postAll(t, kofi, "backend", "Why does this one fail now and then?\n```go\nfor range jobs {\n\tgo func() { wg.Add(1); work() }()\n}\n```")
	ada.click("#rows .text", "now and then")
	ada.click(".toolbar [data-do=reply]", "")
	ada.say("`Add` races with `Wait`. Use `wg.Go(work)`, which does both.")
	ada.seeStored("races")
	react(postAll(t, kofi, "backend", "That was it. *200 runs*, all green."), "❤", noor)
	postAll(t, bob, "backend", "ada: lunch at one? We could go through the plan for Monday.")
	ada.see(".mention", "lunch")
	ada.say("Yes! I will bring the list.")
	ada.seeStored("the list")

	postAll(t, bob, "general", "Cake in the kitchen", "Lemon", "Going fast")
	postAll(t, kofi, "help", "ada, could you look at my pull request?")
	direct := comms.Conversation("ada", "noor")
	postAll(t, noor, direct, "Do you have a minute?")
	if err := noor.Invite(t.Context(), "ada", direct); err != nil {
		t.Fatal(err)
	}
	ada.seeRooms("backend general:3 help:@1 launch random Noor Haddad @noor:1")
	ada.do("Input.dispatchMouseEvent", params{"type": "mouseMoved", "x": 0, "y": 0})
}

// stageLinks adds a photo, a pinned list with links, and a draft in another room.
func stageLinks(t *testing.T, ada *tab, noor *client.Session) {
	postPhoto(t, noor, "backend", "sunset.jpg")
	list := postAll(t, noor, "backend", "For Monday:\n1. Read [the plan](https://example.org/plan), and ask @kofi in #help about "+
		"whatever is unclear, before the meeting starts\n  - www.example.org has the slides\n2. Write to team@example.org")
	ada.see(".item", "slides")
	ada.click("#input", "")
	ada.say(fmt.Sprint("/pin #", list))
	ada.see(".pinned", "Pinned")
	ada.eval(`localStorage.setItem('px.draft.ada.random', 'later')`)
	ada.say("Thanks!")
	ada.seeStored("Thanks!")
	ada.see(".draft", "random")
	ada.await(`$('.picture img').naturalWidth > 0`)
}
