package simuser

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// Person is a simulated user of the SDK.
type Person struct {
	Name    string
	Connect func(ctx context.Context, user string) (*client.Session, error)
	History *checker.History
	Reads   bool               // read rooms from the start and record every received message, not only acknowledgements
	OnEvent func(client.Event) // optional; called for each event after it is recorded

	mu      sync.Mutex
	session *client.Session // nil while disconnected
	reading sync.WaitGroup  // the goroutine that reads the session's events
	rooms   []string        // rooms that the session has joined
	last    map[string]comms.Position
	unacked []client.Pending // messages that were unacknowledged at the last Leave
	acked   []client.Pending // recently acknowledged messages
	err     error
}

// Enter logs the user in and joins rooms. After an earlier Leave, it also joins the rooms of unacknowledged messages
// and resends them.
func (p *Person) Enter(ctx context.Context, rooms ...string) error {
	s, err := p.Connect(ctx, p.Name)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Name, err)
	}
	p.reading.Go(func() {
		for e := range s.Events() {
			p.record(e)
			if p.OnEvent != nil {
				p.OnEvent(e)
			}
		}
	})
	p.mu.Lock()
	again := p.unacked
	p.mu.Unlock()
	rooms = slices.Clone(rooms)
	for _, m := range again {
		if !slices.Contains(rooms, m.Room) {
			rooms = append(rooms, m.Room)
		}
	}
	for _, room := range rooms {
		if err := s.Join(ctx, room, p.after(room)); err != nil {
			s.Close()
			p.reading.Wait()
			return fmt.Errorf("%s: join #%s: %w", p.Name, room, err)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.session, p.rooms, p.unacked = s, rooms, nil
	for _, m := range again {
		p.post(m, 0)
	}
	return nil
}

// after returns the position at which to resume in a room. Nil means the newest record.
func (p *Person) after(room string) *comms.Position {
	if !p.Reads {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	last := p.last[room]
	return &last
}

// Leave closes the session and returns once all its events are recorded.
func (p *Person) Leave() {
	p.mu.Lock()
	s, rooms := p.session, p.rooms
	p.session, p.rooms = nil, nil
	p.mu.Unlock()
	if s == nil {
		return
	}
	s.Close()
	p.reading.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unacked = s.Unacknowledged()
	for _, room := range rooms {
		p.History.Add(checker.Event{Kind: checker.Disconnect, Room: room, Who: p.Name, Code: "left"})
	}
}

// In reports whether the user is in a room.
func (p *Person) In(room string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.rooms, room)
}

// Post sends a message without waiting for its acknowledgement. due is its scheduled time on the history's clock; 0
// means now. Post does nothing if the user is not in the room.
func (p *Person) Post(room, text string, due int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.Contains(p.rooms, room) {
		p.post(client.Pending{Room: room, Content: text}, due)
	}
}

// post sends a message, or resends it if it has an ID. The caller holds p.mu.
func (p *Person) post(m client.Pending, due int64) {
	event := checker.Event{Room: m.Room, Who: p.Name, Hash: checker.Hash(m.Content), Due: due}
	if _, err := p.History.Send(event, func() (string, error) { return p.session.PostRecord(m) }); err != nil {
		p.fail(fmt.Errorf("post in #%s: %w", m.Room, err))
	}
}

// fail records err unless there is an earlier error. The caller holds p.mu.
func (p *Person) fail(err error) { p.err = cmp.Or(p.err, fmt.Errorf("%s: %w", p.Name, err)) }

// Err returns the user's first unexpected error, such as a permanently rejected message.
func (p *Person) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// unanswered lists the messages that are neither acknowledged nor rejected yet.
func (p *Person) unanswered() []client.Pending {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.session != nil {
		return p.session.Unacknowledged()
	}
	return p.unacked
}

// Unanswered returns how many messages are neither acknowledged nor rejected yet.
func (p *Person) Unanswered() int { return len(p.unanswered()) }

// GiveUp records the outcome of all unanswered messages as unknown.
func (p *Person) GiveUp() {
	for _, m := range p.unanswered() {
		p.History.Add(checker.Event{Kind: checker.Unknown, Room: m.Room, Who: p.Name, ID: m.ID})
	}
}
