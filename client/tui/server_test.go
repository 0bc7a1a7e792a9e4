package tui

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// fakeServer is a router, and the one shard that it names.
type fakeServer struct {
	ln    net.Listener
	own   bool                                            // it runs in the process of the client
	dial  func(context.Context, string) (net.Conn, error) // connects to it; nil: TCP does
	conns sync.WaitGroup
	kill  func() // ends it and its connections

	mu     sync.Mutex
	name   string            // of the cluster, as the welcome has it
	rooms  []string          // that there are
	heads  map[string]uint64 // of rooms
	listed []comms.Room      // what ListRooms is answered, too
	past   uint64            // records that History has of each room
	asked  []comms.History   // and answered
	damage string            // that History is refused with, if any
	away   string            // room that cannot be joined for now
	taken  map[string]bool   // names that are refused
	owners map[string]string // keys of names that belong to somebody; nil: it gives no names
	code   string            // device code that adds a key
	mute   bool              // claims are not answered, though they are carried out
	full   bool              // it stores nothing, and does not say so
	pages  int               // of history that were asked for before a personal room was joined
	open   []*comms.Conn     // connections; ended ones, too
	heard  []comms.SetTopic
	said   []comms.SendMessage
	stored map[string]comms.Event // by id: what was stored as a message or topic
	facts  []comms.SetFact        // that were set
	known  []comms.Fact           // that the user's personal room has at a login
}

func serve(t *testing.T, rooms ...string) *fakeServer {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return serveOn(t, ln, rooms...)
}

// serveInBubble is serve for a testing/synctest bubble, where nothing is waited for in real time. A test
// needs it if the client gives up what it asks for after some seconds: a busy machine takes longer.
func serveInBubble(t *testing.T, rooms ...string) *fakeServer {
	p := pipes{number: pipesMade.Add(1), conns: make(chan net.Conn), closed: make(chan struct{})}
	f := serveOn(t, p, rooms...)
	f.dial = p.dial
	return f
}

// pipesMade counts the listeners of type pipes.
var pipesMade atomic.Int64

// pipes is a listener without a network.
type pipes struct {
	number int64 // makes its address
	conns  chan net.Conn
	closed chan struct{}
}

