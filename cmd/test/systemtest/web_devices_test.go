package systemtest

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// requireScanner skips the test if scanQRCode cannot work.
func requireScanner(t *testing.T) {
	if _, err := exec.LookPath("zbarimg"); err != nil {
		t.Skip("zbarimg is not installed: QR codes are not decoded")
	}
}

// scanQRCode returns the text of the QR code in a PNG image.
func scanQRCode(t *testing.T, picture []byte) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "code.png")
	if err := os.WriteFile(file, picture, 0o600); err != nil {
		t.Fatal(err)
	}
	text, errs, code := runCommand(exec.Command("zbarimg", "--quiet", "--raw", "--nodbus", "-Sdisable", "-Sqrcode.enable", file))
	if code != 0 {
		t.Fatalf("zbarimg exited with status %d: %s", code, errs)
	}
	return strings.TrimSpace(text)
}

// pictureOfBlocks draws the block characters of a terminal's screen as a PNG image.
func pictureOfBlocks(t *testing.T, screen string) []byte {
	const half = 4 // pixels per column, and per half of a row
	lines := strings.Split(screen, "\n")
	picture := image.NewPaletted(image.Rect(0, 0, 120*half, len(lines)*2*half), color.Palette{color.White, color.Black})
	for y := range picture.Rect.Dy() {
		for x, row := 0, []rune(lines[y/half/2]); x < len(row)*half; x++ {
			if r := row[x/half]; r == '█' || r == []rune("▀▄")[y/half%2] {
				picture.SetColorIndex(x, y, 1)
			}
		}
	}
	var encoded bytes.Buffer
	if err := png.Encode(&encoded, picture); err != nil {
		t.Fatal(err)
	}
	return encoded.Bytes()
}

// followLink opens a device link in a new browser, and confirms the form that it fills in.
func (c *chromium) followLink(link string) *tab {
	c.t.Helper()
	p := c.newBrowser().open(link)
	p.see("#login-intro", "sign in as")
	p.click("#login-button", "")
	return p
}

// TestLongWebLinksAndRevokesDevices also covers signing out and blocking.
func TestLongWebLinksAndRevokesDevices(t *testing.T) {
	testlevel.Long(t)
	requireScanner(t)
	c := useSharedCluster(t, "web-link")
	t.Parallel()
	chromium := startChromium(t)
	desk := chromium.signUp(startWeb(t, c.dir, c.router).addr("url")+"/#web-link", "winona")
	scan := func() string {
		desk.click("#me", "")
		desk.click("dialog [data-panel=link]", "")
		desk.see(".qr", "")
		defer desk.press("Escape", 0)
		return scanQRCode(t, desk.screenshot())
	}
	// seeDisconnected waits until a page shows the login form and no messages, which must take less than 5 seconds.
	seeDisconnected := func(p *tab, after func()) {
		t.Helper()
		after()
		began, lateness := time.Now(), measureLateness(t)
		p.await("$('#login').checkVisibility() && $('#login-error').textContent && !$('#rows > *')")
		took, late := time.Since(began), lateness()
		if t.Logf("disconnected after %v", took); took > 5*time.Second+10*late {
			t.Errorf("disconnected after %v, want 5 s at most", took)
		}
	}

	link := scan()
	phone := chromium.followLink(link)
	phone.see("#me", "winona")
	phone.see("#rooms", "web-link")
	thief := chromium.followLink(link)
	thief.see("#login-error", "code")

	phone.typeText("a private draft")
	desk.click("#me", "")
	seeDisconnected(phone, func() { desk.click("[data-do=revoke]", "") })
	phone.see("#login-error", "not a device of the account winona")
	phone.await("!JSON.stringify(localStorage).includes('draft')")
	desk.await("!$('[data-do=revoke]')")
	desk.press("Escape", 0)
	phone.reload()
	phone.submitLogin("winona")
	phone.see("#login-help", "recovery")

	// Signing out removes the device and its drafts, in all of its tabs.
	tablet := chromium.followLink(scan())
	tablet.see("#start", "beginning")
	tablet.typeText("a draft")
	second := tablet.open(tablet.eval("location.href"))
	second.see("#me", "winona")
	tablet.click("#me", "")
	tablet.see("[data-do=revoke]", "")
	tablet.click("[data-do=signout]", "")
	second.see("#login", "Choose a name")
	tablet.await("$('#login').checkVisibility() && localStorage.length === 0")
	desk.click("#me", "")
	desk.see("dialog .warning", "only key")

	seeDisconnected(desk, func() {
		if out, errs, code := px("user", "block", "--router", c.router, "--data", c.dir, "winona"); code != 0 {
			t.Fatal(out, errs)
		}
	})
	desk.see("#login-error", "blocked")
}

