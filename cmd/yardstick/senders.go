package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	natsclient "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/client"
	"positivity-exchange/resources/ctxtime"
)

// senders offers a fixed rate of messages to slow servers, with one sender per room. Unlike px stress, it uses the client
// libraries, which resend messages and follow a failover.
type senders struct {
	posts   []func(text string) bool // each queues a message, or returns false if its queue is full
	padding string
	began   time.Time
	running sync.WaitGroup

	queued, stored atomic.Int64

	mu          sync.Mutex
	longestWait time.Duration
	shards      map[string]string // the shard that serves each room
	moves       []roomMove
}

// roomMove is a change of a room's shard, as its sender saw it.
type roomMove struct {
	at             time.Time
	room, from, to string
}

// withSenders starts a target, connects senders of messages with the given size, and calls measure.
func (b *bench) withSenders(t target, rooms, size int, measure func(context.Context, runningTarget, *senders) error) error {
	r, err := t.start(b.Context.Context)
	if err != nil {
		return err
	}
	defer r.stop()
	s := &senders{padding: strings.Repeat("x", size), began: time.Now(), shards: map[string]string{}}
	defer s.running.Wait()
	ctx, cancel := context.WithCancel(b.Context.Context)
	defer cancel()
	var names []string
	for i := range rooms {
		names = append(names, fmt.Sprint("room", i))
	}
	if err := r.dialect.Prepare(ctx, names); err != nil {
		return err
	}
	for _, room := range names {
		if plain, ok := r.dialect.(*jetStream); ok {
			err = s.connectJetStream(ctx, plain.Place(room), plain.inputs[room])
		} else {
			err = s.connectPx(ctx, r.addr, room)
		}
		if err != nil {
			return err
		}
	}
	return measure(ctx, r, s)
}

func (s *senders) connectPx(ctx context.Context, router, room string) error {
	session, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: room})
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { session.Close() })
	s.running.Go(func() {
		for event := range session.Events() {
			switch e := event.(type) {
			case client.Message:
				s.acknowledge(e.Content)
			case client.RoomLink:
				if e.Room == room && e.State == client.LinkUp {
					s.noteShard(room, e.Shard)
				}
			}
		}
	})
	s.posts = append(s.posts, func(text string) bool {
		_, err := session.Post(room, text)
		return err == nil
	})
	return session.Join(ctx, room, nil)
}

func (s *senders) noteShard(room, shard string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if before := s.shards[room]; before != "" && before != shard {
		s.moves = append(s.moves, roomMove{at: time.Now(), room: room, from: before, to: shard})
	}
	s.shards[room] = shard
}

// placement returns the shard of each room, and all moves so far.
func (s *senders) placement() (shards map[string]string, moves []roomMove) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.shards), slices.Clone(s.moves)
}

func (s *senders) countMoves() float64 {
	_, moves := s.placement()
	return float64(len(moves))
}

// connectJetStream adds a sender that repeats a message after the library's default timeout, in any order.
func (s *senders) connectJetStream(ctx context.Context, addr, subject string) error {
	conn, err := natsclient.Connect(addr, natsclient.MaxReconnects(-1))
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, conn.Close)
	js, err := jetstream.New(conn)
	s.posts = append(s.posts, func(text string) bool {
		s.running.Go(func() {
			for ctx.Err() == nil {
				if _, err := js.Publish(ctx, subject, []byte(text)); err == nil {
					s.acknowledge(text)
					return
				}
			}
		})
		return true
	})
	return err
}

// acknowledge counts a stored message, whose text begins with the time of its posting.
func (s *senders) acknowledge(text string) {
	posted, _ := strconv.ParseInt(strings.TrimSuffix(text, s.padding), 10, 64)
	s.stored.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.longestWait = max(s.longestWait, time.Since(s.began)-time.Duration(posted))
}

func (s *senders) backlog() int64 { return s.queued.Load() - s.stored.Load() }

// offer posts messages for a duration, whenever isDue allows one. It returns the messages per second that it has really
// offered, and that were stored.
func (s *senders) offer(ctx context.Context, d time.Duration, isDue func(offered int64, elapsed time.Duration) bool) (offered, stored float64) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	start, storedBefore := time.Now(), s.stored.Load()
	var count int64
	for ctxtime.Sleep(ctx, 2*time.Millisecond) == nil {
		for ; ctx.Err() == nil && isDue(count, time.Since(start)); count++ {
			post := s.posts[count%int64(len(s.posts))]
			if post(strconv.FormatInt(int64(time.Since(s.began)), 10) + s.padding) {
				s.queued.Add(1)
			}
		}
	}
	return float64(count) / d.Seconds(), float64(s.stored.Load()-storedBefore) / d.Seconds()
}

// atRate returns the argument of offer for a fixed number of messages per second.
func atRate(rate float64) func(int64, time.Duration) bool {
	return func(offered int64, elapsed time.Duration) bool { return float64(offered) < rate*elapsed.Seconds() }
}

// drain waits until all queued messages are stored, and returns the longest wait of any message since the last call.
func (s *senders) drain(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for s.backlog() > 0 {
		if err := ctxtime.Sleep(ctx, 10*time.Millisecond); err != nil {
			return 0, fmt.Errorf("%d messages were not stored: %w", s.backlog(), err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	longest := s.longestWait
	s.longestWait = 0
	return longest, nil
}
