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
)

const (
	floodSilent = 10                 // silent connections per session of the regular load
	floodAgain  = 10 * time.Second   // before reopening a silent connection that the server closed
	floodNames  = time.Minute / 1000 // between two account registrations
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
type flooding struct {
	px    *Px
	rooms []string

	said, connected, open, names, claimed atomic.Int64
}

func (f *flooding) counts() Flood {
	return Flood{f.said.Load(), f.connected.Load(), f.open.Load(), f.names.Load(), f.claimed.Load()}
}

// measureQuiet measures the load for the profile's duration, before the flood begins.
func (r *run) measureQuiet(ctx context.Context) error {
	r.enter("quiet")
	from, err := r.mark(true)
	if err != nil {
		return err
	}
	if err := r.pass(ctx, r.profile.Duration); err != nil {
		return err
	}
	to, err := r.mark(false)
	r.result.Quiet = Quiet{quantiles(r.latencies), to.usage.Memory, to.usage.minus(from.usage).CPU.Seconds() / (to.at - from.at).Seconds()}
	r.forgetTimes()
	return err
}

// startFlood starts a flood that lasts until the run ends. It returns once the flooding user has sent its join.
func (r *run) startFlood(ctx context.Context) error {
	f := &flooding{px: r.opts.Flood}
	for _, room := range r.rooms {
		f.rooms = append(f.rooms, room.Name)
	}
	r.flood = f
	nc, err := f.join(ctx)
	if err != nil {
		return fmt.Errorf("the flood does not begin: %w", err)
	}
	context.AfterFunc(r.ctx, func() { nc.Close() })
	r.wg.Go(func() { io.Copy(io.Discard, nc) }) //nolint:errcheck // it ends with the connection
	r.wg.Go(func() { f.speak(nc) })
	for i := range floodSilent * r.profile.Sessions {
		r.wg.Go(func() { f.beSilent(r.ctx, i) })
	}
	r.wg.Go(func() { f.bringNames(r.ctx) })
	return nil
}

// join connects the flooding user and joins the first room.
func (f *flooding) join(ctx context.Context) (net.Conn, error) {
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
func (f *flooding) speak(nc net.Conn) {
	begin := rand.Uint64()
	for {
		var lines []byte
		const atOnce = 100
		for i := range atOnce {
			id := fmt.Sprintf("%x.%d", begin, f.said.Load()+int64(i))
			lines = comms.AppendCommand(lines, comms.SendMessage{Room: f.rooms[0], ID: id, Content: "faster and faster"})
		}
		if _, err := nc.Write(lines); err != nil {
			return
		}
		f.said.Add(atOnce)
	}
}

// holdSilentConn keeps one silent connection open, moving to the next server each time it is closed. Start times are
// staggered to 1,000 per second, because opening all at once would distort the measurement.
func (f *flooding) beSilent(ctx context.Context, i int) {
	pause(ctx, time.Duration(i)*time.Millisecond) //nolint:errcheck // the loop looks at ctx
	servers := append(f.px.Addrs(), f.px.routers...)
	for ; ctx.Err() == nil; i++ {
		if nc, err := (&net.Dialer{Timeout: comms.DialTimeout}).DialContext(ctx, "tcp", servers[i%len(servers)]); err == nil {
			f.connected.Add(1)
			f.open.Add(1)
			stop := context.AfterFunc(ctx, func() { nc.Close() })
			io.Copy(io.Discard, nc) //nolint:errcheck // it ends with the connection
			if stop() {
				f.open.Add(-1)
			}
			nc.Close() //nolint:errcheck // it is over
		}
		pause(ctx, floodAgain) //nolint:errcheck // the loop looks at ctx
	}
}

// registerLoop keeps starting users who register a new account, join a room and disconnect.
func (f *flooding) bringNames(ctx context.Context) {
	tick := time.NewTicker(floodNames)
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
				f.bringName(ctx)
				<-free
			})
		default:
		}
	}
}

func (f *flooding) bringName(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, guestWithin)
	defer cancel()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return
	}
	session, err := client.Connect(ctx, client.Options{Routers: f.px.routers, TLS: f.px.tls, User: fmt.Sprintf("flood-%x", rand.Uint64()), Key: key, Claim: true, EventBuffer: -1})
	if err != nil {
		return
	}
	defer session.Close() //nolint:errcheck // never fails
	f.names.Add(1)
	if session.Own() {
		f.claimed.Add(1)
	}
	session.Join(ctx, f.rooms[rand.IntN(len(f.rooms))], nil) //nolint:errcheck // whoever is refused goes, too
}
