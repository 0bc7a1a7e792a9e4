package store

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/cmd/internal/machine"
)

// TLS admits only peers that have the cluster secret, so a user name merely selects the account.
const (
	roomsUser    = "px"
	systemUser   = "system"
	roomsAccount = server.DEFAULT_GLOBAL_ACCOUNT
)

const (
	tlsTimeoutSeconds = 5
	// A route is closed after 3 to 4 s of silence. It is then dialled again every second or two, whereas TCP would back
	// off for much longer. A shorter time would close routes of 10 Mbit/s, because a replica that catches up is sent
	// 2 MB of the Raft log at once, in addition to maxCatchUp.
	routePingInterval, routeMaxPingsOut = time.Second, 3
)

// subdirectory is where the server keeps its files within the data directory.
const subdirectory = "store"

// noStorageLimit replaces NATS's default limit, which is fixed at startup. A server at its limit stops voting, so px
// rejects writes itself before the disk is full.
const noStorageLimit = 1 << 50

// maxCatchUp limits the bytes in flight to replicas that are catching up. Pings queue behind those bytes, so with NATS's
// default of 64 MB a slow route would be closed as stale.
const maxCatchUp = 512 << 10

// serverOptions returns a new value each time, because the server modifies and keeps it.
func (s *Store) serverOptions() *server.Options {
	self := s.opts.Self
	system := server.NewAccount(server.DEFAULT_SYSTEM_ACCOUNT)
	o := &server.Options{
		ServerName: self.Name, Tags: []string{self.Name}, // The tag lets a move request name its target.
		Host: self.Addr.Host(), Port: self.Addr.Port(machine.PortStore), NoSigs: true,
		TLSConfig: s.clientTLS, TLSVerify: true, TLSHandshakeFirst: true, TLSTimeout: tlsTimeoutSeconds,
		Accounts: []*server.Account{system}, SystemAccount: system.Name, NoAuthUser: roomsUser,
		Users:     []*server.User{{Username: roomsUser}, {Username: systemUser, Password: systemUser, Account: system}},
		JetStream: true, StoreDir: filepath.Join(s.opts.Dir, subdirectory), DisableJetStreamBanner: true,
		JetStreamMaxStore: noStorageLimit, JetStreamMaxCatchup: maxCatchUp,
		SyncAlways: true, // By default NATS syncs every two minutes.
		Cluster: server.ClusterOpts{
			Name: "px-" + s.opts.ClusterID, Host: self.Addr.Host(), Port: self.Addr.Port(machine.PortRoutes), PoolSize: 1,
			TLSConfig: s.routeTLS, TLSTimeout: tlsTimeoutSeconds,
			PingInterval: routePingInterval, MaxPingsOut: routeMaxPingsOut,
		},
	}
	if s.isLeaving {
		o.Tags = append(o.Tags, "!jetstream") // NATS then places no replicas here.
	}
	for _, addr := range s.routes { // A server without data derives its majority from the number of routes.
		o.Routes = append(o.Routes, &url.URL{Scheme: "nats", Host: addr})
	}
	return o
}

// verifyClient decides whether the store accepts a connection.
func (s *Store) verifyClient(state tls.ConnectionState) error {
	if s.isIsolated(s.opts.Self.Name) {
		return errors.New("this machine is isolated")
	}
	return s.opts.Keys.Verify(state)
}

// verifyRoute is verifyClient for both ends of a route. It also rejects removed machines, which NATS would admit as
// voters again after five minutes.
func (s *Store) verifyRoute(state tls.ConnectionState) error {
	switch m, _ := s.opts.Roster().Find(machine.PeerName(state)); {
	case m.Stage == machine.Removed:
		return fmt.Errorf("machine %s was removed from the cluster", m.Name)
	case s.isIsolated(m.Name):
		return fmt.Errorf("machine %s is isolated", m.Name)
	case s.opts.IsUnchecked != nil && s.opts.IsUnchecked(machine.PeerName(state)):
		return fmt.Errorf("machine %s has not reported on its control port yet", machine.PeerName(state))
	}
	return s.verifyClient(state)
}
