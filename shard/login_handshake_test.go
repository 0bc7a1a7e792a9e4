package shard

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestFrameLimitIsLowerBeforeHello(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open(), noTimeouts)
	stranger := dial(t, addr)
	if _, err := io.WriteString(stranger.nc, strings.Repeat("x", comms.MaxHelloFrame)); err != nil {
		t.Fatal(err)
	}
	stranger.expectError(comms.CodeFrameTooLong)
	if g, ok := stranger.next().(comms.Goodbye); !ok || g.Reason != comms.CodeFrameTooLong {
		t.Errorf("got %+v", g)
	}
	// The normal limit applies to commands that are sent in the same write as hello.
	ada := dial(t, addr)
	ticket, _ := keys.Issue(comms.AsClient, "ada", time.Now())
	ada.send(
		comms.Hello{Version: comms.Version, User: "ada", Ticket: ticket},
		comms.JoinRoom{Room: "go"},
		comms.SendMessage{Room: "go", ID: "1", Content: strings.Repeat("\n", comms.MaxContent-1) + "x"}, // escaping nearly doubles its size
	)
	for {
		switch e := ada.next().(type) {
		case comms.Error:
			t.Fatalf("got %+v", e)
		case comms.UserMessage:
			if len(e.Content) != comms.MaxContent {
				t.Errorf("got %d bytes", len(e.Content))
			}
			return
		}
	}
}

// TestConnectionsWithoutHelloDoNotFillTheShard checks that the oldest such connection is closed when there are too
// many, and that logged-in sessions are not affected.
func TestConnectionsWithoutHelloDoNotFillTheShard(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open(), func(s *Server) { s.preLogin = limits.NewPreLogin(2) })
	addr := server.opts.Listener.Addr().String()
	ada := login(t, addr, "ada")
	first := dial(t, addr)
	await(t, "the first stranger is there", func() bool {
		server.open.mu.Lock()
		defer server.open.mu.Unlock()
		return len(server.open.sessions) == 2
	})
	for range 2 {
		dial(t, addr)
	}
	if g, ok := first.next().(comms.Goodbye); !ok || g.Reason != comms.CodeTooMany {
		t.Errorf("got %+v", g)
	}
	if _, err := first.conn.ReadEvent(); !errors.Is(err, io.EOF) {
		t.Errorf("after the goodbye: got %v, want EOF", err)
	}
	ada.send(comms.Ping{N: 1})
	if e := ada.next(); e != comms.Event(comms.PongEvent{N: 1}) {
		t.Errorf("ada got %+v", e)
	}
}
