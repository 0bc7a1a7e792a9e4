package fanout

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// memorySource is a Source that keeps all records in memory.
type memorySource struct {
	mu     sync.Mutex
	events []string // events[i] is record i+1
	reads  int
}

func (b *memorySource) Records(_ context.Context, after, upTo uint64, maxBytes int) ([]byte, uint64, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reads++
	var out []byte
	last := after
	for last < min(upTo, uint64(len(b.events))) && (len(out) == 0 || len(out) < maxBytes) {
		out = append(out, b.events[last]...)
		last++
	}
	return out, last, nil
}

func (b *memorySource) Snapshot() []byte { return []byte("snapshot\n") }

func (b *memorySource) GiveUp(*Writer, error) {}

func startPool(t testing.TB) *Pool {
	p := NewPool(time.Minute, nil)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { p.Run(ctx); close(done) }()
	t.Cleanup(func() { cancel(); <-done })
	return p
}

func tcpPair(t testing.TB) (server, client net.Conn) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	client, err = net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	server, err = ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); server.Close() })
	return server, client
}

// Far more events pass than the ring holds while one session does not read. The session then receives every record
// once and in order.
func TestSlowSessionIsCaughtUpFromTheLog(t *testing.T) {
	p, log := startPool(t), &memorySource{}
	r := p.NewRing(0, log)
	server, client := tcpPair(t)
	o := p.NewWriter(server, func(error) {})
	o.Attach(r, 0, []byte("reply\n"))
	o.Flush()
	const n = 50000
	pad := strings.Repeat("x", 200)
	for seq := uint64(1); seq <= n; seq++ {
		event := fmt.Sprintf("%d %s\n", seq, pad)
		log.mu.Lock()
		log.events = append(log.events, event)
		log.mu.Unlock()
		r.Append(seq, []byte(event))
		r.Wake()
		if seq%1000 == 0 {
			r.Notice([]byte("notice\n"))
		}
	}
	lines := bufio.NewScanner(client)
	want, snapshots := 1, 0
	for want <= n && lines.Scan() {
		word, _, _ := strings.Cut(lines.Text(), " ")
		switch word {
		case "reply":
			if want != 1 {
				t.Fatal("the reply came behind records")
			}
		case "notice":
		case "snapshot":
			snapshots++
		default:
			if word != strconv.Itoa(want) {
				t.Fatalf("got record %s, want %d", word, want)
			}
			want++
		}
	}
	if want != n+1 || snapshots == 0 {
		t.Errorf("read up to %d of %d with %d snapshots: %v", want-1, n, snapshots, lines.Err())
	}
}

func TestAttachInTheMiddleAndDetach(t *testing.T) {
	p, log := startPool(t), &memorySource{}
	r := p.NewRing(0, log)
	server, client := tcpPair(t)
	first := p.NewWriter(server, func(error) {})
	first.Attach(r, 0, nil)
	first.Flush()
	publish := func(seq uint64) {
		event := fmt.Sprintf("%d\n", seq)
		log.mu.Lock()
		log.events = append(log.events, event)
		log.mu.Unlock()
		r.Append(seq, []byte(event))
		r.Wake()
	}
	for seq := uint64(1); seq <= 5; seq++ {
		publish(seq)
	}
	server2, client2 := tcpPair(t)
	second := p.NewWriter(server2, func(error) {})
	second.Attach(r, 3, []byte("hello\n"))
	second.Flush()
	publish(6)
	lines2 := bufio.NewScanner(client2)
	for _, want := range []string{"hello", "4", "5", "6"} {
		if !lines2.Scan() || lines2.Text() != want {
			t.Fatalf("got %q, want %q", lines2.Text(), want)
		}
	}
	second.Detach(r, []byte("left\n"))
	second.Flush()
	publish(7)
	second.Send([]byte("end\n"))
	for _, want := range []string{"left", "end"} {
		if !lines2.Scan() || lines2.Text() != want {
			t.Fatalf("got %q, want %q", lines2.Text(), want)
		}
	}
	lines := bufio.NewScanner(client)
	for want := 1; want <= 7; want++ {
		if !lines.Scan() || lines.Text() != strconv.Itoa(want) {
			t.Fatalf("got %q, want %d", lines.Text(), want)
		}
	}
	if r.Subscribers() != 1 {
		t.Errorf("%d members, want 1", r.Subscribers())
	}
}

