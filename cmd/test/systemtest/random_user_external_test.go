package systemtest

import (
	"fmt"
	"strings"
)

// An external user shares the room "plans" with the random user, in a second browser at the same gateway. Texts for all
// other rooms contain the marker, which that browser must never receive.

const (
	outsiderName  = "erin"
	outsidersRoom = "plans"
)

// outsider is the external user's browser.
type outsider struct {
	page  *tab
	proxy *recordingProxy
}

// inviteOutsider makes the server private, and registers the external user.
func (u *randomUser) inviteOutsider(chromium *chromium, dir, room string) {
	operate := func(args ...string) string {
		return awaitOutput(u.t, u.t.TempDir(), 0, "", append(args, "--router", u.router, "--data", dir)...)
	}
	operate("access", "private")
	code := deviceCode.FindString(operate("invite", "--external", "--room", room))
	u.outsider.proxy = startRecordingProxy(u.t, u.gateway.addr("url"))
	u.outsider.page = chromium.newBrowser().open(u.outsider.proxy.url + "/#invite=" + code)
	u.outsider.page.see("#login", "You are invited")
	u.outsider.page.click("#name", "")
	u.outsider.page.typeText(outsiderName)
	u.outsider.page.press("Enter", 0)
	u.outsider.page.see("#rooms a", outsidersRoom)
}

// marker returns what the texts for a room contain.
func (r *userRoom) marker() string {
	if r.title == outsidersRoom {
		return ""
	}
	return marker
}

// actAsOutsider has the external user look for other rooms in a random way.
func (u *randomUser) actAsOutsider() {
	page := u.outsider.page
	switch r := pickOne(u, u.rooms...); {
	case r.title == outsidersRoom:
		page.reload()
	case u.oneIn(2):
		page.eval(fmt.Sprintf("location.hash = %q", r.name+"/1"))
		page.await("$('#composer').dataset.destination === 'failed'")
		page.click("#return", "")
	default:
		page.click("[data-do=search]", "")
		page.typeText("welcome")
		page.see("#search .hint", "1 found")
		page.click("#search [data-do=close-search]", "")
	}
	page.see("#rows", "")
	checkNoMarker(u.t, "the outsider's browser", u.outsider.proxy.take())
}

// checkBeforeSend checks, without waiting, that the input has the notice exactly if it leads to the outsider. It skips
// an input whose room only the server can determine.
func (u *randomUser) checkBeforeSend() {
	const script = `[$('#composer').dataset.destination, location.hash, $('#readers').checkVisibility()].join(' ')`
	shown := strings.Split(u.page.eval(script), " ")
	isKnown, isShared := shown[0] == "", strings.HasPrefix(shown[1], "#"+outsidersRoom+"~")
	if isKnown && shown[2] != fmt.Sprint(isShared) {
		u.t.Fatalf("the notice about external readers in %s: got %s, want %t", shown[1], shown[2], isShared)
	}
	checkNoMarker(u.t, "the outsider's browser", u.outsider.proxy.take())
}