func (p pipes) Accept() (net.Conn, error) {
	select {
	case nc := <-p.conns:
		return nc, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p pipes) Close() error {
	close(p.closed)
	return nil
}

func (p pipes) Addr() net.Addr { return &net.UnixAddr{Name: fmt.Sprintf("pipes-%d:1", p.number)} }

// dial connects to the listener. At another address than its own, a connection is made and nobody
// answers, as the kernel makes one for a stopped process.
func (p pipes) dial(ctx context.Context, addr string) (net.Conn, error) {
	near, far := net.Pipe()
	if addr != p.Addr().String() {
		go io.Copy(io.Discard, far) //nolint:errcheck // ends with the connection
		return near, nil
	}
	select {
	case p.conns <- far:
		return near, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// serveOn starts a server that takes the connections of a listener.
func serveOn(t *testing.T, ln net.Listener, rooms ...string) *fakeServer {
	f := &fakeServer{ln: ln, rooms: rooms, heads: map[string]uint64{}, stored: map[string]comms.Event{}}
	ctx, cancel := context.WithCancel(context.Background())
	f.conns.Go(func() {
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			conn := comms.NewServerConn(nc, time.Minute)
			f.mu.Lock()
			f.open = append(f.open, conn)
			greets := f.owners != nil
			f.mu.Unlock()
			stop := context.AfterFunc(ctx, func() { conn.Close() }) //nolint:errcheck // ends its reads
			f.conns.Go(func() {
				defer stop()
				defer conn.Close() //nolint:errcheck // it is over
				if greets {
					f.conns.Go(func() { // a pipe holds nothing, and the client speaks first
						conn.WriteEvent(comms.LoginSuccessful{Session: "s"}) //nolint:errcheck // the read tells its end
					})
				}
				for {
					c, err := conn.ReadCommand()
					if err != nil {
						return
					}
					conn.WriteEvent(f.answer(c)...) //nolint:errcheck // the read tells its end
					if _, quits := c.(comms.Quit); quits {
						return // as a shard does: the client waits for it
					}
				}
			})
		}
	})
	f.kill = sync.OnceFunc(func() {
		ln.Close() //nolint:errcheck // it is over
		cancel()
		f.conns.Wait()
	})
	t.Cleanup(f.kill)
	return f
}

// refuse lets nobody in under a name any more, and ends all connections.
func (f *fakeServer) refuse(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.taken = map[string]bool{name: true}
	for _, conn := range f.open {
		conn.Close() //nolint:errcheck // its reader sees it
	}
}

// giveNames makes the server a part of the cluster called name, where names belong to owners.
func (f *fakeServer) giveNames(name string, owners map[string]string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.name, f.owners = name, owners
}

func (f *fakeServer) addr() string { return f.ln.Addr().String() }

func (f *fakeServer) answer(c comms.Command) []comms.Event {
	switch c := c.(type) {
	case comms.Hello:
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.taken[c.User] {
			return []comms.Event{comms.Error{Code: comms.CodeNameTaken, Message: "the name " + c.User + " belongs to somebody", Cluster: f.name}}
		}
		owner, owned := f.owners[c.User]
		if c.Claim && (!owned || c.Code != "" && c.Code == f.code) {
			f.owners[c.User], f.code = c.Key, ""
		} else if owned && c.Key != owner && c.Ticket == "" {
			code := comms.CodeNameTaken
			if c.Code != "" {
				code = comms.CodeBadCode
			}
			return []comms.Event{comms.Error{Code: code, Message: "no: " + code, Cluster: f.name}}
		}
		if c.Claim && f.mute {
			return nil
		}
		return []comms.Event{comms.Welcome{
			Version: comms.Version, Session: "s", User: c.User, Name: "fake", Boot: "b", Ticket: "t", Cluster: f.name,
			Names: f.owners != nil, Own: c.Key != "" && f.owners[c.User] == c.Key,
		}}
	case comms.Locate:
		return []comms.Event{comms.Located{Room: c.Room, Shard: "fake", Addr: f.addr(), Epoch: 1}}
	case comms.ListRooms:
		f.mu.Lock()
		defer f.mu.Unlock()
		list := comms.RoomList{Tag: c.Tag, Rooms: slices.Clone(f.listed)}
		for _, name := range f.rooms {
			if strings.HasPrefix(name, c.Prefix) && !comms.IsPrivate(name) {
				list.Rooms = append(list.Rooms, comms.Room{Name: name})
			}
		}
		return []comms.Event{list}
	case comms.History:
		if f.damage != "" {
			return []comms.Event{comms.Error{Code: f.damage, Message: "it cannot be read", Room: c.Room, Tag: c.Tag}}
		}
		return []comms.Event{f.history(c)}
	case comms.ChangeName: // the user gives the name back
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.owners, c.User)
		return []comms.Event{comms.Done{Tag: c.Tag}}
	case comms.SearchRoom:
		return []comms.Event{f.search(c)}
	case comms.ListFacts:
		if comms.IsPersonal(c.Room) {
			return []comms.Event{comms.RoomFacts{Room: c.Room, Facts: f.known, Tag: c.Tag}}
		}
		return []comms.Event{comms.RoomFacts{Room: c.Room, Facts: []comms.Fact{{Key: "role.ada", Value: comms.RoleOwner}}, Tag: c.Tag}}
	case comms.SetFact:
		f.mu.Lock()
		defer f.mu.Unlock()
		f.facts = append(f.facts, c)
		return []comms.Event{comms.Done{Room: c.Room, Tag: c.Tag}}
	case comms.SetTopic:
		f.mu.Lock()
		defer f.mu.Unlock()
		if again := f.stored[c.ID]; again != nil {
			return []comms.Event{again}
		}
		f.heard = append(f.heard, c)
		if c.Topic == "refuse me once" && len(f.heard) == 1 {
			return []comms.Event{comms.Error{Code: comms.CodeTooLong, Message: "not this one", Room: c.Room, ID: c.ID}}
		}
		f.heads[c.Room]++
		f.stored[c.ID] = comms.TopicChanged{Room: c.Room, Topic: c.Topic, ID: c.ID, User: "ada", Seq: f.heads[c.Room], Epoch: 1}
		return []comms.Event{f.stored[c.ID]}
	case comms.SendMessage:
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.full {
			return nil
		}
		if again := f.stored[c.ID]; again != nil {
			return []comms.Event{again}
		}
		f.said = append(f.said, c)
		f.heads[c.Room]++
		f.stored[c.ID] = comms.UserMessage{Room: c.Room, Content: c.Content, ID: c.ID, User: "ada", Seq: f.heads[c.Room], Epoch: 1}
		return []comms.Event{f.stored[c.ID]}
	case comms.LeaveRoom:
		f.mu.Lock()
		defer f.mu.Unlock()
		return []comms.Event{comms.RoomLeft{Room: c.Room}}
	case comms.CreateRoom:
		f.mu.Lock()
		defer f.mu.Unlock()
		if slices.Contains(f.rooms, c.Room) {
			return []comms.Event{comms.Error{Code: comms.CodeRoomExists, Message: "there is one", Room: c.Room}}
		}
		f.rooms = append(f.rooms, c.Room)
		return []comms.Event{comms.RoomCreated{Room: c.Room, Description: c.Description, Epoch: 1}}
	case comms.JoinRoom:
		f.mu.Lock()
		defer f.mu.Unlock()
		if comms.IsPersonal(c.Room) {
			f.pages = len(f.asked)
		}
		if f.away == c.Room {
			return []comms.Event{comms.Error{Code: comms.CodeStorage, Message: "the disk is full; try again", Room: c.Room}}
		}
		for _, name := range f.rooms {
			if name == c.Room {
				return []comms.Event{comms.UserJoinedRoom{Room: name, Users: []string{"ada"}, Count: 1, Head: f.past, Epoch: 1}}
			}
		}
		return []comms.Event{comms.Error{Code: comms.CodeNoRoom, Message: "no such room", Room: c.Room}}
	}
	return nil
}

// history answers as the room log does: what stands before a sequence, or from one on.
func (f *fakeServer) history(c comms.History) comms.HistoryPage {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked = append(f.asked, c)
	p := comms.HistoryPage{Room: c.Room, Tag: c.Tag, Head: f.past}
	from, to := c.From, min(c.From+uint64(c.Limit)-1, f.past)
	if c.From == 0 {
		to = min(c.Before-1, f.past)
		from = to + 1 - min(to, uint64(c.Limit))
	}
	for seq := max(1, from); seq <= to; seq++ {
		p.Records = append(p.Records, said(c.Room, "bob", fmt.Sprintf("message %d", seq), seq).Record)
	}
	return p
}

// search looks at 100 records for each page.
func (f *fakeServer) search(c comms.SearchRoom) comms.SearchPage {
	p := comms.SearchPage{Room: c.Room, Tag: c.Tag, From: 1}
	if c.Before == 0 {
		c.Before = f.past + 1
	}
	h := f.history(comms.History{Room: c.Room, Before: c.Before, Limit: 100})
	for _, r := range slices.Backward(h.Records) {
		p.From, p.Time = r.Seq, r.Time
		if comms.NewFinder(c.Text).In(r.Content) {
			p.Records = append(p.Records, r)
		}
		if len(p.Records) == c.Limit {
			break
		}
	}
	return p
}

// visiting is an app that was in a room before, and has no session yet. until
// is its method.
func visiting(t *testing.T, room, routers string) (a *app, until func(what string, holds func() bool)) {
	t.Helper()
	ownHome(t)
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}
	a, s := showing(t, 80, 24, st.Open(room).Take(room))
	ctx, cancel := context.WithCancel(context.Background())
	a.effects.ctx, a.effects.results, a.persist.name = ctx, make(chan func(), 16), "ada@"+routers
	a.effects.minTimeout = time.Hour
	t.Cleanup(func() {
		if err := a.close(cancel); err != nil {
			t.Error(err)
		}
		s.Fini()
	})
	return a, func(what string, holds func() bool) {
		t.Helper()
		a.until(t, what, holds)
	}
}

