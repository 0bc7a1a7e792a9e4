package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/simuser"
)

// pollInterval is the time between two checks of a condition.
const pollInterval = 20 * time.Millisecond

// await polls done until it returns true. If ctx is done first, await returns an error whose message begins with the
// text in unmet.
func await(ctx context.Context, unmet string, done func() bool) error {
	for !done() {
		if !simuser.Pause(ctx, pollInterval) {
			return errors.New(unmet + " after a long wait; the machine may be overloaded")
		}
	}
	return nil
}

// recordFault records the start of a fault in the history.
func (c *simUsers) recordFault(cmd command) {
	c.history.Add(checker.Event{Kind: checker.Fault, Who: string(cmd.Verb), Code: cmd.Shard})
}

// recordHeal pauses the simulated traffic until all messages are acknowledged, and records the end of the fault. It
// returns the number of acknowledged messages, and the highest latency of the probe messages sent during the fault.
func (c *simUsers) recordHeal(ctx context.Context, cmd command) (messages int64, pause time.Duration, err error) {
	c.trafficMu.Lock()
	defer c.trafficMu.Unlock()
	err = await(ctx, "some messages are still unacknowledged", func() (done bool) {
		c.history.Query(func(ch *checker.Checker) { done = ch.Unanswered() <= 0 })
		return done
	})
	c.history.Add(checker.Event{Kind: checker.Heal, Who: string(cmd.Verb)})
	c.history.Query(func(ch *checker.Checker) { messages, pause = ch.Tally().Acknowledged, ch.Longest(c.rooms[1]) })
	return messages, pause, err
}

// verifyAllRooms reads all rooms back with a new session, and waits until the reader has caught up in each.
func (c *simUsers) verifyAllRooms(ctx context.Context) error {
	s, err := client.Connect(ctx, client.Options{Routers: []string{c.router}, EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close()
	heads := map[string]uint64{}
	for _, room := range c.rooms {
		if heads[room], err = simuser.Reread(ctx, s, room, c.forgotten[room], c.history); err != nil {
			return err
		}
	}
	err = await(ctx, "a simulated user has still not received all messages", func() (done bool) {
		c.history.Query(func(ch *checker.Checker) {
			done = !slices.ContainsFunc(c.rooms, func(room string) bool { return ch.LastReceived(room, readerName) < heads[room] })
		})
		return done
	})
	if err == nil {
		c.readBack = heads
	}
	return err
}

// forgetOld makes the checker discard the messages that had already been verified when forgetOld was last called. This
// bounds its memory, while the verification after a fault still covers several minutes.
func (c *simUsers) forgetOld() {
	for _, room := range c.rooms {
		c.history.Add(checker.Event{Kind: checker.Forget, Room: room, Seq: c.forgetUpTo[room]})
	}
	c.forgotten, c.forgetUpTo = c.forgetUpTo, c.readBack
}

// checkResult returns the checker's findings. messages is the number of acknowledged messages to report with them.
func (c *simUsers) checkResult(messages int64) (f checkResult) {
	c.history.Query(func(ch *checker.Checker) {
		tally := ch.Tally()
		first, all := ch.Breaches()
		f = checkResult{Messages: messages, Lost: ch.Missing() + tally.Lost, Doubled: tally.Doubled, OutOfOrder: tally.OutOfOrder, Breaches: all}
		if all > 0 {
			f.First = fmt.Sprintf("#%s: %s", first[0].Room, first[0].Text)
		}
	})
	for _, p := range c.all() {
		if err := p.Err(); err != nil {
			if f.Breaches++; f.First == "" {
				f.First = "the messages of " + err.Error()
			}
		}
	}
	return f
}
