package plain

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

var noon = time.Date(2026, 11, 23, 14, 2, 0, 0, time.Local)

func said(room, user, text string, seq uint64) client.Message {
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(seq), Time: noon.Add(time.Duration(seq) * 20 * time.Second).UnixMilli(), Content: text}}
}

// ignoring returns the fact that ignores a user.
func ignoring(user string) []comms.Fact {
	return []comms.Fact{{Key: comms.FactIgnored + user, Value: "yes"}}
}

// foreign returns the events of a session with two routers: one belongs to another cluster, and the other is down.
func foreign() []client.Event {
	other, dead := client.RouterLink{Addr: "r:1", Err: client.ErrAnotherCluster}, client.RouterLink{Addr: "r:2", Err: errors.New("refused")}
	return []client.Event{client.RouterLink{Addr: "r:1", Up: true}, dead, dead, other, other, dead, other, dead, client.RouterLink{Addr: "r:2", Up: true}, other}
}

const board = "board~k3f9q2x7"

// startClient runs a client until it waits for input in its initial room. The test then takes the place of Run's loop.
// The output starts after that.
func startClient(t *testing.T, f *chattest.Server, opts Options) (*lineClient, *strings.Builder) {
	ctx, s := t.Context(), opts.Session
	if s == nil {
		ctx, s = f.Session(t)
	}
	out := &strings.Builder{}
	opts.Session, opts.Out = s, out
	p := newLineClient(ctx, opts)
	p.start()
	p.settle()
	out.Reset()
	return p, out
}

// settle applies events and results until the last line has finished.
func (p *lineClient) settle() {
	for p.update(); p.isBusy(); p.update() {
		select {
		case e := <-p.Session.Events():
			p.apply(e)
		case result := <-p.effects.Results:
			result()
		}
	}
}

// receive applies events that the cluster has not sent.
func (p *lineClient) receive(events ...client.Event) {
	for _, e := range events {
		p.apply(e)
		p.update()
	}
}

// accountSession returns a session of ada, who has an account.
func accountSession(t *testing.T, f *chattest.Server) *client.Session {
	f.GiveNames("fake", map[string]string{})
	_, key, _ := ed25519.GenerateKey(nil)
	opts := client.Options{Routers: []string{f.Addr()}, User: "ada", Dial: f.Dial, Key: key, Claim: true}
	s, err := client.Connect(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}
