package systemtest

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/resources/testkit/testlevel"
)

// recordingProxy is a proxy for a gateway that keeps every byte that its browsers receive, uncompressed.
type recordingProxy struct {
	net.Listener
	url string

	mu       sync.Mutex
	received map[net.Conn][]byte
}

func startRecordingProxy(t *testing.T, gateway string) *recordingProxy {
	target, err := url.Parse(gateway)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("Accept-Encoding")
		r.Header.Del("Sec-WebSocket-Extensions")
		proxy.ServeHTTP(w, r)
	}))
	p := &recordingProxy{Listener: server.Listener, received: map[net.Conn][]byte{}}
	server.Listener = p
	server.Start()
	t.Cleanup(server.Close)
	p.url = server.URL
	return p
}

func (p *recordingProxy) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	return recordedConn{conn, p}, err
}

// take returns the bytes that were received since the last call.
func (p *recordingProxy) take() (all string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, received := range p.received {
		all += string(received)
	}
	clear(p.received)
	return all
}

// check fails unless the bytes since the last take include the text allowed, and lack the marker word.
func (p *recordingProxy) check(t *testing.T, allowed, marker string) {
	t.Helper()
	all := strings.ToLower(p.take())
	if !strings.Contains(all, allowed) {
		t.Errorf("the recording lacks %q", allowed)
	}
	if at := strings.Index(all, marker); at >= 0 {
		t.Errorf("the browser has received %q", all[max(0, at-300):min(len(all), at+100)])
	}
}

type recordedConn struct {
	net.Conn
	proxy *recordingProxy
}

func (c recordedConn) Write(data []byte) (int, error) {
	c.proxy.mu.Lock()
	c.proxy.received[c.Conn] = append(c.proxy.received[c.Conn], data...)
	c.proxy.mu.Unlock()
	return c.Conn.Write(data)
}

// postMarkedPicture posts a picture that has the word zebra in its name and content, and returns its number.
func postMarkedPicture(t *testing.T, s *client.Session, room string) uint64 {
	t.Helper()
	var content bytes.Buffer
	if err := png.Encode(&content, image.NewGray(image.Rect(0, 0, 40, 30))); err != nil {
		t.Fatal(err)
	}
	content.WriteString("zebra")
	pending, err := s.Upload(t.Context(), client.Upload{Room: room, Name: "zebra.png", Content: bytes.NewReader(content.Bytes())})
	if err != nil {
		t.Fatal(err)
	}
	m, err := s.SendRecord(t.Context(), pending)
	if err != nil {
		t.Fatal(err)
	}
	return m.Seq
}

// fileStatuses is a script that requests a file in each way that the gateway offers, and returns the distinct results.
func fileStatuses(user, room string, seq uint64) string {
	return fmt.Sprintf(`Promise.all([
		['', {}], ['&preview', {}], ['', {method: 'HEAD'}], ['', {headers: {Range: 'bytes=-9'}}], ['', {headers: {'If-None-Match': '*'}}],
	].map(async ([query, options]) => {
		const response = await fetch('files/%s/%d?user=%s' + query, {...options, cache: 'no-store'})
		await response.arrayBuffer()
		return response.status < 400 ? 'served' : response.status < 500 ? 'refused' : response.status
	})).then(all => [...new Set(all)].join())`, url.PathEscape(room), seq, user)
}

// awaitFile waits until every request for a file is "served" or "refused".
func (p *tab) awaitFile(want, user, room string, seq uint64) {
	p.t.Helper()
	await(p.t, fmt.Sprint("the file in ", room, " to be ", want), func() bool { return p.eval(fileStatuses(user, room, seq)) == want })
}

// seeNone waits until no displayed element matches a CSS selector.
func (p *tab) seeNone(selector string) {
	p.t.Helper()
	p.await("!" + findElement(selector, ""))
}