// until does what the UI goroutine does until something holds.
func (a *app) until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.After(time.Minute); !holds(); {
		select {
		case f := <-a.effects.results:
			f()
		case e := <-a.events:
			a.apply(e)
		case <-deadline:
			t.Fatalf("%s: never; the notice is %q", what, a.st.Notice)
		}
	}
}

// typed is what keys do; a line's end is Enter.
func (a *app) typed(text string) {
	for _, r := range text {
		if r == '\n' {
			a.input(tcell.NewEventKey(tcell.KeyEnter, 0, tcell.ModNone))
		} else {
			a.input(tcell.NewEventKey(tcell.KeyRune, r, tcell.ModNone))
		}
	}
}

// TestSilentRoutersAreNotTheOnlyOnesTried: the last of three answers, the others take connections
// and say nothing.
func TestSilentRoutersAreNotTheOnlyOnesTried(t *testing.T) {
	for name, forever := range map[string]bool{"behind the chat page": true, "from the connect page": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := serveInBubble(t, "go")
				routers := "silent:1,silent:2," + f.addr()
				a, until := visiting(t, "go", routers)
				a.opts.Dial = f.dial
				a.logIn(routers, "ada", forever)
				until("in the room", func() bool { return a.st.Room("go").Joined })
			})
		})
	}
}

