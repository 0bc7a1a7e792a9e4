package systemtest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// networkState is how a faultyNetwork treats traffic.
type networkState int

const (
	networkUp     networkState = iota
	dropResponses              // only data from the browser arrives
	networkDead                // no data arrives, and no connection closes
)

// faultyNetwork is a TCP proxy between browsers and a gateway.
type faultyNetwork struct {
	url string

	mu     sync.Mutex
	target string
	state  networkState
	conns  []net.Conn

	maxDelay     time.Duration // each piece of data is delayed randomly by up to this much
	stalledUntil time.Time
}

func newFaultyNetwork(t *testing.T) *faultyNetwork {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &faultyNetwork{url: "http://" + listener.Addr().String()}
	t.Cleanup(func() { listener.Close(); n.cut() })
	go func() {
		for {
			browser, err := listener.Accept()
			if err != nil {
				return
			}
			n.mu.Lock()
			if server, err := net.Dial("tcp", n.target); err != nil {
				browser.Close()
			} else {
				n.conns = append(n.conns, browser, server)
				go n.forward(server, browser, networkDead)
				go n.forward(browser, server, dropResponses)
			}
			n.mu.Unlock()
		}
	}()
	return n
}

// forward copies one direction of a connection. Once it has lost data in the state lostFrom or worse, it stays silent.
func (n *faultyNetwork) forward(to, from net.Conn, lostFrom networkState) {
	buffer, lost := make([]byte, 32<<10), false
	for {
		size, err := from.Read(buffer)
		n.mu.Lock()
		lost = lost || n.state >= lostFrom
		delay := max(rand.N(n.maxDelay+1), time.Until(n.stalledUntil))
		n.mu.Unlock()
		time.Sleep(delay)
		if !lost {
			to.Write(buffer[:size])
		}
		if err != nil {
			if !lost {
				to.Close()
			}
			return
		}
	}
}

func (n *faultyNetwork) set(state networkState) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state = state
}

// setDelay delays all data randomly by up to limit.
func (n *faultyNetwork) setDelay(limit time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.maxDelay = limit
}

// stall holds back all data for a time.
func (n *faultyNetwork) stall(d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.stalledUntil = time.Now().Add(d)
}

// unplug closes all connections, and closes new ones until switchTo is called.
func (n *faultyNetwork) unplug() {
	n.mu.Lock()
	n.target = ""
	n.mu.Unlock()
	n.cut()
}

// cut closes all connections.
func (n *faultyNetwork) cut() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.conns {
		conn.Close()
	}
	n.conns = nil
}

// switchTo sends new connections to a gateway.
func (n *faultyNetwork) switchTo(gateway *process) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.target = gateway.addr("web")
}

// TestLongWebStoresEachMessageOnceUnderFaults types the numbers 1 to 100 while one fault after another strikes.
func TestLongWebStoresEachMessageOnceUnderFaults(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir := startChromium(t), t.TempDir()
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir).addr("client")
	gateway := startWeb(t, dir, router)
	network := newFaultyNetwork(t)
	network.switchTo(gateway)
	p := chromium.signUp(network.url, "ada")

	var want []string
	typeUpTo := func(last int) {
		for len(want) < last {
			want = append(want, strconv.Itoa(len(want)+1))
			p.say(want[len(want)-1])
		}
	}
	// seeUnsent checks that the newest count messages are shown as unsent, and nothing as stored.
	seeUnsent := func(count int) {
		t.Helper()
		p.await(fmt.Sprintf("$$('.unsent:not(.failed)').length === %d", count))
		if shown := p.eval("$$('#rows .mark').some(e => e.checkVisibility()) || $$('#rows .text').some(e => parseInt(e.textContent) > " + strconv.Itoa(len(want)-count) + ")"); shown != "false" {
			t.Fatalf("one of the last %d messages is shown as stored", count)
		}
	}
	recovered := func() {
		t.Helper()
		p.seeStored(want[len(want)-1])
		p.await("!$('.unsent')")
	}

	t.Log("the shard is killed")
	typeUpTo(10)
	shard.kill()
	typeUpTo(20)
	p.await("$$('.unsent').length >= 10")
	startShard(t, dir, "s1")
	recovered()

	t.Log("the gateway is killed, and another takes over")
	typeUpTo(30)
	gateway.kill()
	typeUpTo(40)
	p.see("#status", "Offline")
	network.switchTo(startWeb(t, dir, router))
	recovered()

	t.Log("responses are lost, then the network, and the page is reloaded")
	network.set(dropResponses)
	typeUpTo(50)
	storedTexts(t, router, "general", 50)
	network.set(networkDead)
	typeUpTo(55)
	seeUnsent(15)
	network.set(networkUp)
	p.reload()
	recovered()

	t.Log("the network dies silently")
	network.set(networkDead)
	typeUpTo(70)
	seeUnsent(15)
	network.set(networkUp) // for new connections; the page has to notice that its own is dead
	recovered()

	t.Log("the tab is closed with unsent messages, and two are opened")
	network.set(networkDead)
	typeUpTo(100)
	seeUnsent(30)
	p.close()
	network.cut()
	network.set(networkUp)
	for _, p = range []*tab{p.open(network.url), p.open(network.url)} {
		recovered()
	}

	p.say("end")
	p.seeStored("end")
	if got := storedTexts(t, router, "general", 101); !slices.Equal(got, append(want, "end")) {
		t.Errorf("stored: %v", got)
	}
}

