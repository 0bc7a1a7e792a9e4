package httpapi

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/idle"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/router/internal/relay"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newServer completes opts and creates a Server whose relay connects to fakeNode. It does not call Start.
func newServer(t *testing.T, opts Options) (s *Server) {
	opts.AnonymousRead = func() bool { return true }
	ctx, running := t.Context(), &sync.WaitGroup{}
	opts.Names, opts.RefreshAccounts = accounts.New(), func(context.Context) {}
	opts.Limiter, opts.PreLogin = limits.NewConnLimiter(0), limits.NewPreLogin(0)
	opts.Pool, opts.IdleWatcher = fanout.NewPool(comms.WriteTimeout, nil), idle.NewWatcher()
	opts.Running, opts.Logger = running, slog.New(slog.DiscardHandler)
	opts.Relay = sync.OnceValue(func() *relay.Relay {
		r := relay.New(ctx, relay.Options{
			Name: "r1", Boot: "rb", Router: "router", Keys: comms.NewKeys(make([]byte, 32)),
			Names: opts.Names, RefreshAccounts: opts.RefreshAccounts, CloseStreams: s.CloseRoomStreams,
			Limiter: opts.Limiter, Pool: opts.Pool, Go: running.Go, Logger: opts.Logger,
			Dial: func(_ context.Context, role string) (net.Conn, error) {
				ours, theirs := net.Pipe()
				running.Go(func() { fakeNode(ctx, theirs, opts.Pool, role) })
				return ours, nil
			},
		})
		running.Go(r.Run)
		return r
	})
	running.Go(func() { opts.Pool.Run(ctx) })
	s = New(ctx, opts)
	t.Cleanup(func() {
		s.CloseStreams()
		running.Wait()
	})
	return s
}

// fakeNode serves the relay as a "router" or a "shard". Every room is idle, and its history cannot be read.
func fakeNode(ctx context.Context, nc net.Conn, pool *fanout.Pool, role string) {
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	out := pool.NewWriter(nc, func(error) {})
	defer out.Close(nil, 0)
	reply := func(e comms.Event, tag string) {
		out.Queue(comms.AppendAnswer(nil, e, tag))
		out.Flush()
	}
	if role == "router" {
		reply(comms.LoginSuccessful{Session: "s", User: "guest"}, "")
	}
	for reader := comms.NewReader(nc, comms.MaxCommandFrame, 0); ; {
		line, err := reader.Next()
		if err != nil {
			return
		}
		command, _, tag, err := comms.DecodeRequestFor(line)
		if err != nil {
			panic(err)
		}
		switch c := command.(type) {
		case comms.Hello:
			reply(comms.Welcome{Version: comms.Version, Session: "s", User: c.User, Role: role, Name: role, Boot: role}, tag)
		case comms.Ping:
			reply(comms.PongEvent(c), tag)
		case comms.Locate:
			reply(comms.Located{Room: c.Room, Shard: "shard", Addr: "shard"}, tag)
		case comms.JoinRoom:
			reply(comms.UserJoinedRoom{Room: c.Room, Epoch: 1}, tag)
		case comms.LeaveRoom:
			reply(comms.RoomLeft{Room: c.Room}, tag)
		case comms.History:
			refusal := comms.NoRoom(c.Room)
			refusal.Room, refusal.Tag = c.Room, c.Tag
			reply(*refusal, "")
		case comms.Quit:
			return
		}
	}
}
