package fanout

import (
	"bufio"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The record is already in the log when the session catches up.
func TestStoredButUnpublishedRecordArrivesOnce(t *testing.T) {
	p := startPool(t)
	r := p.NewRing(2, &memorySource{events: []string{"one\n", "two\n", "three\n"}})
	m := join(t, p, r, 1)[0]
	m.expectLine(t, "one")
	m.expectLine(t, "two")
	m.expectLine(t, "snapshot")
	r.Append(3, []byte("three\n"))
	r.Wake()
	m.expectLine(t, "three")
	r.Append(4, []byte("four\n"))
	r.Wake()
	m.expectLine(t, "four")
}

// truncatedSource is a Source whose first records have been removed.
type truncatedSource struct {
	memorySource
	removed uint64
}

func (b *truncatedSource) Records(ctx context.Context, after, upTo uint64, maxBytes int) ([]byte, uint64, error) {
	if after < b.removed {
		return []byte("removed\n"), b.removed, nil
	}
	return b.memorySource.Records(ctx, after, upTo, maxBytes)
}

// The records after them arrive once.
func TestRemovedRecordsAreReplacedByOneEvent(t *testing.T) {
	p := startPool(t)
	r := p.NewRing(3, &truncatedSource{memorySource{events: []string{"one\n", "two\n", "three\n"}}, 2})
	m := join(t, p, r, 1)[0]
	m.expectLine(t, "removed")
	m.expectLine(t, "three")
	m.expectLine(t, "snapshot")
	r.Append(4, []byte("four\n"))
	r.Wake()
	m.expectLine(t, "four")
}

// The ring continues from the same position afterwards.
func TestIdleRingReleasesMemory(t *testing.T) {
	p := startPool(t)
	r := p.NewRing(0, &memorySource{events: []string{"one\n", "two\n"}})
	m := join(t, p, r, 1)[0]
	for seq, word := range []string{"one", "two"} {
		r.Append(uint64(seq+1), []byte(word+"\n"))
		r.Wake()
		m.expectLine(t, word)
		if r.ReleaseIfIdle(); r.events.chunks == nil {
			t.Errorf("%s was released before the ring was idle", word)
		}
		if r.ReleaseIfIdle(); r.events.chunks != nil || r.events.index != nil {
			t.Errorf("%s is kept", word)
		}
	}
	late := join(t, p, r, 1)[0]
	r.Notice([]byte("notice\n"))
	r.Wake()
	m.expectLine(t, "notice")
	late.expectLine(t, "one") // from the log
}

// A session that is far behind in one room receives new messages from another before it has caught up.
func TestCatchUpDoesNotStarveOtherRooms(t *testing.T) {
	p := startPool(t)
	old := strings.Repeat("x", 99) + "\n"
	missed, other := p.NewRing(50_000, &memorySource{events: slices.Repeat([]string{old}, 50_000)}), p.NewRing(0, &memorySource{})
	server, client := net.Pipe()
	defer client.Close()
	o := p.NewWriter(server, func(error) {})
	o.Attach(missed, 0, nil)
	o.Attach(other, 0, nil)
	o.Flush()
	lines := bufio.NewScanner(client)
	lines.Scan()
	other.Append(1, []byte("new\n"))
	other.Wake()
	before := 0
	for lines.Scan() && lines.Text() != "new" {
		before += len(old)
	}
	if before > 3*catchUpSize {
		t.Errorf("%d bytes came before it: %v", before, lines.Err())
	}
}

// callbackSource is a Source that calls a function on every read.
type callbackSource struct {
	memorySource
	meanwhile func()
}

func (a *callbackSource) Records(ctx context.Context, after, upTo uint64, maxBytes int) ([]byte, uint64, error) {
	a.meanwhile()
	return a.memorySource.Records(ctx, after, upTo, maxBytes)
}

// A record that was read from the log must not wait behind long replies, because it may be deleted meanwhile.
func TestCatchUpPageIsWrittenBeforeLaterReplies(t *testing.T) {
	p, source := startPool(t), &callbackSource{memorySource: memorySource{events: []string{"a password\n"}}}
	server, client := tcpPair(t)
	o := p.NewWriter(server, func(error) {})
	source.meanwhile = func() { o.Queue([]byte(strings.Repeat("x", repliesHardLimit-1) + "\n")) }
	o.Attach(p.NewRing(1, source), 0, nil)
	o.Flush()
	if line, err := bufio.NewReader(client).ReadString('\n'); line != "a password\n" {
		t.Errorf("%d bytes came before it: %v", len(line), err)
	}
}

// failingSource is a Source that returns only errors. GiveUp detaches the writer from its ring.
type failingSource struct {
	memorySource
	ring *Ring
}

func (u *failingSource) Records(context.Context, uint64, uint64, int) ([]byte, uint64, error) {
	return nil, 0, errors.New("no leader")
}

func (u *failingSource) GiveUp(o *Writer, _ error) { o.Detach(u.ring, []byte("out\n")) }

// Other rooms are served while the read is retried.
func TestUnreadableRoomDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, source := startPool(t), &failingSource{}
		source.ring = p.NewRing(1, source)
		other := p.NewRing(0, &memorySource{})
		server, client := net.Pipe()
		defer client.Close()
		o := p.NewWriter(server, func(error) {})
		o.Attach(source.ring, 0, nil)
		o.Attach(other, 0, nil)
		o.Flush()
		synctest.Wait()
		other.Append(1, []byte("new\n"))
		other.Wake()
		began := time.Now()
		lines := bufio.NewScanner(client)
		if !lines.Scan() || lines.Text() != "new" || time.Since(began) > 0 {
			t.Errorf("got %q after %s", lines.Text(), time.Since(began))
		}
		if !lines.Scan() || lines.Text() != "out" || time.Since(began) < time.Second {
			t.Errorf("got %q after %s", lines.Text(), time.Since(began))
		}
	})
}