func TestCloseWritesWhatIsQueued(t *testing.T) {
	p := startPool(t)
	server, client := tcpPair(t)
	closed := make(chan error, 1)
	o := p.NewWriter(server, func(err error) { closed <- err })
	o.Send([]byte("one\n"))
	o.Close([]byte("goodbye\n"), time.Minute)
	lines := bufio.NewScanner(client)
	for _, want := range []string{"one", "goodbye"} {
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("got %q, want %q", lines.Text(), want)
		}
	}
	if lines.Scan() {
		t.Errorf("then %q", lines.Text())
	}
	if err := <-closed; err != nil {
		t.Error(err)
	}
}

// Each reply is sent as soon as the previous one is read, when the goroutine that wrote it is about to exit.
func TestSendRacesWithExitingWriter(t *testing.T) {
	p := startPool(t)
	server, client := tcpPair(t)
	l := subscriber{p.NewWriter(server, func(error) {}), client, bufio.NewScanner(client)}
	for i := range 20_000 {
		l.Send([]byte(strconv.Itoa(i) + "\n"))
		l.expectLine(t, strconv.Itoa(i))
	}
}

// Close still writes what the peer accepts immediately, because the machine may have been paused during the grace
// period.
func TestCloseWritesAfterGraceHasExpired(t *testing.T) {
	p := startPool(t)
	for range 100 {
		server, client := tcpPair(t)
		l := subscriber{p.NewWriter(server, func(error) {}), client, bufio.NewScanner(client)}
		l.Queue([]byte("refused\n"))
		l.Writer.Close([]byte("goodbye\n"), -time.Second)
		l.expectLine(t, "refused")
		l.expectLine(t, "goodbye")
	}
}

// lockingSource is a Source like a shard's: Snapshot takes the lock under which rings are attached.
type lockingSource struct {
	memorySource
	room sync.Mutex
}

func (b *lockingSource) Snapshot() []byte {
	b.room.Lock()
	defer b.room.Unlock()
	return b.memorySource.Snapshot()
}

// The test attaches and detaches under the room's lock while a session that missed notices is sent a snapshot.
func TestSnapshotDoesNotDeadlockWithRoomLock(t *testing.T) {
	p, log := startPool(t), &lockingSource{}
	r, other := p.NewRing(0, log), p.NewRing(0, log)
	server, client := tcpPair(t)
	o := p.NewWriter(server, func(error) {})
	o.Attach(r, 0, nil)
	o.Flush()
	done, overflown := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		pad := strings.Repeat("x", 400)
		for seq := uint64(1); seq <= 60_000; seq++ {
			event := []byte(pad + "\n")
			log.room.Lock()
			log.mu.Lock()
			log.events = append(log.events, string(event))
			log.mu.Unlock()
			r.Append(seq, event)
			if seq > 20_000 {
				o.Attach(other, 0, []byte("joined\n"))
				o.Detach(other, []byte("left\n"))
			}
			log.room.Unlock()
			r.Wake()
			if seq%100 == 0 {
				r.Notice([]byte("notice\n"))
			}
			if seq == 20_000 {
				close(overflown)
			}
			if err := o.Wait(t.Context()); err != nil {
				return
			}
		}
	}()
	<-overflown
	lines := bufio.NewScanner(client)
	records, snapshots := 0, 0
	for records < 60_000 && lines.Scan() {
		switch lines.Text() {
		case "snapshot":
			snapshots++
		case "notice", "joined", "left":
		default:
			records++
		}
	}
	<-done
	t.Logf("%d records, %d snapshots", records, snapshots)
	if records != 60_000 || snapshots == 0 {
		t.Errorf("%d records, %d snapshots: %v", records, snapshots, lines.Err())
	}
}

