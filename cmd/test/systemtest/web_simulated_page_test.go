package systemtest

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

// simulatedPage speaks the web client's private protocol, for tests that need many pages or their own headers.
type simulatedPage struct {
	t    testing.TB
	conn *websocket.Conn

	firstRows string // of the first frame, until awaitRow has checked them
}

// webFrame has the fields of a frame that these tests read.
type webFrame struct {
	Refused string
	Crashed bool
	Page    *struct {
		User, Room, Error string
		Busy              bool
	}
	Rows   [][4]string // element ID, ID of the row above, HTML, and checksum
	Gone   []string
	Parts  map[string]string
	Scroll *struct{ Number int }
}

var buildAttribute = regexp.MustCompile(`data-build="(\w+)"`)

// openSimulatedPage loads the page as a new browser, and returns its first frame. It logs in unless user is empty.
// forwardedFor is the value of X-Forwarded-For, if any.
func openSimulatedPage(t testing.TB, url, user, room, forwardedFor string) (*simulatedPage, webFrame) {
	t.Helper()
	return openSimulatedPageWithCookie(t, url, "", user, room, forwardedFor)
}

// openSimulatedPageWithCookie is openSimulatedPage for a browser that already has a cookie, given as NAME=VALUE.
func openSimulatedPageWithCookie(t testing.TB, url, cookie, user, room, forwardedFor string) (*simulatedPage, webFrame) {
	t.Helper()
	header := http.Header{"Origin": {url}, "Cookie": {cmp.Or(cookie, "px="+rand.Text())}}
	if forwardedFor != "" {
		header.Set("X-Forwarded-For", forwardedFor)
	}
	conn, _, err := websocket.Dial(t.Context(), url+"/live", &websocket.DialOptions{HTTPHeader: header, CompressionMode: websocket.CompressionNoContextTakeover})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.CloseNow() })
	conn.SetReadLimit(-1)
	p := &simulatedPage{t: t, conn: conn}
	err = p.send(params{"do": "hello", "page": rand.Text(), "build": buildOf(t, url), "text": user, "room": room})
	first, readErr := p.next()
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	p.firstRows = fmt.Sprint(first.Rows)
	return p, first
}

func (p *simulatedPage) send(action params) error { return wsjson.Write(p.t.Context(), p.conn, action) }

func (p *simulatedPage) next() (f webFrame, err error) {
	err = wsjson.Read(p.t.Context(), p.conn, &f)
	return f, err
}

// buildOf returns the build of the page at url.
func buildOf(t testing.TB, url string) string {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	html, err := io.ReadAll(response.Body)
	build := buildAttribute.FindSubmatch(html)
	if err != nil || build == nil {
		t.Fatalf("GET %s: %s, %v", url, response.Status, err)
	}
	return string(build[1])
}