// TestRoomThatIsNotThereIsAskedForOnce: a draft or a message keeps it open, with
// what was written, and a new attempt is the user's.
func TestRoomThatIsNotThereIsAskedForOnce(t *testing.T) {
	for name, c := range map[string]struct {
		keys   string
		failed int
	}{
		"with a message": {"hello\n", 1},
		"with a draft":   {"hello", 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := serve(t, "go")
			a, until := visiting(t, "go", f.addr())
			a.typed("/join tpyo\n" + c.keys)
			a.logIn(f.addr(), "ada", true)
			refused := func() bool { return strings.HasPrefix(a.st.Notice, "there is no room #tpyo") }
			until("refused", refused)
			r := a.st.Current()
			if r.Name != "tpyo" || r.Joining || len(r.Waiting) != c.failed || c.failed == 0 && r.Draft.String() != "hello" {
				t.Errorf("in #%s, joining %v, waiting %+v, draft %q", r.Name, r.Joining, r.Waiting, r.Draft.String())
			}
			a.st.Notice = ""
			if c.failed > 0 {
				a.Retry()
			} else {
				a.typed("\n")
			}
			until("refused again", refused)
			if r := a.st.Current(); r.Joining || len(r.Waiting) != 1 || r.Waiting[0].Mark != state.Failed || r.Waiting[0].Content != "hello" {
				t.Errorf("then: joining %v, waiting %+v", r.Joining, r.Waiting)
			}
		})
	}
}

// TestRoomWhoseShardHasAnotherTime keeps its place and what waits: nothing is
// wrong with it.
func TestRoomWhoseShardHasAnotherTime(t *testing.T) {
	a, s := showing(t, 80, 24, state.State{})
	defer s.Fini()
	ctx, cancel := context.WithCancel(t.Context())
	a.effects.ctx = ctx
	defer a.effects.Wait()
	defer cancel()
	a.st = a.st.Open("go").Take("go").Queue(client.Pending{Room: "go", ID: "1", Content: "hello"})
	a.handleJoinError("go", &client.RefusedError{Code: comms.CodeExpired, Message: "set both machines' clocks"})
	if r := a.st.Room("go"); r.Place == 0 || len(r.Unposted()) != 1 || a.st.Notice != "#go: set both machines' clocks" {
		t.Errorf("place %d, waiting %+v, notice %q", r.Place, r.Waiting, a.st.Notice)
	}
}

// TestTopicWaitsAsMessagesDo: what was written is seen until it is stored, also
// by the next visit.
func TestTopicWaitsAsMessagesDo(t *testing.T) {
	f := serve(t, "go")
	a, until := visiting(t, "go", f.addr())
	a.typed("hello\n/topic Tea at four\n")
	waiting := a.st.Current().Waiting
	if len(waiting) != 2 || waiting[1].Kind != comms.KindTopic || waiting[1].Content != "Tea at four" {
		t.Fatalf("waiting: %+v", waiting)
	}
	a.st.Now = noon.Add(time.Second)
	a.draw()
	if got := dump(a.screen.(tcell.SimulationScreen)); !strings.Contains(got, "ada sets the topic: Tea at four") || !strings.Contains(got, "2 waiting to be sent") {
		t.Errorf("nothing shows that it waits:\n%s", got)
	}
	saved := a.st.Save()
	a.st.Rooms = nil
	a.st = a.st.Restore(saved) // as the next visit does
	a.logIn(f.addr(), "ada", true)
	until("the topic is set", func() bool { return a.st.Current().Description == "Tea at four" })
	f.mu.Lock()
	defer f.mu.Unlock()
	if again := f.heard[0]; !again.Again || again.ID != waiting[1].ID {
		t.Errorf("heard %+v", again)
	}
}

// TestRefusedTopicIsShown, with why, and can be sent again.
func TestRefusedTopicIsShown(t *testing.T) {
	f := serve(t, "go")
	a, until := visiting(t, "go", f.addr())
	a.logIn(f.addr(), "ada", true)
	until("in the room", func() bool { return a.st.Current().Joined })
	a.typed("/topic refuse me once\n")
	until("refused", func() bool { w := a.st.Current().Waiting; return len(w) == 1 && w[0].Reason == "not this one" })
	a.typed("/retry\n")
	until("set", func() bool { r := a.st.Current(); return r.Description == "refuse me once" && len(r.Waiting) == 0 })
}

// TestCommandsThatNeedAConnectionStay in the line while there is none.
func TestCommandsThatNeedAConnectionStay(t *testing.T) {
	a, _ := visiting(t, "go", "nowhere:1")
	a.typed("/create tea all about it\n")
	if got := a.st.Current().Draft.String(); got != "/create tea all about it" || a.st.Notice != "/create needs a connection, and there is none now" {
		t.Errorf("the line is %q, the notice %q", got, a.st.Notice)
	}
}