// xorConn is a connection with a toy cipher that inverts each byte.
type xorConn struct{ net.Conn }

var _ Sealer = (*xorConn)(nil)

func invertBytes(b []byte) {
	for i := range b {
		b[i] ^= 0xff
	}
}

func (c *xorConn) Underlying() net.Conn { return c.Conn }

func (c *xorConn) Seal(dst, b []byte) ([]byte, error) {
	out := append(dst, b...)
	invertBytes(out[len(dst):])
	return out, nil
}

func (c *xorConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	invertBytes(b[:n])
	return n, err
}

// Several rooms publish concurrently to sessions that are in all of them, some slow and some encrypted. Each session
// receives every record once and in order.
func TestManySessionsInManyRooms(t *testing.T) {
	t.Run("walked by whoever wrote", func(t *testing.T) { checkDelivery(t, 5, 20, testlevel.Size(t, 300, 3000)) })
	t.Run("walked by threads", func(t *testing.T) {
		setGOMAXPROCS(t, 4)
		checkDelivery(t, 3, visitsPerTurn+largeRing/2, testlevel.Size(t, 20, 100))
	})
}

func checkDelivery(t *testing.T, rooms, sessions, records int) {
	p := startPool(t)
	logs := make([]*memorySource, rooms)
	rings := make([]*Ring, rooms)
	for i := range rings {
		logs[i] = &memorySource{}
		rings[i] = p.NewRing(0, logs[i])
		if i%2 == 1 {
			rings[i] = p.NewRingOf("\n\n", 0, logs[i])
		}
	}
	var readers sync.WaitGroup
	var outlets []*Writer
	for n := range sessions {
		server, client := tcpPair(t)
		if n%3 == 0 {
			server, client = &xorConn{Conn: server}, &xorConn{Conn: client}
		}
		o := p.NewWriter(server, func(error) {})
		for _, r := range rings {
			o.Attach(r, 0, nil)
		}
		o.Flush()
		outlets = append(outlets, o)
		readers.Go(func() {
			next := make([]int, rooms)
			left := rooms * records
			in := bufio.NewReaderSize(client, 256<<(n%6))
			for left > 0 {
				line, err := in.ReadString('\n')
				if err != nil {
					t.Errorf("session %d: %v with %d to come", n, err, left)
					return
				}
				room, seq, ok := strings.Cut(strings.TrimSpace(line), " ")
				if !ok {
					continue
				}
				i, _ := strconv.Atoi(room)
				seq, _, _ = strings.Cut(seq, " ")
				if next[i]++; seq != strconv.Itoa(next[i]) {
					t.Errorf("session %d, room %d: got %s, want %d", n, i, seq, next[i])
					return
				}
				left--
			}
		})
	}
	var writers sync.WaitGroup
	for i, r := range rings {
		writers.Go(func() {
			for seq := uint64(1); seq <= uint64(records); seq++ {
				event := fmt.Sprintf("%d %d %s\n", i, seq, strings.Repeat("x", int(seq%700)))
				if i%2 == 1 { // events of several lines
					event = strings.Repeat("x", int(seq%300)) + "\n" + event + "\n"
				}
				logs[i].mu.Lock()
				logs[i].events = append(logs[i].events, event)
				logs[i].mu.Unlock()
				r.Append(seq, []byte(event))
				r.Wake()
				if seq%50 == 0 {
					outlets[int(seq)%sessions].Send([]byte("reply\n"))
					r.Notice([]byte("notice\n\n"))
				}
				if seq%70 == 0 { // slow sessions are still behind
					r.ReleaseIfIdle()
					r.ReleaseIfIdle()
				}
			}
		})
	}
	writers.Wait()
	readers.Wait()
}
