package shard

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// logBuffer collects log output and is safe for concurrent use.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(line)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// logger returns a logger that writes all levels to l.
func (l *logBuffer) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// failingHeadLog fails Head while down is set.
type failingHeadLog struct {
	*memlog.Log
	down atomic.Bool
}

// Head is called for the configured rooms when a partition is opened.
func (l *failingHeadLog) Head(ctx context.Context, partition int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	if l.down.Load() {
		return roomlog.Position{}, roomlog.RoomInfo{}, roomlog.ErrRefused
	}
	return l.Log.Head(ctx, partition, room)
}

func TestOutageIsLoggedOnceForAllCommands(t *testing.T) {
	t.Parallel()
	log, logs := &failingHeadLog{Log: memlog.NewStore().Open()}, &logBuffer{}
	opts := optionsOn(t, log)
	opts.Logger, opts.Ownership.Logger = logs.logger(), logs.logger()
	c := login(t, run(t, opts).opts.Listener.Addr().String(), "ada")
	log.down.Store(true)
	for i := range 5 {
		if e, ok := c.ask(comms.JoinRoom{Room: "go"}).(comms.Error); !ok || e.Code != comms.CodeStorage {
			t.Fatalf("join %d: got %+v, want %s", i, e, comms.CodeStorage)
		}
	}
	log.down.Store(false)
	log.CutOff(true)
	for i := range 2 {
		if e, ok := c.ask(comms.CreateRoom{Room: fmt.Sprint("new-", i)}).(comms.Error); !ok || e.Code != comms.CodeStorage {
			t.Fatalf("create %d: got %+v, want %s", i, e, comms.CodeStorage)
		}
	}
	if n := strings.Count(logs.String(), "level=WARN"); n != 2 { // one for opening the partition, one for acquiring it
		t.Errorf("%d warnings, want 2:\n%s", n, logs)
	}
}

// TestMessageRejectedBeforeQueueingIsCounted checks that the message is included in the status's count of storage
// rejections.
func TestMessageRejectedBeforeQueueingIsCounted(t *testing.T) {
	t.Parallel()
	log := &failingHeadLog{Log: memlog.NewStore().Open()}
	server := run(t, optionsOn(t, log))
	c := login(t, server.opts.Listener.Addr().String(), "ada")
	log.down.Store(true)
	if e, ok := c.ask(comms.SendMessage{Room: "go", ID: "1", Content: "hello"}).(comms.Error); !ok || e.Code != comms.CodeStorage {
		t.Fatalf("got %+v, want %s", e, comms.CodeStorage)
	}
	var status comms.MemberStatus
	if server.addHealthAndTotals(&status); status.Refused != 1 {
		t.Errorf("%d were refused", status.Refused)
	}
}
