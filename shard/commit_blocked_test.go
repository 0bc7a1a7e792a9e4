package shard

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// blockedLog simulates another process that is frozen inside a transaction. Message appends fail until End kills that
// process.
type blockedLog struct {
	roomlog.Log
	os    roomlog.OSProcess
	mu    sync.Mutex
	since time.Time
	ended bool
}

func (l *blockedLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if records[0].Kind == roomlog.KindMessage && !l.ended {
		if l.since.IsZero() {
			l.since = time.Now()
		}
		return &roomlog.BlockedError{Partition: partition, OS: l.os, For: time.Since(l.since)}
	}
	return l.Log.Append(ctx, partition, epoch, records)
}

func (l *blockedLog) End(_ context.Context, b *roomlog.BlockedError) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = b.OS == l.os
	return nil
}

// TestOwnerKillsProcessThatBlocksItsAppends covers a shard that lost the race for a partition and froze inside its
// transaction. The owner runs into that lock when it appends.
func TestOwnerKillsProcessThatBlocksItsAppends(t *testing.T) {
	t.Parallel()
	store := memlog.NewStore().Open()
	log := &blockedLog{Log: store, os: roomlog.OSProcess{Kernel: "another", PID: 1 << 30}}
	if err := store.Register(t.Context(), roomlog.Process{Name: "s2", Boot: "0", Role: "shard", OS: log.os, Alone: true}); err != nil {
		t.Fatal(err)
	}
	sendUntil(t, log, slog.New(slog.DiscardHandler), func(e comms.Event) bool {
		_, stored := e.(comms.UserMessage)
		return stored
	})
}

// TestUnknownBlockingProcessIsLoggedOnce covers a process that the shard cannot kill, so that an operator has to.
func TestUnknownBlockingProcessIsLoggedOnce(t *testing.T) {
	log := &blockedLog{Log: memlog.NewStore().Open()}
	logs := make(blockedLines, 1000)
	refused := 0
	sendUntil(t, log, slog.New(slog.NewTextHandler(logs, nil)), func(e comms.Event) bool {
		if len(logs) > 0 {
			refused++
		}
		return refused > 3 // further failures must not be logged
	})
	if len(logs) != 1 {
		t.Errorf("logged %d times, want once", len(logs))
	}
}

// blockedLines collects the log lines that report an unknown process blocking storage.
type blockedLines chan string

func (c blockedLines) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "waiting for a process") && strings.Contains(string(line), "not known") {
		c <- string(line)
	}
	return len(line), nil
}

// sendUntil starts a shard on log and sends a message, resending after each error, until is returns true for an
// event.
func sendUntil(t *testing.T, log roomlog.Log, logger *slog.Logger, is func(comms.Event) bool) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gossip := soloGossip{membership.Member{Name: "s1", Boot: membership.NewBoot(), Role: membership.RoleShard, State: membership.StateActive, Client: ln.Addr().String()}}
	monitor := liveness.NewMonitor(log, roomlog.Process{Name: "s1", Boot: gossip.self.Boot, OS: roomlog.ThisProcess()}, liveness.Options{Alive: gossip.Alive})
	if err := monitor.Register(t.Context()); err != nil {
		t.Fatal(err)
	}
	server := New(Options{Name: "s1", Boot: gossip.self.Boot, Listener: ln, Log: log, Gossip: gossip, Monitor: monitor, Keys: keys, Rooms: []comms.Room{{Name: "go"}}, Ownership: ownership.Options{Logger: logger}})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { server.Run(ctx) })
	running.Go(func() { monitor.Run(ctx) })
	defer running.Wait()
	defer cancel()

	c := login(t, gossip.self.Client, "ann")
	c.join("go", nil)
	deadline := time.Now().Add(time.Minute)
	for {
		c.send(comms.SendMessage{Room: "go", ID: "1", Content: "hello"})
		for {
			e := c.next()
			if is(e) {
				return
			}
			if _, refused := e.(comms.Error); refused {
				break
			}
		}
		if time.Now().After(deadline) {
			t.Fatal("the expected event did not arrive within a minute")
		}
	}
}