// A read that fails for an earlier membership must not detach the new one.
func TestRejoinedSessionIgnoresEarlierReadFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, source := startPool(t), &failingSource{}
		source.ring = p.NewRing(1, source)
		server, client := net.Pipe()
		defer client.Close()
		o := p.NewWriter(server, func(error) {})
		o.Attach(source.ring, 0, nil)
		o.Flush()
		synctest.Wait()
		o.Detach(source.ring, nil)
		o.Attach(source.ring, 1, nil)
		o.Flush()
		time.Sleep(5 * time.Second) // all retries have failed
		source.ring.Append(2, []byte("new\n"))
		source.ring.Wake()
		if lines := bufio.NewScanner(client); !lines.Scan() || lines.Text() != "new" {
			t.Errorf("got %q", lines.Text())
		}
	})
}

// blockingSource is a Source that blocks until the pool stops.
type blockingSource struct {
	memorySource
	asked chan struct{}
}

func (a *blockingSource) Records(ctx context.Context, _, _ uint64, _ int) ([]byte, uint64, error) {
	close(a.asked)
	<-ctx.Done()
	return nil, 0, ctx.Err()
}

// A stopping pool gives each session a moment to receive the goodbye. On virtual time, that moment does not pass
// while the client waits for the network.
func TestCatchingUpSessionReceivesGoodbye(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, source := NewPool(time.Minute, []byte("bye\n")), &blockingSource{asked: make(chan struct{})}
		ctx, end := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { defer close(ended); p.Run(ctx) }()
		server, client := tcpPair(t)
		heard := make(chan string)
		go func() {
			lines := bufio.NewScanner(client)
			lines.Scan()
			heard <- lines.Text()
		}()
		o := p.NewWriter(server, func(error) {})
		o.Attach(p.NewRing(1, source), 0, nil)
		o.Flush()
		<-source.asked
		end()
		if got := <-heard; got != "bye" {
			t.Errorf("got %q", got)
		}
		<-ended
	})
}
