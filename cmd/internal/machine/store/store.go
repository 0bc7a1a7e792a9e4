package store

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// HandOverTimeout limits how long StepDown waits for other stores to take over as leaders.
const HandOverTimeout = 2 * time.Second

// Options configures a Store. All fields are required.
type Options struct {
	Dir       string // data directory
	Self      machine.Member
	ClusterID string
	Roster    func() machine.Roster // returns the current roster
	Keys      *machine.Keys
	Logger    *slog.Logger

	// OnDamage is called when NATS has read damaged data, possibly with its locks held. If it returns, NATS drops the
	// data and continues. It may be nil.
	OnDamage func(reason string)
	// IsUnchecked reports whether routes to and from a machine must wait. It may be nil.
	IsUnchecked func(name string) bool
}

// Store is a running NATS server. It is safe for concurrent use, except that RefreshRoutes, CloseRoutesExcept,
// SetLeaving and Close require one caller.
type Store struct {
	opts                Options
	clientTLS, routeTLS *tls.Config
	log                 *serverLog
	server              *server.Server
	rooms, system       *nats.Conn // in-process connections to the two accounts
	routes              []string   // route addresses of all stores, including this one
	isLeaving           bool

	isolated   atomic.Pointer[[]string] // see SetIsolated
	lastRoutes atomic.Pointer[listedRoutes]
}

// Start starts the server and recovers its data. It does not wait for other stores.
func Start(opts Options) (*Store, error) {
	s := &Store{opts: opts, clientTLS: opts.Keys.TLS(), routeTLS: opts.Keys.TLS()}
	s.clientTLS.VerifyConnection, s.routeTLS.VerifyConnection = s.verifyClient, s.verifyRoute
	s.log = &serverLog{logger: opts.Logger, onDamage: opts.OnDamage}
	s.routes = s.wantedRoutes()
	var err error
	if s.server, err = server.NewServer(s.serverOptions()); err != nil {
		return nil, fmt.Errorf("cannot start the embedded NATS server: %w", err)
	}
	if err = s.start(); err == nil {
		s.system, err = s.connect(nats.UserInfo(systemUser, systemUser))
	}
	if err != nil {
		s.shutdown()
		return nil, err
	}
	return s, nil
}

// start starts the server, and connects to the account of the rooms.
func (s *Store) start() (err error) {
	s.server.SetLogger(s.log, false, false)
	s.server.Start()
	for s.log.err() == nil && !s.server.ReadyForConnections(100*time.Millisecond) {
	}
	if err = s.log.err(); err == nil {
		s.rooms, err = s.connect()
	}
	return err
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

// routesMaxAge is how long RecentRoutes reuses a result. The reports to all machines are exchanged within that time.
const routesMaxAge = 25 * time.Millisecond

// listedRoutes is a result of Routes, and when the call began.
type listedRoutes struct {
	names []string
	at    time.Time
}

// RecentRoutes is like Routes, which is expensive, but may return the result of a moment ago. The caller must not change it.
func (s *Store) RecentRoutes() []string {
	if last := s.lastRoutes.Load(); last != nil && time.Since(last.at) < routesMaxAge {
		return last.names
	}
	began := time.Now()
	names := s.Routes()
	s.lastRoutes.Store(&listedRoutes{names, began})
	return names
}

// IsMetaLeader reports whether this store leads the metadata group, which places the streams.
func (s *Store) IsMetaLeader() bool { return s.server.JetStreamIsLeader() }

// IsCurrent reports whether the store follows a metadata leader, and all its replicas have caught up.
func (s *Store) IsCurrent() bool { return s.server.Healthz(nil).Error == "" }

// HasCaughtUp is like IsCurrent, but also asks the leaders. A new store is current until it is assigned its replicas.
func (s *Store) HasCaughtUp(ctx context.Context) bool {
	if !s.IsCurrent() {
		return false
	}
	streams, err := s.ConfirmedStreams(ctx)
	return err == nil && !slices.ContainsFunc(streams, func(stream Stream) bool { return stream.waitsFor(s.opts.Self.Name) })
}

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

func (s *Store) wantedRoutes() (routes []string) {
	for _, m := range s.opts.Roster().RunningStores() {
		routes = append(routes, m.Addr.At(machine.PortRoutes))
	}
	return routes
}

// RefreshRoutes makes the server dial the stores of the current roster, and no others. NATS would learn new routes by
// itself, but not redial them.
func (s *Store) RefreshRoutes() error {
	before, wanted := s.routes, s.wantedRoutes()
	if len(wanted) == 0 || slices.Equal(wanted, before) { // A clustered server needs routes, even if too few machines are left.
		return nil
	}
	s.routes = wanted
	err := s.reload(s.serverOptions())
	if err != nil {
		s.routes = before
	}
	return err
}

// SetLeaving keeps NATS from choosing a leaving store, which soon is the emptiest, for another store's replicas.
func (s *Store) SetLeaving(isLeaving bool) error {
	if s.isLeaving == isLeaving {
		return nil
	}
	s.isLeaving = isLeaving
	err := s.reload(s.serverOptions())
	if err != nil {
		s.isLeaving = !isLeaving // The next call tries again.
	}
	return err
}

// Close hands over everything that this store leads, and stops the server. NATS also steps down when it stops, but
// may close its routes before the successors are elected, and they would then wait for an election timeout.
func (s *Store) Close() {
	s.StepDown()
	s.shutdown()
}

// StepDown hands over everything that this store leads, and waits up to HandOverTimeout for the successors.
func (s *Store) StepDown() {
	ctx, cancel := context.WithTimeout(context.Background(), HandOverTimeout)
	defer cancel()
	for len(s.Routes()) > 0 && s.handOver(ctx) && ctxtime.Sleep(ctx, 20*time.Millisecond) == nil {
	}
}

// handOver asks this store's leaders to step down. It reports whether any stream still lacks another leader.
func (s *Store) handOver(ctx context.Context) (pending bool) {
	for _, stream := range s.LocalStreams() {
		if stream.Leader == s.opts.Self.Name {
			if err := s.server.JetStreamStepdownStream(roomsAccount, stream.Name); err != nil {
				s.opts.Logger.Debug("cannot transfer a stream's leadership to another machine", "stream", stream.Name, "err", err)
			}
		}
		pending = pending || stream.Leader == s.opts.Self.Name || stream.Leader == ""
	}
	if s.IsMetaLeader() {
		if err := s.MoveMetaLeader(ctx, ""); err != nil {
			s.opts.Logger.Debug("cannot transfer the leadership of JetStream's metadata group to another machine", "err", err)
		}
	}
	leader := s.MetaLeader()
	return pending || leader == "" || leader == s.opts.Self.Name
}

func (s *Store) shutdown() {
	s.log.stopping.Store(true)
	s.rooms.Close()
	s.system.Close()
	s.server.Shutdown()
	s.server.WaitForShutdown()
}
