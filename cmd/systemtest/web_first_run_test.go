package systemtest

import (
	"net/http"
	"strings"
	"testing"

	"positivity-exchange/client/access"
	"positivity-exchange/resources/testlevel"
)

// TestLongWebFirstRun sets up a new server in one browser, and joins it in another. It checks each view as
// TestLongWebAccessibility does.
func TestLongWebFirstRun(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, chromium := loadAxe(t), startChromium(t)
	look := func(view string, p *tab) {
		if p.eval("'axe' in window") != "true" {
			p.eval(axe + ";0")
		}
		checkView(t, p, view)
	}
	const team = `Tom & <Ada's> "Café"`
	c, code := startNewServer(t)
	url := startWeb(t, c.dir, c.router).addr("url")
	await(t, "the gateway to learn that the server is private", func() bool {
		_, page := request(t, http.MethodGet, url, "", "")
		return strings.Contains(page, `data-private="true"`)
	})
	ada := chromium.newBrowser().open(access.SetupLink(url, code))
	ada.see("#login", "your new server")
	look("setup-link", ada)
	ada.submitLogin("ada")
	ada.await("document.activeElement.name === 'team'")
	ada.typeText(team)
	look("setup-name", ada)
	ada.click("#setup button", "Continue")
	ada.see("#setup", "admits 50 users")
	look("setup-invitation", ada)
	link := ada.eval("$('#setup-link').textContent")
	ada.click("#setup button", "Start chatting")
	ada.see("#team", team)
	ada.await("document.title.endsWith(' · ' + $('#team').textContent) && $('#input').checkVisibility()")
	await(t, "the team's name in the manifest", func() bool {
		_, manifest := request(t, http.MethodGet, url+"/manifest.json", "", "")
		return strings.Contains(manifest, `\"Café\"`)
	})

	stranger := chromium.newBrowser().open(url)
	stranger.see("#login h1", team)
	stranger.see("#login", "This team is private")
	look("login-private", stranger)
	stranger.submitLogin("eve")
	stranger.see("#login-error", "you need an invitation")

	bob := chromium.newBrowser().open(link)
	bob.see("#login", "You are invited")
	look("login-invited", bob)
	bob.submitLogin("bob")
	bob.see("#rows", "link a second device")
	bob.say("Hello, team")
	ada.see("#rows", "Hello, team")
	look("team", ada)
}
