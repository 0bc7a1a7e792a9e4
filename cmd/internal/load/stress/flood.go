package stress

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

const (
	silentConnsPerSession = 10                 // silent connections per session of the regular load
	silentRedialDelay     = 10 * time.Second   // before reopening a silent connection that the server closed
	registerInterval      = time.Minute / 1000 // between two account registrations
)

// Flood counts the abusive traffic that runs alongside the regular load: one user who sends as fast as the server
// reads, connections that never send anything, and mass account registration.
type Flood struct {
	Said      int64 `json:"said"`      // messages that the flooding user wrote
	Connected int64 `json:"connected"` // silent connections that were opened
	Open      int64 `json:"open"`      // silent connections still open at the end
	Names     int64 `json:"names"`     // logins with new usernames
	Claimed   int64 `json:"claimed"`   // logins that registered an account
}

// Quiet holds the measurements taken before the flood.
type Quiet struct {
	Latency  Latency `json:"latency_us"`
	Memory   int64   `json:"memory"`    // the server's resident bytes at the end
	CPUCores float64 `json:"cpu_cores"` // cores used by the server
}

// flooder generates a flood.
type flooder struct {
	px    *Px
	rooms []string

	sent, connected, open, names, claimed atomic.Int64
}

func (f *flooder) counts() Flood {
	return Flood{f.sent.Load(), f.connected.Load(), f.open.Load(), f.names.Load(), f.claimed.Load()}
}

// measureBeforeFlood measures the load for the profile's duration, before the flood begins.
func (r *run) measureBeforeFlood(ctx context.Context) error {
	r.setPhase("quiet")
	from, err := r.snapshot(true)
	if err != nil {
		return err
	}
	if err := r.runFor(ctx, r.profile.Duration); err != nil {
		return err
	}
	to, err := r.snapshot(false)
	r.result.Quiet = Quiet{quantiles(r.latencies), to.usage.Memory, to.usage.minus(from.usage).CPU.Seconds() / (to.at - from.at).Seconds()}
	r.resetTimes()
	return err
}

// startFlood starts a flood that lasts until the run ends. It returns once the flooding user has sent its join.
func (r *run) startFlood(ctx context.Context) error {
	f := &flooder{px: r.opts.Flood}
	for _, room := range r.rooms {
		f.rooms = append(f.rooms, room.Name)
	}
	r.flood = f
	nc, err := f.join(ctx)
	if err != nil {
		return fmt.Errorf("cannot start the flood: %w", err)
	}
	context.AfterFunc(r.ctx, func() { nc.Close() })
	r.wg.Go(func() { io.Copy(io.Discard, nc) }) //nolint:errcheck // returns when the connection closes
	r.wg.Go(func() { f.sendLoop(nc) })
	for i := range silentConnsPerSession * r.profile.Sessions {
		r.wg.Go(func() { f.holdSilentConn(r.ctx, i) })
	}
	r.wg.Go(func() { f.registerLoop(r.ctx) })
	return nil
}

// join connects the flooding user and joins the first room.
func (f *flooder) join(ctx context.Context) (net.Conn, error) {
	const user = "flood"
	ticket, err := f.px.Login(ctx, user)
	if err != nil {
		return nil, err
	}
	nc, err := f.px.Connect(ctx, f.px.Place(f.rooms[0]), user, ticket)
	if err != nil {
		return nil, err
	}
	_, err = nc.Write(comms.AppendCommand(nil, comms.JoinRoom{Room: f.rooms[0]}))
	return nc, err
}

// sendLoop sends as fast as the server reads, until the connection closes.
func (f *flooder) sendLoop(nc net.Conn) {
	begin := rand.Uint64()
	for {
		var lines []byte
		const atOnce = 100
		for i := range atOnce {
			id := fmt.Sprintf("%x.%d", begin, f.sent.Load()+int64(i))
			lines = comms.AppendCommand(lines, comms.SendMessage{Room: f.rooms[0], ID: id, Content: "faster and faster"})
		}
		if _, err := nc.Write(lines); err != nil {
			return
		}
		f.sent.Add(atOnce)
	}
}

// holdSilentConn keeps one silent connection open, moving to the next server each time it is closed. Start times are
// staggered to 1,000 per second, because opening all at once would distort the measurement.
func (f *flooder) holdSilentConn(ctx context.Context, i int) {
	ctxtime.Sleep(ctx, time.Duration(i)*time.Millisecond) //nolint:errcheck // the loop condition checks ctx
	servers := append(f.px.Addrs(), f.px.routers...)
	for ; ctx.Err() == nil; i++ {
		if nc, err := (&net.Dialer{Timeout: comms.DialTimeout}).DialContext(ctx, "tcp", servers[i%len(servers)]); err == nil {
			f.connected.Add(1)
			f.open.Add(1)
			stop := context.AfterFunc(ctx, func() { nc.Close() })
			io.Copy(io.Discard, nc) //nolint:errcheck // returns when the connection closes
			if stop() {
				f.open.Add(-1)
			}
			nc.Close()
		}
		ctxtime.Sleep(ctx, silentRedialDelay) //nolint:errcheck // the loop condition checks ctx
	}
}

// registerLoop keeps starting users who register a new account, join a room and disconnect.
func (f *flooder) registerLoop(ctx context.Context) {
	tick := time.NewTicker(registerInterval)
	defer tick.Stop()
	free := make(chan struct{}, 50) // limits concurrent registrations
	var people sync.WaitGroup
	defer people.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		select {
		case free <- struct{}{}:
			people.Go(func() {
				f.registerOne(ctx)
				<-free
			})
		default:
		}
	}
}

func (f *flooder) registerOne(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return
	}
	session, err := client.Connect(ctx, client.Options{Routers: f.px.routers, TLS: f.px.tls, User: fmt.Sprintf("flood-%x", rand.Uint64()), Key: key, Claim: true, EventBuffer: -1})
	if err != nil {
		return
	}
	defer session.Close()
	f.names.Add(1)
	if session.Own() {
		f.claimed.Add(1)
	}
	session.Join(ctx, f.rooms[rand.IntN(len(f.rooms))], nil) //nolint:errcheck // the session is closed whether or not it joined
}
