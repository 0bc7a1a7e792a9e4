package simuser

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/resources/ctxtime"
)

// Schedule is a send schedule: the first message is due after Offset, and the others at intervals of Every.
type Schedule struct{ Every, Offset time.Duration }

// PostLoop posts to a room until ctx is done. A message's latency counts from its due time, even if it is sent late.
// Occasionally an old message is resent, as by a client that missed the acknowledgement.
func (p *Person) PostLoop(ctx context.Context, room string, beat Schedule, rng *rand.Rand) {
	for n, due := 1, time.Now().Add(beat.Offset); Pause(ctx, time.Until(due)); n, due = n+1, due.Add(beat.Every) {
		p.Post(room, fmt.Sprintf("%s %s %d %s", room, p.Name, n, randomText(rng)), p.History.At(due))
		if rng.IntN(20) == 0 {
			p.resend(room, rng)
		}
	}
}

// resend sends a random acknowledged message again, if it belongs to room.
func (p *Person) resend(room string, rng *rand.Rand) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.acked) == 0 || !slices.Contains(p.rooms, room) {
		return
	}
	m := p.acked[rng.IntN(len(p.acked))]
	pending := slices.ContainsFunc(p.session.Unacknowledged(), func(w client.Pending) bool { return w.ID == m.ID })
	if m.Room == room && !pending {
		m.Seen -= min(m.Seen, uint64(rng.IntN(100))) // Vary the sequence from which the shard searches for the duplicate.
		p.post(m, 0)
	}
}

// randomText returns a random text of about 1 to 400 bytes.
func randomText(rng *rand.Rand) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789 \t\n\"\\<>&%{}[]:,/'`" + "äßñλжש漢字👍🏽e\u0301\u202e\u200d"
	letters := []rune(alphabet)
	var b []rune
	for n := 1 + rng.IntN(400); n > 0; {
		c := letters[rng.IntN(len(letters))]
		b = append(b, c)
		n -= len(string(c))
	}
	return string(b)
}

// Stay sets the timing of ReconnectLoop. A user stays connected for between Least and Least+More, and disconnected for
// up to Away.
type Stay struct{ Least, More, Away time.Duration }

// ReconnectLoop repeatedly disconnects the user and calls enter, until ctx is done or enter fails. Unless enter fails,
// the user is connected when it returns.
func (p *Person) ReconnectLoop(ctx context.Context, stay Stay, rng *rand.Rand, enter func() error) error {
	for Pause(ctx, stay.Least+time.Duration(rng.Int64N(int64(stay.More)))) {
		p.Leave()
		if stay.Away > 0 {
			Pause(ctx, time.Duration(rng.Int64N(int64(stay.Away))))
		}
		if err := enter(); err != nil {
			return err
		}
	}
	return nil
}

// Pause waits for d and returns true, or returns false as soon as ctx is done.
func Pause(ctx context.Context, d time.Duration) bool {
	return ctxtime.Sleep(ctx, d) == nil && ctx.Err() == nil
}
