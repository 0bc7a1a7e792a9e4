package shard

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// failingAppendLog fails a given number of message appends with a given error.
type failingAppendLog struct {
	roomlog.Log
	mu    sync.Mutex
	err   error
	times int
}

func (l *failingAppendLog) failWith(answer error, times int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err, l.times = answer, times
}

func (l *failingAppendLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	l.mu.Lock()
	refuse := l.times > 0 && records[0].Kind == roomlog.KindMessage
	if refuse {
		l.times--
	}
	err := l.err
	l.mu.Unlock()
	if refuse {
		return err
	}
	return l.Log.Append(ctx, partition, epoch, records)
}

// countLines counts the lines that contain all of words.
func (l *logBuffer) countLines(words ...string) (n int) {
lines:
	for line := range strings.Lines(l.String()) {
		for _, w := range words {
			if !strings.Contains(line, w) {
				continue lines
			}
		}
		n++
	}
	return n
}

func (l *logBuffer) logTo(s *Server) { s.logger = l.logger() }

// TestRefusedMessagesAreSentAgain also checks that the storage error is logged.
func TestRefusedMessagesAreSentAgain(t *testing.T) {
	log, logs := &failingAppendLog{Log: memlog.NewStore().Open()}, &logBuffer{}
	s := serverOn(t, log, logs.logTo)
	ada := login(t, s.opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	for round := range 2 {
		log.failWith(fmt.Errorf("%w: the stream is at its byte limit", roomlog.ErrRefused), 3)
		m := comms.SendMessage{Room: "go", ID: fmt.Sprint("i", round), Content: "x"}
		for range 3 {
			ada.send(m)
			ada.expectError(comms.CodeStorage)
		}
		ada.send(m)
		ada.message()
	}
	if logs.countLines("WARN", "byte limit", "partition=") == 0 {
		t.Errorf("logged:\n%s", logs)
	}
	await(t, "2 messages count as stored", func() bool { return s.Status().Members[0].Stored == 2 }) // ada may receive them before they are counted
}

// newTestPartition creates partition 7 of a shard that is not running and that logs to logs.
func newTestPartition(log roomlog.Log, logs *logBuffer) *partition {
	opts := Options{Log: log, Logger: logs.logger(), Gossip: soloGossip{membership.Member{Name: "s1", Boot: membership.NewBoot()}}}
	opts.Monitor = liveness.NewMonitor(log, roomlog.Process{Name: "s1"}, liveness.Options{Alive: opts.Gossip.Alive})
	return newPartition(New(opts), ownership.Holding{Partition: 7, Epoch: 1})
}

// TestRefusalsAreLoggedOnce expects one warning when failures begin. A single successful append between failures does
// not count as recovery.
func TestRefusalsAreLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // in real time, a 3 s stall would count as recovery
		log, logs := &failingAppendLog{Log: memlog.NewStore().Open()}, &logBuffer{}
		p := newTestPartition(log, logs)
		for range 2 {
			for _, answer := range []error{roomlog.ErrRefused, roomlog.ErrRefused, roomlog.ErrRefused, nil} {
				log.failWith(answer, 1)
				if err := p.append(t.Context(), 1, []roomlog.Record{{Kind: roomlog.KindMessage}}); !errors.Is(err, answer) {
					t.Errorf("got %v, want %v", err, answer)
				}
			}
		}
		if n := logs.countLines("WARN", "partition=7"); n != 1 || logs.countLines("takes", "again") != 0 {
			t.Errorf("%d warnings:\n%s", n, logs)
		}
	})
}

func TestPersistentAppendFailuresAreLoggedPeriodically(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, logs := &failingAppendLog{Log: memlog.NewStore().Open()}, &logBuffer{}
		p := newTestPartition(log, logs)
		appendFor := func(want error, d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
				if err := p.append(t.Context(), 1, []roomlog.Record{{Kind: roomlog.KindMessage}}); want != nil && !errors.Is(err, want) {
					t.Fatalf("got %v", err)
				}
			}
		}
		log.failWith(fmt.Errorf("%w: disk full", roomlog.ErrRefused), math.MaxInt)
		appendFor(roomlog.ErrRefused, 150*time.Second)
		if logs.countLines("WARN", "disk full", "partition=7") != 1 || logs.countLines("ERROR", "disk full", "for=1m0s", "partition=7") != 1 || logs.countLines("ERROR", "for=2m0s") != 1 {
			t.Errorf("logged:\n%s", logs)
		}
		log.failWith(roomlog.ErrUnknown, math.MaxInt)
		appendFor(roomlog.ErrUnknown, 5*time.Second)
		if logs.countLines("takes", "again") != 0 {
			t.Errorf("an unknown outcome was logged as recovery:\n%s", logs)
		}
		log.failWith(nil, math.MaxInt)
		appendFor(nil, time.Second)
		if logs.countLines("INFO", "accepts", "again", "partition=7") != 1 {
			t.Errorf("logged:\n%s", logs)
		}
	})
}

// TestLostLogTailReloadsPartition checks that the partition gets a new epoch, and that its sessions are told to
// rejoin.
func TestLostLogTailReloadsPartition(t *testing.T) {
	for name, answer := range map[string]error{
		"the end of a room": fmt.Errorf("%w: %w", roomlog.ErrRefused, roomlog.ErrLostTail),
		"a room":            roomlog.ErrNoRoom,
	} {
		t.Run(name, func(t *testing.T) {
			log, logs := &failingAppendLog{Log: memlog.NewStore().Open()}, &logBuffer{}
			ada := login(t, serveOn(t, log, logs.logTo), "ada")
			before := ada.join("go", nil)
			log.failWith(answer, 1)
			ada.send(comms.SendMessage{Room: "go", ID: "i1", Content: "x"})
			for moved, refused := false, false; !moved || !refused; { // in either order
				switch e := ada.next().(type) {
				case comms.RoomMoved:
					if moved = true; e.Shard != "s1" || e.Epoch <= before.Epoch {
						t.Errorf("got %+v, want a move to s1 with a newer epoch", e)
					}
				case comms.Error:
					refused = true
				default:
					t.Fatalf("got %+v", e)
				}
			}
			if after := ada.join("go", nil); after.Epoch <= before.Epoch {
				t.Errorf("epoch %d after %d", after.Epoch, before.Epoch)
			}
			ada.send(comms.SendMessage{Room: "go", ID: "i1", Content: "x"})
			if m := ada.message(); m.Seq != 1 {
				t.Errorf("stored as %+v", m)
			}
			if logs.countLines("WARN", "lost its newest records") != 1 || logs.countLines("another owner") != 0 {
				t.Errorf("logged:\n%s", logs)
			}
		})
	}
}
