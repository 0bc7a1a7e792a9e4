package client

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"
)

// sessionWithIdleRooms returns a session that has joined the given number of idle rooms.
func sessionWithIdleRooms(rooms int) *Session {
	s := newSession(context.Background(), Options{Routers: []string{"r"}}.withDefaults())
	for i := range rooms {
		name := fmt.Sprintf("r%d", i)
		s.rooms[name] = &room{session: s, name: name, state: stateUp, watch: failoverWatch{state: watched, addr: "shard"}}
	}
	return s
}

// A room stays dirty for as long as it is waiting for something.
func TestLoopVisitsOnlyDirtyRoomsBetweenFullScans(t *testing.T) {
	s, now := sessionWithIdleRooms(1000), time.Now()
	waits := &room{session: s, name: "waits", locating: locating{retryAt: now.Add(time.Hour)}}
	s.rooms["waits"] = waits
	for i, step := range []struct {
		about     string
		change    func()
		listed    int // dirty rooms before the step
		nextDelay time.Duration
	}{
		{"the first", func() { s.dirty.markAll() }, 0, busyInterval},
		{"nothing has happened", func() {}, 1, busyInterval},
		{"a message in one room", func() { s.room("r7") }, 2, busyInterval},
		{"the room is served", func() { waits.state, waits.watch.state = stateUp, watched }, 1, idleInterval},
		{"all rest", func() {}, 0, idleInterval},
		{"one is left", func() { s.room("r8"); delete(s.rooms, "r8") }, 1, idleInterval},
		{"a room has lost its shard", func() { s.room("r9").moveTo("", now.Add(10*time.Millisecond)) }, 1, 10 * time.Millisecond},
	} {
		step.change()
		if n := len(s.dirty.rooms); n != step.listed {
			t.Errorf("step %d, %s: %d dirty rooms, want %d: %v", i+1, step.about, n, step.listed, slices.Collect(maps.Keys(s.dirty.rooms)))
		}
		s.dirty.step(s.rooms, now)
		if pause := s.dirty.nextDelay(s.rooms, now); pause != step.nextDelay {
			t.Errorf("step %d, %s: the next step after %s, want %s", i+1, step.about, pause, step.nextDelay)
		}
	}
	now = now.Add(fullScanInterval)
	s.rooms["r7"].watch.reset() // without marking the room dirty
	if s.dirty.step(s.rooms, now); !s.dirty.rooms["r7"] {
		t.Error("not all rooms were looked at in time")
	}
}

// This measures the loop's work after each event, which routers also do for relayed rooms. On an AMD EPYC core it takes
// 1.7 µs, both with one room and with 4,000 additional idle rooms.
func BenchmarkLoopStepWithIdleRooms(b *testing.B) {
	for _, rooms := range []int{1, 4000} {
		b.Run(fmt.Sprint(rooms), func(b *testing.B) {
			s := sessionWithIdleRooms(rooms)
			for b.Loop() {
				now := time.Now()
				s.room("r0")
				s.dirty.step(s.rooms, now)
				s.dirty.nextDelay(s.rooms, now)
			}
		})
	}
}
