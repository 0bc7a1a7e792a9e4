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

// refusing is a log that answers so many appends of messages with an error.
type refusing struct {
	roomlog.Log
	mu     sync.Mutex
	answer error
	times  int
}

func (l *refusing) say(answer error, times int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.answer, l.times = answer, times
}

func (l *refusing) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	l.mu.Lock()
	refuse := l.times > 0 && records[0].Kind == roomlog.KindMessage
	if refuse {
		l.times--
	}
	err := l.answer
	l.mu.Unlock()
	if refuse {
		return err
	}
	return l.Log.Append(ctx, partition, epoch, records)
}

// with counts the lines that have all of words.
func (l *lines) with(words ...string) (n int) {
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

func (l *lines) logTo(s *Server) { s.logger = l.logger() }

// TestRefusedMessagesAreSentAgain: the log has the store's reason.
func TestRefusedMessagesAreSentAgain(t *testing.T) {
	log, said := &refusing{Log: memlog.NewStore().Open()}, &lines{}
	s := serverOn(t, log, said.logTo)
	ada := login(t, s.opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	for round := range 2 {
		log.say(fmt.Errorf("%w: the stream is at its byte limit", roomlog.ErrRefused), 3)
		m := comms.SendMessage{Room: "go", ID: fmt.Sprint("i", round), Content: "x"}
		for range 3 {
			ada.send(m)
			ada.refused(comms.CodeStorage)
		}
		ada.send(m)
		ada.message()
	}
	if said.with("WARN", "byte limit", "partition=") == 0 {
		t.Errorf("logged:\n%s", said)
	}
	await(t, "2 messages count as stored", func() bool { return s.Status().Members[0].Stored == 2 }) // ada may get them before
}

// partitionOf makes partition 7 of a shard that does not run and logs to said.
func partitionOf(log roomlog.Log, said *lines) *partition {
	opts := Options{Log: log, Logger: said.logger(), Gossip: alone{membership.Member{Name: "s1", Boot: membership.NewBoot()}}}
	opts.Monitor = liveness.NewMonitor(log, roomlog.Process{Name: "s1"}, liveness.Options{Alive: opts.Gossip.Alive})
	return newPartition(New(opts), ownership.Holding{Partition: 7, Epoch: 1})
}

// TestRefusalsAreLoggedOnce when they begin, however many there are. One message that is
// stored between refusals does not end them.
func TestRefusalsAreLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // in real time, they end if the machine stands still for 3 s
		log, said := &refusing{Log: memlog.NewStore().Open()}, &lines{}
		p := partitionOf(log, said)
		for range 2 {
			for _, answer := range []error{roomlog.ErrRefused, roomlog.ErrRefused, roomlog.ErrRefused, nil} {
				log.say(answer, 1)
				if err := p.append(t.Context(), 1, []roomlog.Record{{Kind: roomlog.KindMessage}}); !errors.Is(err, answer) {
					t.Errorf("got %v, want %v", err, answer)
				}
			}
		}
		if n := said.with("WARN", "partition=7"); n != 1 || said.with("takes", "again") != 0 {
			t.Errorf("%d warnings:\n%s", n, said)
		}
	})
}

func TestPersistentAppendFailuresAreLoggedPeriodically(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, said := &refusing{Log: memlog.NewStore().Open()}, &lines{}
		p := partitionOf(log, said)
		say := func(want error, d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
				if err := p.append(t.Context(), 1, []roomlog.Record{{Kind: roomlog.KindMessage}}); want != nil && !errors.Is(err, want) {
					t.Fatalf("got %v", err)
				}
			}
		}
		log.say(fmt.Errorf("%w: disk full", roomlog.ErrRefused), math.MaxInt)
		say(roomlog.ErrRefused, 150*time.Second)
		if said.with("WARN", "disk full", "partition=7") != 1 || said.with("ERROR", "disk full", "for=1m0s", "partition=7") != 1 || said.with("ERROR", "for=2m0s") != 1 {
			t.Errorf("logged:\n%s", said)
		}
		log.say(roomlog.ErrUnknown, math.MaxInt)
		say(roomlog.ErrUnknown, 5*time.Second)
		if said.with("takes", "again") != 0 {
			t.Errorf("an answer that tells nothing counts:\n%s", said)
		}
		log.say(nil, math.MaxInt)
		say(nil, time.Second)
		if said.with("INFO", "takes", "again", "partition=7") != 1 {
			t.Errorf("logged:\n%s", said)
		}
	})
}

// TestLostLogTailReloadsPartition: the partition gets a new epoch, and its
// sessions join again.
func TestLostLogTailReloadsPartition(t *testing.T) {
	for name, answer := range map[string]error{
		"the end of a room": fmt.Errorf("%w: %w", roomlog.ErrRefused, roomlog.ErrLostTail),
		"a room":            roomlog.ErrNoRoom,
	} {
		t.Run(name, func(t *testing.T) {
			log, said := &refusing{Log: memlog.NewStore().Open()}, &lines{}
			ada := login(t, serveOn(t, log, said.logTo), "ada")
			before := ada.join("go", nil)
			log.say(answer, 1)
			ada.send(comms.SendMessage{Room: "go", ID: "i1", Content: "x"})
			for moved, refused := false, false; !moved || !refused; { // in either order
				switch e := ada.next().(type) {
				case comms.RoomMoved:
					if moved = true; e.Shard != "s1" || e.Epoch <= before.Epoch {
						t.Errorf("it is to be found at %+v", e)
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
			if said.with("WARN", "lost its end") != 1 || said.with("another owner") != 0 {
				t.Errorf("logged:\n%s", said)
			}
		})
	}
}