// TestLongWebModerationAndRejectedMessages has a room owner mute another user, whose message is then rejected.
func TestLongWebModerationAndRejectedMessages(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	chromium, url := startChromium(t), startWeb(t, c.dir, c.router).addr("url")
	owner := chromium.signUp(url, "wilma")
	owner.say("/create web-muted")
	owner.see("#start", "beginning of #web-muted")
	p := chromium.signUp(url+"/#web-muted", "wes")
	p.say("first")
	p.seeStored("first")

	// A muted user has no input, so the message must be on its way already.
	p.hold("WebSocket.prototype", "send")
	p.say("let me speak")
	owner.click("#rows [data-panel=user]", "wes")
	owner.click("dialog button", "Mute")
	owner.see(".event", "muted wes")
	p.release()
	p.see(".event", "wes")
	p.see("#room .read-only", "are muted")
	p.see(".failed .text", "let me speak")
	reason := p.eval("$('.failed .error span').textContent")
	p.reload()
	p.see(".failed .text", "let me speak")
	p.see(".failed .error", "Not sent: ")
	p.see(".failed .error", reason)

	owner.click("#rows [data-panel=user]", "wes")
	owner.click("dialog button", "Unmute")
	p.await("$$('.event').length >= 2 && !$$('.event').at(-1).textContent.includes('until')")
	owner.click("#rows .text", "first")
	owner.click("[data-panel=message]", "")
	owner.click("dialog button", "Delete")
	p.see("#rows", "wilma deleted")
	if p.eval("$('#rows').textContent.includes('let me speak')") != "false" {
		t.Error("a rejected message was resent without the user's consent")
	}
	p.click(".failed button", "Retry")
	p.seeStored("let me speak")
}

// TestLongWebScrollsBackInAWindowOfRows scrolls through 5,000 messages, while new ones arrive.
func TestLongWebScrollsBackInAWindowOfRows(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir := startChromium(t), t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "off")
	router := startRouter(t, dir).addr("client")
	fillRoom(t, router, "general", 5000)
	gateway := startWeb(t, dir, router)
	network := newFaultyNetwork(t)
	network.switchTo(gateway)
	p := chromium.signUp(network.url, "ada")
	p.see("#rows", "message-005000")

	// Each step scrolls to the top, and measures how far the row there moves when older rows arrive above it.
	p.eval(`window.worst = {rows: 0, moved: 0}
		window.topText = () => $$('#rows .text').find(e => e.getBoundingClientRect().top > 100)
		window.scrollBackTo = async seq => {
			while (+$('#rows [data-seq]').dataset.seq > seq) {
				$('#conversation').scrollTop = 0
				const first = $('#rows > *').id, id = topText().closest('[id]').id, top = () => $('#' + id + ' .text').getBoundingClientRect().top, before = top()
				while ($('#rows > *').id === first) await new Promise(done => new MutationObserver((_, o) => done(o.disconnect())).observe($('#rows'), {childList: true}))
				worst = {rows: Math.max(worst.rows, $$('#rows > *').length), moved: Math.max(worst.moved, Math.abs(top() - before))}
			}
		}
		$$('#rows article').at(-1).focus()
		scrollBackTo(4000)`)
	if p.eval("document.activeElement === $('#conversation')") != "true" {
		t.Error("the conversation did not get the focus of the row that has left the page")
	}

	// The place stays while messages arrive, while the page reconnects, and when another gateway takes over.
	p.eval("window.anchor = {id: topText().closest('[id]').id, top: topText().getBoundingClientRect().top}")
	writer := connectTo(t, "bob", router)
	drainEvents(writer)
	for i, disturb := range []func(){func() {}, network.cut, func() {
		network.switchTo(startWeb(t, dir, router))
		gateway.kill()
	}} {
		disturb()
		postAll(t, writer, "general", "ada: news")
		p.await(fmt.Sprintf("document.title.startsWith('(@%d)')", i+1))
		p.eval("worst.moved = Math.max(worst.moved, Math.abs($('#' + anchor.id + ' .text').getBoundingClientRect().top - anchor.top))")
	}

	p.eval("scrollBackTo(1)")
	p.see("#start", "beginning")
	t.Log(p.eval("worst"))
	if p.eval("worst.rows <= 200 && worst.moved <= 2") != "true" {
		t.Errorf("got %s, want at most 200 rows and 2 pixels", p.eval("worst"))
	}
	p.click("#newest", "")
	p.await(`$('[data-seq="5003"]') && !document.title.startsWith('(')`)
}