// TestLongWebSharesRoomsAndUnreadCountsWithTerminal links a browser by the terminal's QR code.
func TestLongWebSharesRoomsAndUnreadCountsWithTerminal(t *testing.T) {
	testlevel.Long(t)
	requireScanner(t)
	t.Parallel()
	chromium, term, dir := startChromium(t), newTerminal(t), t.TempDir()
	front := newFaultyNetwork(t)
	startShard(t, dir, "s1")
	router := start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http", "off", "--gossip", "127.0.0.1:0", "--web-url", front.url).addr("client")
	gateway := startWeb(t, dir, router)
	front.switchTo(gateway)
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)
	postAll(t, bob, "help", "before ada came")

	ada := term.client("ada", 100, 30, "--router", router, "--user", "ada")
	ada.seeRegistered("ada")
	for _, room := range []string{"random", "help", "go", "general"} {
		ada.line("/join " + room)
		ada.line("ada is in " + room)
		ada.see("the message, stored", func(screen string) bool { return strings.Contains(lineOf(screen, "ada is in "+room), "✓") })
	}
	ada.line("/leave go")
	direct := comms.Conversation("ada", "bob")
	postAll(t, bob, "random", "one", "two", "three")
	postAll(t, bob, "help", "ada: a question")
	postAll(t, bob, direct, "psst", "ada?")
	if err := bob.Invite(t.Context(), "ada", direct); err != nil {
		t.Fatal(err)
	}
	ada.seeText("6 unread in 3 rooms")

	ada.line("/device")
	p := chromium.followLink(scanQRCode(t, pictureOfBlocks(t, ada.seeText("Scan to link"))))
	ada.keys("Escape")
	p.seeRooms("general help:@1 random:3 bob:@1")

	t.Log("reading in one clears the other")
	p.click("#rooms a", "help")
	ada.seeText("5 unread in 2 rooms")
	ada.line("/dm bob")
	p.seeRooms("general help random:3 bob")

	t.Log("joining and leaving in one does the same in the other")
	p.say("/join go")
	p.see("#rows", "ada is in go")
	postAll(t, bob, "general", "hello")
	p.click("#rooms a", "help")
	p.see("#header", "help")
	postAll(t, bob, "go", "welcome back")
	ada.seeText("5 unread in 3 rooms")
	p.click("#input", "") // The list does not move under the mouse.
	ada.line("/leave general")
	p.seeRooms("go:1 help random:3 bob")

	// stillUnread checks the terminal's count once the gateway has had time to share a read position.
	stillUnread := func(want string) {
		t.Helper()
		ada.seeText(want)
		sleep(t.Context(), 1500*time.Millisecond)
		if screen := ada.screen(); !strings.Contains(screen, want) {
			t.Fatalf("want %s:\n%s", want, screen)
		}
	}
	t.Log("a hidden tab reads nothing")
	p.setHidden(true)
	p.eval("new Promise(done => setTimeout(done, 200))") // its report has to precede the message
	postAll(t, bob, "help", "while hidden")
	p.await("$('#rows').textContent.includes('while hidden')")
	stillUnread("5 unread in 3 rooms")
	p.setHidden(false)
	ada.seeText("4 unread in 2 rooms")

	t.Log("a dead connection reads nothing, even after the page has reconnected in the background")
	front.set(networkDead)
	postAll(t, bob, "help", "while dead")
	stillUnread("5 unread in 3 rooms")
	p.setHidden(true)
	front.set(networkUp)
	front.cut()
	p.seeRooms("go:1 help:1 random:3 bob")
	stillUnread("5 unread in 3 rooms")

	t.Log("the counts survive the death of the gateway and the terminal")
	p.await("localStorage['px.marks.ada']")
	ada.end(syscall.SIGKILL)
	gateway.kill()
	postAll(t, bob, direct, "still there?")
	front.switchTo(startWeb(t, dir, router))
	p.setHidden(false)
	p.seeRooms("go:1 help random:3 bob:1")
}

// TestLongWebInvitationAndPushLinks runs px up --web with registration by invitation.
func TestLongWebInvitationAndPushLinks(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir, links := startChromium(t), t.TempDir(), make(chan string, 10)
	topic := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { links <- r.Header.Get("Click") }))
	defer topic.Close()
	router := freeAddr(t)
	start(t, "up", "--data", dir, "--shards", "1", "--listen", router, "--http", "off", "--gossip", "127.0.0.1:0", "--web", "127.0.0.1:0",
		"--push-host", strings.TrimPrefix(topic.URL, "http://"), "--push-delay", "100ms")
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)
	if out, errs, code := px("registration", "--router", router, "--data", dir, "invited"); code != 0 {
		t.Fatal(out, errs)
	}
	link := regexp.MustCompile(`http://\S+`).FindString(awaitOutput(t, dir, 0, "#invite=", "invite", "--router", router, "--data", dir))
	url, _, _ := strings.Cut(link, "#")

	// Without the link, ada is only a guest.
	p := chromium.newBrowser().open(url)
	p.submitLogin("ada")
	p.see("#rows", "invit")
	p.await("!$('#rows').textContent.includes('router')")
	p.do("Page.navigate", params{"url": link})
	p.see("#login-intro", "invited")
	p.click("#login-button", "")
	p.see("#start", "beginning")
	p.say(fmt.Sprintf("/push %s/k3f9q2x7", topic.URL))
	nextLink := func() string {
		select {
		case link := <-links:
			return link
		case <-testContext(t).Done():
			t.Fatal("no push notification")
			return ""
		}
	}
	if got := nextLink(); got != url {
		t.Errorf("the test notification links to %q, want %q", got, url)
	}
	p.close()
	awaitOutput(t, dir, 0, "", "registration", "--router", router, "--data", dir, "open") // so that bob may post
	postAll(t, bob, comms.Conversation("ada", "bob"), "are you there?")
	p = p.open(nextLink())
	p.see("#header", "bob")
	p.see("#rows", "are you there?")
}
