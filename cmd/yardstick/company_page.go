package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// page speaks the protocol of the web client's page; see client/web/protocol.go.
type page struct {
	ctx  context.Context
	conn *websocket.Conn

	mu       sync.Mutex
	received strings.Builder // the frames since the last call of request
	scroll   int             // the number of the last scroll request
}

// pageAction has the fields of the gateway's type action that the measurements use.
type pageAction struct {
	Do, Room, Text, ID, Page, Build, Panel string
	Seq                                    uint64
	Choice, Scroll                         int
	Visible                                []uint64
	Focused, IsNew, Thread                 bool
	Reply                                  comms.Answer
}

// openPage opens a tab, which stays open until ctx ends.
func openPage(ctx context.Context, url, user, room string) (*page, error) {
	p := &page{}
	return p, p.connect(ctx, url, user, room)
}

func (p *page) connect(ctx context.Context, url, signIn, room string) error {
	build, err := pageBuild(ctx, url)
	if err != nil {
		return err
	}
	header := http.Header{"Origin": {url}, "Cookie": {"px=" + rand.Text()}}
	//nolint:bodyclose // The library closes the body.
	if p.conn, _, err = websocket.Dial(ctx, url+"/live", &websocket.DialOptions{HTTPHeader: header}); err != nil {
		return err
	}
	p.ctx = ctx
	p.conn.SetReadLimit(-1)
	go p.receive()
	go func() {
		for ctxtime.Sleep(ctx, 20*time.Second) == nil && p.act(pageAction{Do: "ping"}) == nil {
		}
	}()
	return p.act(pageAction{Do: "hello", Page: rand.Text(), Build: build, Text: signIn, Room: room, IsNew: true})
}

// pageBuild returns the build that a gateway expects of its pages.
func pageBuild(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	html, err := io.ReadAll(response.Body)
	if found := regexp.MustCompile(`data-build="([^"]+)"`).FindSubmatch(html); found != nil {
		return string(found[1]), nil
	}
	return "", errors.Join(errors.New("the page names no build"), err)
}

// receive collects the frames until the connection closes.
func (p *page) receive() {
	for {
		_, data, err := p.conn.Read(p.ctx)
		var frame struct{ Scroll struct{ Number int } }
		if err != nil || json.Unmarshal(data, &frame) != nil {
			return
		}
		p.mu.Lock()
		p.received.Write(data)
		p.scroll = max(p.scroll, frame.Scroll.Number)
		p.mu.Unlock()
	}
}

func (p *page) act(a pageAction) error { return wsjson.Write(p.ctx, p.conn, a) }

// await waits until a frame has contained text.
func (p *page) await(text string) error { return p.awaitWithin(stepTimeout, text) }

func (p *page) awaitWithin(timeout time.Duration, text string) error {
	for deadline := time.Now().Add(timeout); ; {
		p.mu.Lock()
		received := p.received.String()
		p.mu.Unlock()
		if strings.Contains(received, text) {
			return nil
		}
		if ctxtime.Sleep(p.ctx, 5*time.Millisecond) != nil || time.Now().After(deadline) {
			return fmt.Errorf("no frame contains %q; the last ends with %s", text, received[max(0, len(received)-500):])
		}
	}
}

// request sends an action, and waits for a later frame that contains text.
func (p *page) request(a pageAction, text string) error {
	p.mu.Lock()
	p.received.Reset()
	p.mu.Unlock()
	if err := p.act(a); err != nil {
		return err
	}
	return p.await(text)
}

func (p *page) open() error {
	closeErr := p.act(pageAction{Do: "panel"})
	return errors.Join(closeErr, p.request(pageAction{Do: "open", Room: mainRoom, Choice: 1}, `"scroll"`))
}

func (p *page) jumpTo(seq uint64) error {
	const link = `"link":`
	return p.request(pageAction{Do: "open", Room: mainRoom, Seq: seq, Choice: 1}, fmt.Sprint(link, seq))
}

// scrollTo repeats its report, as a page does while the user tries to scroll on.
func (p *page) scrollTo(seq, next uint64) (err error) {
	const interval = 200 * time.Millisecond
	for range stepTimeout / interval {
		p.mu.Lock()
		view := pageAction{Do: "view", Room: mainRoom, Visible: []uint64{seq}, Focused: true, Scroll: p.scroll}
		p.mu.Unlock()
		if err = errors.Join(p.act(view), p.awaitWithin(interval, marker(next))); err == nil {
			break
		}
	}
	return err
}

func (p *page) openThread() error {
	return p.request(pageAction{Do: "thread", Room: mainRoom, Seq: longThread}, "replied")
}

func (p *page) send(text string, isReply bool) error {
	a := pageAction{Do: "send", Room: mainRoom, Text: text, ID: rand.Text(), IsNew: true}
	if isReply {
		a.Reply, a.Thread = longThreadRoot(), true
	}
	return p.request(a, fmt.Sprintf(`"%s":""`, a.ID))
}

func (p *page) find(scope chat.Scope, text string) error {
	panel := map[chat.Scope]string{chat.ForUser: "mentions", chat.Threads: "threads", chat.Everywhere: "find"}[scope]
	return p.request(pageAction{Do: "panel", Panel: panel, Text: text}, `data-do=\"jump\"`)
}

func (p *page) listMembers() error {
	return p.request(pageAction{Do: "panel", Panel: "people"}, "reader1")
}
