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
	"positivity-exchange/cmd/internal/checker"
	"positivity-exchange/cmd/internal/people"
	"positivity-exchange/membership"
)

const (
	talkEvery  = 20 * time.Millisecond // between two messages in all other rooms together
	chatEvery  = 5 * time.Second       // between two messages in the demo's room
	pulseEvery = 5 * time.Millisecond
)

// crowd is the simulated people. All that they do and see goes into a history.
type crowd struct {
	router   string
	rooms    []string // the first two are the demo's room and that of the pulse
	history  *checker.History
	speakers []*people.Person
	reader   *people.Person

	talking sync.Mutex // is held while the talk stands still

	readBack  map[string]uint64 // sequence of each room up to which the last read-back went
	old       map[string]uint64 // what readBack was at the last call of forgetOld
	forgotten map[string]uint64 // sequence of each room up to which the history has forgotten it
}

// newCrowd makes the people. Their history is also written to lines.
func newCrowd(router string, rooms []string, lines io.Writer) *crowd {
	c := &crowd{router: router, rooms: rooms, history: checker.NewHistory(checkerOptions(), lines)}
	connect := func(ctx context.Context, user string) (*client.Session, error) { return claim(ctx, router, user) }
	for _, name := range speakerNames() {
		c.speakers = append(c.speakers, &people.Person{Name: name, Connect: connect, History: c.history})
	}
	c.reader = &people.Person{Name: readerName, Connect: connect, History: c.history, Reads: true}
	return c
}

func checkerOptions() checker.Options {
	names := speakerNames()
	return checker.Options{PartitionOf: membership.Partition, Foreign: func(author string) bool { return !slices.Contains(names, author) }}
}

// claim logs in under a name, and makes it one that nobody else can use.
func claim(ctx context.Context, router, user string) (*client.Session, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	s, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: user, Key: key, Claim: true})
	if err == nil && !s.Own() {
		return nil, errors.Join(fmt.Errorf("claim the name %s: %w", user, s.WhyGuest()), s.Close())
	}
	return s, err
}

// speakerOf is who says a room's n-th message. Two people take turns in each room, and all in the first two.
func (c *crowd) speakerOf(room, n int) *people.Person {
	if room >= 2 {
		n = room + n%2
	}
	return c.speakers[n%len(c.speakers)]
}

func (c *crowd) everybody() []*people.Person { return append(slices.Clone(c.speakers), c.reader) }

// enter has everybody join their rooms.
func (c *crowd) enter(ctx context.Context) error {
	var wg sync.WaitGroup
	errs := make([]error, len(c.everybody()))
	for i, p := range c.everybody() {
		var rooms []string
		for k, room := range c.rooms {
			if k < 2 || p == c.reader || p == c.speakerOf(k, 0) || p == c.speakerOf(k, 1) {
				rooms = append(rooms, room)
			}
		}
		wg.Go(func() { errs[i] = p.Enter(ctx, rooms...) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (c *crowd) leave() {
	for _, p := range c.everybody() {
		p.Leave()
	}
}

// talk has people speak in one room after the other, and now and then in the demo's, until ctx ends.
func (c *crowd) talk(ctx context.Context) {
	const chatAfter = int(chatEvery / talkEvery)
	texts, others := phrases(), len(c.rooms)-2
	repeat(ctx, talkEvery, func(n int) {
		c.talking.Lock()
		defer c.talking.Unlock()
		room, round := 2+n%others, n/others
		c.speakerOf(room, round).Say(c.rooms[room], texts[(room+round)%len(texts)], 0)
		if chat := n / chatAfter; n%chatAfter == chatAfter/3 {
			c.speakerOf(0, chat).Say(Room, texts[chat%len(texts)], 0)
		}
	})
}

// pulse has people send in quick succession beside the demo's room, until the returned function is called. They take turns,
// since a room slows down one person who says that much.
func (c *crowd) pulse(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		repeat(ctx, pulseEvery, func(n int) { c.speakerOf(1, n).Say(c.rooms[1], "beat", 0) })
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// repeat calls f with 0 at once, and then with 1, 2 ... every so often, until ctx ends. It does not catch up after a delay.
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

// placement returns where people have found the rooms.
func (c *crowd) placement() placement {
	p := placement{}
	c.history.Ask(func(ch *checker.Checker) {
		for _, room := range c.rooms {
			p[room] = ch.Standing(room).Owner
		}
	})
	return p
}
