package shard

import (
	"net"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// testClient speaks the wire protocol directly, without the SDK.
type testClient struct {
	t    *testing.T
	nc   net.Conn
	conn *comms.Conn

	lastError comms.Error // the most recent error event
}

func dial(t *testing.T, addr string) *testClient {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if err := nc.SetWriteDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	conn := comms.NewClientConn(nc)
	conn.SetIdle(time.Minute)
	return &testClient{t: t, nc: nc, conn: conn}
}

func login(t *testing.T, addr, user string) *testClient {
	t.Helper()
	return loginFrom(t, addr, user, "")
}

// loginFrom is like login, but sends a client ID.
func loginFrom(t *testing.T, addr, user, client string) *testClient {
	t.Helper()
	c := dial(t, addr)
	ticket, _ := keys.Issue(comms.AsClient, user, time.Now())
	c.send(comms.Hello{Version: comms.Version, User: user, Ticket: ticket, Client: client})
	if w, ok := c.next().(comms.Welcome); !ok || w.Name != "s1" || w.Ticket == "" {
		t.Fatalf("got %+v", w)
	}
	return c
}

// ticketOf returns the ticket that a router issues for a login with key, or for a guest if key is empty.
func ticketOf(user, key string) string { return keys.IssueOwner(user, key, time.Now()).Ticket }

// loginAccount logs in as an authenticated user, with the key from accountKey.
func loginAccount(t *testing.T, addr, user string) *testClient {
	t.Helper()
	return loginAs(t, addr, user, accountKey(user), "")
}

// loginAs is like loginFrom, but authenticates with key.
func loginAs(t *testing.T, addr, user, key, client string) *testClient {
	t.Helper()
	c := dial(t, addr)
	c.send(comms.Hello{Version: comms.Version, User: user, Ticket: ticketOf(user, key), Client: client})
	if w, ok := c.next().(comms.Welcome); !ok || comms.TicketKey(w.Ticket) != key {
		t.Fatalf("got %+v", w)
	}
	return c
}

func (c *testClient) send(commands ...comms.Command) {
	c.t.Helper()
	if err := c.conn.WriteCommand(commands...); err != nil {
		c.t.Fatal(err)
	}
}

// next returns the next event that is neither presence nor a ping.
func (c *testClient) next() comms.Event {
	c.t.Helper()
	for {
		e, err := c.conn.ReadEvent()
		if err != nil {
			c.t.Fatal(err)
		}
		switch e := e.(type) {
		case comms.Presence, comms.PresenceList, comms.PingEvent:
			continue
		case comms.Error:
			if c.lastError = e; comms.Retryable(e.Code) && e.Retry == 0 && e.Room != "" {
				c.t.Errorf("retryable error %+v has no retry delay", e)
			}
		}
		return e
	}
}

// nextPresence skips events until a presence event arrives.
func (c *testClient) nextPresence() comms.Presence {
	c.t.Helper()
	for {
		e, err := c.conn.ReadEvent()
		if err != nil {
			c.t.Fatal(err)
		}
		if p, ok := e.(comms.Presence); ok {
			return p
		}
	}
}

func (c *testClient) expectError(code string) {
	c.t.Helper()
	if e := c.next(); e == nil || func() bool { x, ok := e.(comms.Error); return !ok || x.Code != code }() {
		c.t.Fatalf("got %+v, want %s", e, code)
	}
}

// askLine sends a raw command line and returns the response. It retries on comms.CodeNotReady, because acquiring the
// partition may take longer than the command timeout.
func (c *testClient) askLine(line string) comms.Event {
	c.t.Helper()
	for tries := 0; ; tries++ {
		if err := c.conn.WriteLines([]byte(line)); err != nil {
			c.t.Fatal(err)
		}
		e := c.next()
		if refusal, ok := e.(comms.Error); !ok || refusal.Code != comms.CodeNotReady || tries == 10 {
			return e
		}
	}
}

func (c *testClient) ask(command comms.Command) comms.Event {
	c.t.Helper()
	return c.askLine(string(comms.AppendCommand(nil, command)))
}

func (c *testClient) join(room string, after *comms.Position) comms.UserJoinedRoom {
	c.t.Helper()
	e := c.ask(comms.JoinRoom{Room: room, After: after})
	joined, ok := e.(comms.UserJoinedRoom)
	if !ok {
		c.t.Fatalf("join: %+v", e)
	}
	return joined
}

func (c *testClient) message() comms.UserMessage {
	c.t.Helper()
	e := c.next()
	m, ok := e.(comms.UserMessage)
	if !ok {
		c.t.Fatalf("got %+v, want a message", e)
	}
	return m
}

// history requests a history page. It skips live records that precede the response.
func (c *testClient) history(q comms.History) comms.HistoryPage {
	c.t.Helper()
	for e := c.ask(q); ; e = c.next() {
		switch e := e.(type) {
		case comms.HistoryPage:
			return e
		case comms.UserMessage, comms.TopicChanged:
		default:
			c.t.Fatalf("got %+v, want a page", e)
		}
	}
}

// awaitUsers applies presence events to list until it equals want.
func (c *testClient) awaitUsers(list []string, want ...string) {
	c.t.Helper()
	for !slices.Equal(list, want) {
		p := c.nextPresence()
		list = slices.DeleteFunc(append(list, p.Joined...), func(u string) bool { return slices.Contains(p.Left, u) })
		slices.Sort(list)
		list = slices.Compact(list)
	}
}
