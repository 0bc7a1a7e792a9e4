package systemtest

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"positivity-exchange/client/access"
	"positivity-exchange/membership"
)

// chatPage is the frontEnd for the web client, with a keyboard.
type chatPage struct {
	tab    *tab
	office *office
}

// newBrowserDesk starts a cluster, and logs the user in to its web client.
func newBrowserDesk(t *testing.T) *desk { return newDeskIn(t, startChromium(t).newBrowser()) }

// linkedWebCluster is a cluster whose web client is behind a slow link.
type linkedWebCluster struct {
	router, url string
	secret      membership.Secret
	link        *slowLink
	shard       *process
	startShard  func() *process
}

func startLinkedWebCluster(t *testing.T) linkedWebCluster {
	dir := t.TempDir()
	serve := func(args ...string) *process {
		p, err := launch(t, exec.Command(cmp.Or(userBinary, pxBinary()), append(args, "--data", dir, "--log-level", "warn")...))
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	rooms := filepath.Join(t.TempDir(), "rooms.json")
	if err := os.WriteFile(rooms, []byte(`[{"name": "general"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	node := []string{"--rooms", rooms, "--gossip", "127.0.0.1:0"}
	startShard := func() *process { return serve(append([]string{"shard", "--name", "s1"}, node...)...) }
	shard := startShard()
	router := serve(append([]string{"router", "--listen", "127.0.0.1:0", "--http", "off"}, node...)...).addr("client")
	gateway := serve("web", "--router", router, "--listen", "127.0.0.1:0").addr("web")
	secret, err := membership.ReadSecret(dir, "", "")
	if err != nil {
		t.Fatal(err)
	}
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	link := &slowLink{dial: dial}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	link.copying.Go(func() { link.serve(listener, gateway) })
	t.Cleanup(func() {
		listener.Close()
		link.close()
	})
	return linkedWebCluster{router, "http://" + listener.Addr().String(), secret, link, shard, startShard}
}

func newDeskIn(t *testing.T, b browser, beforeLogin ...func(*desk)) *desk {
	c := startLinkedWebCluster(t)
	d := &desk{office: newOffice(t, c.router, c.secret, c.link.dial), link: c.link}
	for _, prepare := range beforeLogin {
		prepare(d)
	}
	code, err := d.sessions[randomUserName].NewDeviceCode(t.Context())
	d.must(err)
	page := b.open(access.DeviceLink(c.url, randomUserName, code))
	page.resize(900, 500) // A small window is drawn faster.
	page.click("#login-button", "")
	page.see("#rooms a", "team")
	page.see("#rooms a", "Priya Sharma")
	page.click("#rooms a", "general")
	page.see("#rows", "good morning")
	page.eval(`addEventListener('keydown', e => {
		if (e.key === 'Enter') window.described = $('#intent').checkVisibility() ? $('#intent').innerText : ''
	}, true)`)
	d.frontEnd = chatPage{page, d.office}
	return d
}

// write presses a key for the first character, which must reach the input wherever the focus is.
func (p chatPage) write(text string) {
	first := text[:1]
	p.tab.post(p.tab.session, "Input.dispatchKeyEvent", params{"type": "keyDown", "key": first, "text": first})
	p.tab.post(p.tab.session, "Input.dispatchKeyEvent", params{"type": "keyUp", "key": first})
	p.tab.typeText(text[1:])
}

func (p chatPage) press(key userKey) {
	switch key {
	case keyFinder:
		p.tab.press("k", withCtrl)
	case keyNextRoom:
		p.tab.press("ArrowDown", withAlt)
	case keyNextUnread:
		p.tab.do("Input.dispatchKeyEvent", params{"type": "rawKeyDown", "key": "a", "code": "KeyA", "modifiers": withAlt})
	case keyClear:
		p.tab.eval("$('#input').focus(); $('#input').select()")
		p.tab.press("Delete", 0)
	case keyDiscard:
		p.tab.eval("for (const button of $$('#outbox .failed [data-do=discard]')) button.click()")
	default:
		p.tab.press(string(key), 0)
	}
}

const sightScript = `
	const textsOf = selector => $$(selector).filter(e => e.checkVisibility()).map(e => e.innerText)
	const view = $('#conversation').getBoundingClientRect()
	const isInView = e => e.getBoundingClientRect().bottom > view.top && e.getBoundingClientRect().top < view.bottom
	const options = textsOf('#question [role=option]');
	({
		destination: $('#composer').dataset.destination ?? '',
		room: decodeURIComponent(location.hash.slice(1)).split('/')[0],
		description: textsOf('#intent').join(),
		describedAtEnter: window.described ?? '',
		waiting: !!$('.unsent:not(.failed)'),
		input: $('#input').value,
		unsent: textsOf('#outbox .failed').join(),
		messages: $$('#rows .text').filter(isInView).map(e => e.innerText).join(),
		question: textsOf('#question').join(),
		options: options.length ? options : null,
		inFinder: !!$('dialog[open]'),
		inThread: $('#thread').checkVisibility(),
		offline: $('#status').classList.contains('offline'),
		everything: textsOf('#rooms, #header, #outbox, #notice, #composer, dialog').join(' | ').replace(/\n+/g, ' '),
	})`

func (p chatPage) look() sight {
	var s struct {
		sight
		Room string
	}
	p.office.must(json.Unmarshal([]byte(p.tab.eval(sightScript)), &s))
	if s.Destination == "" {
		s.Destination = p.office.placeOf(s.Room)
	}
	return s.sight
}
