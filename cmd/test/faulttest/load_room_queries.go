package faulttest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
)

func (l *Load) fail(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errs = append(l.errs, fmt.Errorf(format, args...))
}

// createQuietRoom creates a room that is written to only once, and returns its name. prefix must be unique to the
// caller. A room whose creation fails may not exist, so it is not read back.
func (l *Load) createQuietRoom(ctx context.Context, prefix string) (string, error) {
	l.mu.Lock()
	name := fmt.Sprintf("%s-%d", prefix, len(l.quiet))
	l.mu.Unlock()
	if err := l.create(ctx, name); err != nil {
		return "", err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.quiet = append(l.quiet, name)
	return name, nil
}

// allRooms lists all rooms that were written to.
func (l *Load) allRooms() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append(l.Rooms(), l.quiet...)
}

func (l *Load) roomState(room string) (now checker.RoomState) {
	l.history.Query(func(c *checker.Checker) { now = c.RoomState(room) })
	return now
}

// Acked returns how many messages in a room have been acknowledged.
func (l *Load) Acked(room string) int { return l.roomState(room).Acknowledged }

// Owner returns the stable name of the shard that serves a room, as last seen by clients.
func (l *Load) Owner(room string) string {
	name, _, _ := strings.Cut(l.roomState(room).Owner, "@")
	return name
}

// Moves returns how often rooms have changed their owner.
func (l *Load) Moves() (n int) {
	l.history.Query(func(c *checker.Checker) { n = c.Moves() })
	return n
}

// notWritable lists the rooms in which no message that was due after t has been acknowledged.
func (l *Load) notWritable(t time.Time) []string {
	return slices.DeleteFunc(l.Rooms(), func(room string) bool { return l.roomState(room).LastDue > l.history.At(t) })
}

// readersOf lists a room's readers. Once the writers have left, only these may be listed as present.
func (l *Load) readersOf(room string) (who []string) {
	for _, p := range l.listeners {
		if p.In(room) {
			who = append(who, p.Name)
		}
	}
	for _, r := range l.rawReaders {
		if r.room == room {
			who = append(who, r.user)
		}
	}
	slices.Sort(who)
	return who
}

// laggingReaders lists the readers of a room that have not reached seq.
func (l *Load) laggingReaders(room string, seq uint64) []string {
	who := l.readersOf(room)
	l.history.Query(func(c *checker.Checker) {
		who = slices.DeleteFunc(who, func(user string) bool { return c.LastReceived(room, user) == seq })
	})
	return who
}