// TestLongWebExternalUser places the marker word zebra wherever an external user has no access. With WEB_SCREENSHOTS, it
// also checks and saves each view as TestLongWebAccessibility does.
func TestLongWebExternalUser(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const membersControls = `[data-panel=create], [data-panel=direct], [data-panel=directory], [data-panel=add], [data-panel=bots],
		[data-panel=invitation], [data-panel=invite-external], [data-panel=public], [data-run^='/report'], [data-run^='/create'],
		[data-run='/slow'], [data-run='/unregister'], .section .tool, .welcome [data-panel=rooms]`
	look := func(view string, p *tab) {
		if os.Getenv("WEB_SCREENSHOTS") != "" {
			p.eval(loadAxe(t) + ";0")
			checkView(t, p, "external-"+view)
		}
	}
	c := startCluster(t)
	t.Cleanup(c.kill)
	gateway := startWeb(t, c.dir, c.router).addr("url")
	priyas, bobs := startRecordingProxy(t, gateway), startRecordingProxy(t, gateway)
	chromium := startChromium(t)
	ada, bob := chromium.signUp(gateway, "ada"), chromium.signUp(bobs.url, "bob")
	zebra := registerUsers(t, c.router, "zebra")["zebra"]
	drainEvents(zebra)
	c.withSecret(t, "operator add", "ada")
	c.withSecret(t, "access", "--yes", "private")
	await(t, "the router to read both changes", func() bool { return zebra.Server().Private })

	board, pictures := comms.NewPrivateRoom("board"), map[string]uint64{}
	name := comms.ChangeName{User: "zebra", Do: comms.SetDisplayName, Value: "Ada Zebra"}
	if err := zebra.ChangeName(t.Context(), name); err != nil {
		t.Fatal(err)
	}
	for _, room := range []string{"zebra-room", board} {
		if err := zebra.Create(t.Context(), room, "a zebra topic"); err != nil {
			t.Fatal(err)
		}
	}
	for _, room := range []string{"general", board} {
		postAll(t, zebra, room, "a zebra message")
		pictures[room] = postMarkedPicture(t, zebra, room)
	}
	if err := zebra.Invite(t.Context(), "ada", board); err != nil {
		t.Fatal(err)
	}
	ada.see("#rows .who", "Ada Zebra")
	for room, seq := range pictures {
		ada.awaitFile("served", "ada", room, seq) // This fills the gateway's caches.
	}

	t.Log("an operator invites an external user from the settings of her private room")
	ada.say("/private project")
	ada.see("#start", "beginning of #project")
	project := ada.eval("location.hash.slice(1)")
	ada.say("/invite @bob")
	bob.see("#rooms a", "project")
	for room, seq := range pictures {
		ada.say("an earlier message " + linktext.Permalink(priyas.url, room, seq-1) + " " + linktext.Permalink(gateway, room, seq-1))
		ada.seeStored("#" + room)
	}
	ada.see("#rows .linked", "a zebra message")
	ada.click("#header button", "project")
	ada.see("dialog button", "Invite an external user")
	look("settings", ada)
	ada.click("dialog button", "Invite an external user")
	ada.see("dialog .warning", "can read the room's whole history")
	look("invitation", ada)
	link := ada.eval("$('dialog .code').textContent")
	ada.click("[data-do=close]", "")
	administer := func(tab string) {
		ada.click("#me", "")
		ada.see("dialog", "this browser")
		ada.click("[data-panel=admin]", "")
		ada.see("dialog .list", "bob")
		ada.click(".tabs button", tab)
	}
	administer("Invitations")
	ada.see("dialog .list", "external, for #project")
	ada.click("[data-do=close]", "")

	priya := chromium.newBrowser().open(strings.Replace(link, gateway, priyas.url, 1) + ").") // as copied from a sentence
	priya.see("#login", "You are invited by ada")
	// Single sign-on may open in another tab, or in another browser.
	priya.await("location.hash.includes(localStorage['px.invitation']) && $('#use-sso').href === location.href")
	bob.see("#rooms a", "project external")
	ada.see("#readers", "An external user is invited")
	priya.eval(`window.addresses = []
		navigation.addEventListener('currententrychange', () => addresses.push(location.hash))`)
	priya.click("#display-name", "")
	priya.typeText("Priya")
	priya.await("$('#name').value === 'priya'")
	priya.press("Enter", 0)
	priya.see("#rows", "an earlier message")
	priya.see("#me", "Priya")
	priya.seeRooms("project")
	if got := priya.eval("addresses.join()"); strings.Contains(got, "general") || !strings.Contains(got, project) {
		t.Errorf("the page's addresses: got %s, want only the invitation's room", got)
	}

	t.Log("members see the mark, and the notice at the input of the room and of a thread")
	priya.say("hello from outside")
	priya.seeStored("hello from outside")
	ada.see("#rows .author", "priya external")
	ada.see("#room #readers", "External users read this room")
	look("member", ada)
	look("room", priya)
	ada.click("#rows .text", "hello from outside")
	ada.click(".toolbar [data-do=thread]", "")
	ada.see("#thread #readers", "External users read this room")
	ada.click("[data-do=close-thread]", "")

	t.Log("the external user has no dead controls, and finds nothing else")
	priya.seeNone(membersControls)
	for dialog, text := range map[string]string{"account": "this browser", "room": "Pinned messages"} {
		priya.click("[data-panel="+dialog+"]", "")
		priya.see("dialog", text)
		priya.seeNone(membersControls)
		look(dialog+"-dialog", priya)
		priya.click("[data-do=close]", "")
	}
	priya.click("#rows .author", "ada")
	priya.see("dialog button", "Ignore")
	priya.seeNone("dialog [data-room]")
	priya.click("[data-do=close]", "")
	priya.press("k", withCtrl)
	priya.typeText("zeb")
	priya.see("dialog .hint", "has this name")
	priya.seeNone(membersControls)
	priya.click("[data-do=close]", "")
	priya.click("[data-do=search]", "")
	priya.typeText("message")
	priya.see("#search .hint", "2 found")
	priya.seeNone(membersControls)
	priya.click("#search [data-do=close-search]", "")
	for room, seq := range pictures {
		if got := priya.eval(fileStatuses("priya", room, seq)); got != "refused" {
			t.Errorf("the file in %s: got %s, want refused", room, got)
		}
		priya.eval(fileStatuses("ada", room, seq))
		for _, path := range []string{"rooms/%s/messages", "rooms/%s", "pages/%s"} {
			priya.eval(fmt.Sprintf("fetch(%q).then(response => response.text())", fmt.Sprintf(path, room)))
		}
		priya.eval(fmt.Sprintf("location.hash = '%s/%d'", room, seq))
		priya.await("$('#composer').dataset.destination === 'failed'")
		priya.click("#return", "Back to #project")
		priya.see("#rows", "an earlier message")
	}

	t.Log("without a room, the page says who can help; the dialog that adds the user names the history")
	priya.click("#header h1 button", "")
	priya.click("dialog button", "Leave room")
	priya.see("#start", "add you")
	priya.await("!location.hash")
	priya.seeNone("#composer, " + membersControls)
	look("no-room", priya)
	priya.reload()
	priya.see("#start", "add you")
	priya.click("nav [data-panel=dnd]", "")
	priya.click("dialog button", "Pause for 1 hour")
	priya.see("#silenced", "Do not disturb")
	ada.click("#input", "")
	ada.say("/private second")
	ada.see("#start", "beginning of #second")
	ada.click("#header button", "second")
	ada.see("dialog button", "Invite an external user")
	ada.click("dialog button", "Add people")
	ada.click("dialog [data-do=pick]", "priya external")
	ada.see("dialog .warning", "history")
	look("add", ada)
	ada.click("dialog .primary", "Add to #second")
	priya.see("#header", "second")
	priya.see("#input", "")
	priya.click("[data-do=notes]", "")
	priya.see("#header", "only you")
	priyas.check(t, "hello from outside", "zebra")

	t.Log("a user who is signed in accepts another invitation")
	ada.click("#input", "")
	ada.say("/private third")
	ada.see("#start", "beginning of #third")
	ada.click("#header button", "third")
	ada.click("dialog button", "Invite an external user")
	ada.see("dialog .code", "#invite=")
	priya.eval(fmt.Sprintf("location.hash = new URL(%q).hash", ada.eval("$('dialog .code').textContent")))
	priya.see("#rooms a", "third")
	ada.click("[data-do=close]", "")

	t.Log("a demotion takes effect in the open page, which keeps the draft and sends it nowhere")
	bob.awaitFile("served", "bob", "general", pictures["general"])
	bob.click("#input", "")
	bob.typeText("only for colleagues")
	administer("Members")
	ada.click("dialog .list button", "bob")
	ada.click("dialog button", "Make external")
	ada.see("dialog button", "Make a full member")
	look("admin", ada)
	bob.seeNone("#rooms [data-room=general]")
	bob.await("$('#composer').dataset.destination === 'failed' && $('#input').value === 'only for colleagues'")
	look("demoted", bob)
	bob.seeNone(membersControls)
	bob.awaitFile("refused", "bob", "general", pictures["general"])
	bobs.take()
	postAll(t, zebra, "general", "@bob a later zebra message")
	bob.click("#input", "")
	bob.press("Enter", 0)
	bob.click("#rooms a", "project")
	bob.see("#rows", "hello from outside")
	bob.see(".failed", "only for colleagues")
	bobs.check(t, "hello from outside", "zebra")

	t.Log("so does a promotion")
	ada.click("dialog button", "Make a full member")
	bob.see("[data-panel=create]", "")
	bob.awaitFile("served", "bob", "general", pictures["general"])
	bob.click("#input", "")
	bob.say("/join general")
	bob.see("#rows", "a later zebra message")
	bob.await("!$('#rows').textContent.includes('only for colleagues')")
}
