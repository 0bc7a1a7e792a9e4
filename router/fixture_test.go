package router

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeGossip is a Gossip whose members and table the test sets.
type fakeGossip struct {
	mu       sync.Mutex
	members  []membership.Member
	table    *membership.Table
	watchers []chan struct{}
}

func (g *fakeGossip) Table() *membership.Table {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.table
}

func (g *fakeGossip) Members() []membership.Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.members)
}

func (g *fakeGossip) Watch() (<-chan struct{}, func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	c := make(chan struct{}, 1)
	g.watchers = append(g.watchers, c)
	return c, func() {}
}

// set replaces the members and notifies watchers.
func (g *fakeGossip) set(shards ...membership.Member) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members, g.table = shards, membership.NewTable(shards)
	for _, w := range g.watchers {
		select {
		case w <- struct{}{}:
		default:
		}
	}
}

func shardAt(name, addr string) membership.Member {
	return membership.Member{Name: name, Boot: name + "-boot", Role: membership.RoleShard, State: membership.StateActive, Client: addr}
}

// testRouter is a router under test.
type testRouter struct {
	*Router
	t      *testing.T
	gossip *fakeGossip
	addr   string
	web    string

	goneCalled chan struct{} // receives a value when Options.Gone is called

	mu   sync.Mutex // while the test holds it, Options.Gone blocks
	gone map[string]bool
}

func start(t *testing.T, rooms ...comms.Room) *testRouter {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	web, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &testRouter{t: t, gossip: &fakeGossip{table: membership.NewTable(nil)}, addr: ln.Addr().String(), web: "http://" + web.Addr().String(), goneCalled: make(chan struct{}, 1), gone: map[string]bool{}}
	keys := comms.NewKeys(make([]byte, 32))
	peers := peer.NewPool(keys, "r1", "rb", nil)
	r.Router = New(Options{Name: "r1", Boot: "rb", Cluster: "px", Listener: ln, HTTP: web, Gossip: r.gossip, Peers: peers, Keys: keys, Rooms: rooms,
		Gone: func(boot string) bool {
			select {
			case r.goneCalled <- struct{}{}:
			default:
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			return r.gone[boot]
		}})
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { r.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		wg.Wait()
		peers.Close()
		http.DefaultClient.CloseIdleConnections()
	})
	return r
}

func (r *testRouter) dial() *rawConn {
	r.t.Helper()
	nc, err := net.Dial("tcp", r.addr)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { nc.Close() })
	if err := nc.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		r.t.Fatal(err)
	}
	return &rawConn{r.t, nc, bufio.NewReaderSize(nc, 1<<20)}
}

// newPipeRouter returns a router with one shard for use in a testing/synctest bubble. Run is not called: tests connect
// over pipes. stop shuts the router down.
func newPipeRouter(rooms ...comms.Room) (r *Router, stop func()) {
	gossip := &fakeGossip{}
	gossip.set(shardAt("s1", "s1"))
	r = New(Options{Name: "r1", Boot: "rb", Cluster: "px", Gossip: gossip, Keys: comms.NewKeys(make([]byte, 32)), Rooms: rooms})
	r.opts.Dial = chattyShard.dial(r)
	stopPool := r.startFanoutPool()
	return r, func() { r.cancel(); r.wg.Wait(); stopPool() }
}

// rawConn is a client that sends and reads lines.
type rawConn struct {
	t  *testing.T
	nc net.Conn
	in *bufio.Reader
}

func (c *rawConn) send(lines ...string) {
	c.t.Helper()
	if _, err := io.WriteString(c.nc, strings.Join(lines, "\n")+"\n"); err != nil {
		c.t.Fatal(err)
	}
}

// expect reads lines until one contains all of the words, and returns it.
func (c *rawConn) expect(words ...string) string {
	c.t.Helper()
	for {
		line, err := c.in.ReadString('\n')
		if err != nil {
			c.t.Fatalf("waiting for %q: %v", words, err)
		}
		if !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(line, w) }) {
			return line
		}
	}
}

const hello = `{"_ct":"hello","v":1,"u":"ada"}`

// dialPipe connects a client to the router over a pipe.
func dialPipe(t *testing.T, r *Router) *rawConn {
	ours, theirs := net.Pipe()
	r.limiter.Add()
	r.wg.Go(func() { r.serve(theirs, false) })
	return &rawConn{t, ours, bufio.NewReader(ours)}
}

// readGreeting wraps nc in a protocol connection, and returns it with the session ID from the router's greeting.
func readGreeting(t *testing.T, nc net.Conn) (conn *comms.Conn, session string) {
	t.Helper()
	conn = comms.NewClientConn(nc)
	greeting, err := conn.ReadAnyEvent()
	if err != nil {
		t.Fatal(err)
	}
	return conn, greeting.(comms.LoginSuccessful).Session
}

// roundTrip sends a command and returns the next event.
func roundTrip(t *testing.T, conn *comms.Conn, command comms.Command) comms.Event {
	t.Helper()
	if err := conn.WriteCommand(command); err != nil {
		t.Fatal(err)
	}
	event, err := conn.ReadEvent()
	if err != nil {
		t.Fatal(err)
	}
	return event
}

const publicAddr = "chat.example.org:8080"

// dialRelayed connects and logs in a relayed client.
func dialRelayed(t *testing.T, r *Router, user string) *rawConn {
	t.Helper()
	if r.opts.Public == "" { // write only once: earlier connections read the field
		r.opts.Public = publicAddr
	}
	c := dialPipe(t, r)
	c.send(fmt.Sprintf(`{"_ct":"hello","v":1,"u":%q,"ticket":%q,"client":"c"}`, user, r.opts.Keys.IssueClient(user, time.Now()).Ticket))
	c.expect(`"welcome"`)
	return c
}

// remoteConn is an in-memory connection that reports a non-loopback remote address.
type remoteConn struct{ net.Conn }

func (remoteConn) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(203, 0, 113, 7), Port: 4242}
}

// dialRemote connects the registered user ada over a remoteConn.
func dialRemote(t *testing.T, r *Router) *rawConn {
	t.Helper()
	r.opts.Public = publicAddr
	ours, theirs := net.Pipe()
	if !r.limiter.Accept(remoteConn{theirs}, r.preLogin, false, r.logger) {
		t.Fatal("ada is refused")
	}
	r.wg.Go(func() { r.serve(remoteConn{theirs}, false) })
	ada := &rawConn{t, ours, bufio.NewReader(ours)}
	ada.send(fmt.Sprintf(`{"_ct":"hello","v":1,"u":"ada","ticket":%q,"client":"c"}`, r.opts.Keys.IssueOwner("ada", "key", time.Now()).Ticket))
	ada.expect(`"welcome"`)
	return ada
}
