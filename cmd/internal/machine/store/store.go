package store

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// handOverTimeout limits how long Close waits for other stores to take over as leaders.
const handOverTimeout = 2 * time.Second

// Options configures a Store. All fields are required.
type Options struct {
	Dir       string // data directory
	Self      machine.Member
	ClusterID string
	Roster    func() machine.Roster // returns the current roster
	Keys      *machine.Keys
	Logger    *slog.Logger
}

// Store is a running NATS server. It is safe for concurrent use, except that Refresh and Close require one caller.
type Store struct {
	opts                Options
	clientTLS, routeTLS *tls.Config
	log                 *serverLog
	server              *server.Server
	rooms, system       *nats.Conn // in-process connections to the two accounts
	peers               peers
}

// Start starts the server and recovers its data. It does not wait for other stores.
func Start(opts Options) (*Store, error) {
	s := &Store{opts: opts, clientTLS: opts.Keys.TLS(), routeTLS: newRouteTLS(opts.Keys, opts.Roster), log: &serverLog{logger: opts.Logger}}
	s.peers = s.wantedPeers()
	var err error
	if s.server, err = server.NewServer(s.serverOptions(s.peers)); err != nil {
		return nil, fmt.Errorf("embedded NATS server: %w", err)
	}
	s.server.SetLogger(s.log, false, false)
	s.server.Start()
	for s.log.err() == nil && !s.server.ReadyForConnections(100*time.Millisecond) {
	}
	if err = s.log.err(); err == nil {
		s.rooms, err = s.connect()
	}
	if err == nil {
		s.system, err = s.connect(nats.UserInfo(systemUser, systemUser))
	}
	if err != nil {
		s.shutdown()
		return nil, err
	}
	return s, nil
}

func (s *Store) connect(opts ...nats.Option) (*nats.Conn, error) {
	return nats.Connect("", append(opts, nats.InProcessServer(s.server), nats.Timeout(10*time.Second), nats.MaxReconnects(-1))...)
}

// InProcessConn returns a connection for a NATS client in this process.
func (s *Store) InProcessConn() (net.Conn, error) { return s.server.InProcessConn() }

// RaftID returns the server's ID in Raft groups.
func (s *Store) RaftID() string { return s.server.Node() }

// Routes returns the names of the stores to which this one is connected, sorted.
func (s *Store) Routes() (names []string) {
	routes, err := s.server.Routez(nil)
	if err != nil {
		return nil
	}
	for _, r := range routes.Routes {
		names = append(names, r.RemoteName)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// IsMetaLeader reports whether this store leads the metadata group, which places the streams.
func (s *Store) IsMetaLeader() bool { return s.server.JetStreamIsLeader() }

// IsCurrent reports whether the store follows a metadata leader, and all its replicas have caught up.
func (s *Store) IsCurrent() bool { return s.server.Healthz(nil).Error == "" }

// Err returns an error if the server has failed permanently.
func (s *Store) Err() error {
	if err := s.log.err(); err != nil {
		return err
	}
	if !s.server.JetStreamEnabled() {
		return fmt.Errorf("the embedded NATS server has stopped storing messages: check that %s is writable and has free space, then start px again", s.opts.Dir)
	}
	return nil
}

func (s *Store) wantedPeers() peers {
	p := peers{pins: slices.Sorted(slices.Values(s.opts.Keys.Pins())), redials: s.peers.redials}
	for _, m := range s.opts.Roster().RunningStores() {
		p.routes = append(p.routes, m.Addr.At(machine.PortRoutes))
	}
	if len(p.routes) == 0 { // A clustered server needs routes, even while too few machines are left to start one.
		p.routes = s.peers.routes
	}
	return p
}

// Refresh applies the current roster and secret. It closes all connections that were opened with a dropped secret.
func (s *Store) Refresh() error {
	want := s.wantedPeers()
	if slices.ContainsFunc(s.peers.pins, func(pin string) bool { return !slices.Contains(want.pins, pin) }) {
		want.redials++
	}
	if !slices.Equal(want.routes, s.peers.routes) || !slices.Equal(want.pins, s.peers.pins) {
		if err := s.server.ReloadOptions(s.serverOptions(want)); err != nil {
			return fmt.Errorf("reconfigure the embedded NATS server: %w", err)
		}
		s.peers = want
	}
	// Pins cannot be used for clients, because they would also exclude in-process connections.
	clients, err := s.server.Connz(&server.ConnzOptions{Username: true, Limit: s.server.NumClients() + 1})
	if err != nil {
		return err
	}
	for _, c := range clients.Conns {
		if len(c.TLSPeerCerts) > 0 && !slices.Contains(want.pins, c.TLSPeerCerts[0].SubjectPKISha256) {
			err = errors.Join(err, s.server.DisconnectClientByID(c.Cid))
		}
	}
	return err
}

// Close hands over everything that this store leads, and stops the server. NATS also steps down when it stops, but
// may close its routes before the successors are elected, and they would then wait for an election timeout.
func (s *Store) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), handOverTimeout)
	defer cancel()
	for len(s.Routes()) > 0 && s.handOver(ctx) && ctxtime.Sleep(ctx, 20*time.Millisecond) == nil {
	}
	s.shutdown()
}

// handOver asks this store's leaders to step down. It reports whether any stream still lacks another leader.
func (s *Store) handOver(ctx context.Context) (pending bool) {
	for _, stream := range s.LocalStreams() {
		if stream.Leader == s.opts.Self.Name {
			if err := s.server.JetStreamStepdownStream(roomsAccount, stream.Name); err != nil {
				s.opts.Logger.Debug("cannot hand over a stream", "stream", stream.Name, "err", err)
			}
		}
		pending = pending || stream.Leader == s.opts.Self.Name || stream.Leader == ""
	}
	if s.IsMetaLeader() {
		if err := s.MoveMetaLeader(ctx, ""); err != nil {
			s.opts.Logger.Debug("cannot hand over the metadata group", "err", err)
		}
	}
	leader, _ := s.metaGroup()
	return pending || leader == "" || leader == s.opts.Self.Name
}

func (s *Store) shutdown() {
	s.log.stopping.Store(true)
	s.rooms.Close()
	s.system.Close()
	s.server.Shutdown()
	s.server.WaitForShutdown()
}
