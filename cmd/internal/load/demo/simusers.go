package demo

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/membership"
)

const (
	postInterval  = 20 * time.Millisecond // time between simulated messages, across all background rooms
	chatInterval  = 5 * time.Second       // time between simulated messages in #demo
	pulseInterval = 5 * time.Millisecond
)

// simUsers is the group of simulated users. Everything that they do and observe goes into a history.
type simUsers struct {
	router  string
	rooms   []string // the first two are #demo and the room for latency probes
	history *checker.History
	senders []*simuser.Person
	reader  *simuser.Person

	trafficMu sync.Mutex // held to pause the traffic
	hotRooms  []int      // indexes of the rooms that get additional messages until hotUntil
	hotUntil  time.Time

	readBack   map[string]uint64 // by room, the newest sequence that the last verification read
	forgetUpTo map[string]uint64 // by room, the sequence up to which the next forgetOld discards checker state
	forgotten  map[string]uint64 // by room, the sequence up to which the checker has discarded its state
}

// newSimUsers creates the simulated users. Their history is also written to lines.
func newSimUsers(router string, rooms []string, lines io.Writer) *simUsers {
	c := &simUsers{router: router, rooms: rooms, history: checker.NewHistory(checkerOptions(), lines)}
	connect := func(ctx context.Context, user string) (*client.Session, error) { return register(ctx, router, user) }
	for _, name := range senderNames() {
		c.senders = append(c.senders, &simuser.Person{Name: name, Connect: connect, History: c.history})
	}
	c.reader = &simuser.Person{Name: readerName, Connect: connect, History: c.history, Reads: true}
	return c
}

func checkerOptions() checker.Options {
	names := senderNames()
	return checker.Options{PartitionOf: membership.Partition, Foreign: func(author string) bool { return !slices.Contains(names, author) }}
}

// register logs in and registers an account, so that no other user can take the name.
func register(ctx context.Context, router, user string) (*client.Session, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	s, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: user, Key: key, Claim: true})
	if err == nil && !s.Own() {
		return nil, errors.Join(fmt.Errorf("register the account %s: %w", user, s.WhyGuest()), s.Close())
	}
	return s, err
}

// senderOf returns the sender of a room's n-th message. All senders take turns in the first two rooms, and two in
// each other room.
func (c *simUsers) senderOf(room, n int) *simuser.Person {
	if room >= 2 {
		n = room + n%2
	}
	return c.senders[n%len(c.senders)]
}

func (c *simUsers) all() []*simuser.Person { return append(slices.Clone(c.senders), c.reader) }

// enter joins all users to their rooms.
func (c *simUsers) enter(ctx context.Context) error {
	var wg sync.WaitGroup
	errs := make([]error, len(c.all()))
	for i, p := range c.all() {
		var rooms []string
		for k, room := range c.rooms {
			if k < 2 || p == c.reader || p == c.senderOf(k, 0) || p == c.senderOf(k, 1) {
				rooms = append(rooms, room)
			}
		}
		wg.Go(func() { errs[i] = p.Enter(ctx, rooms...) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (c *simUsers) leave() {
	for _, p := range c.all() {
		p.Leave()
	}
}

// postLoop posts to the background rooms in turn, and occasionally to Room, until ctx is done.
func (c *simUsers) postLoop(ctx context.Context) {
	const chatAfter = int(chatInterval / postInterval)
	texts, others := phrases(), len(c.rooms)-2
	repeat(ctx, postInterval, func(n int) {
		c.trafficMu.Lock()
		defer c.trafficMu.Unlock()
		room, round := 2+n%others, n/others
		c.senderOf(room, round).Post(c.rooms[room], texts[(room+round)%len(texts)], 0)
		c.postToHotRooms(n)
		if chat := n / chatAfter; n%chatAfter == chatAfter/3 {
			c.senderOf(0, chat).Post(Room, texts[chat%len(texts)], 0)
		}
	})
}

// startLatencyProbes posts in quick succession to the room for latency probes (see pulseRoom) until the returned
// function is called. The senders take turns, because a single user would hit the rate limit.
func (c *simUsers) startLatencyProbes(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		repeat(ctx, pulseInterval, func(n int) { c.senderOf(1, n).Post(c.rooms[1], "beat", 0) })
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// repeat calls f(0) immediately and then f(1), f(2), ... at the given interval, until ctx is done. It does not catch
// up after a delay.
func repeat(ctx context.Context, every time.Duration, f func(n int)) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for n := 0; ; n++ {
		f(n)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// placement returns the rooms' owners as the users have observed them.
func (c *simUsers) placement() placement {
	p := placement{}
	c.history.Query(func(ch *checker.Checker) {
		for _, room := range c.rooms {
			p[room] = ch.RoomState(room).Owner
		}
	})
	return p
}
