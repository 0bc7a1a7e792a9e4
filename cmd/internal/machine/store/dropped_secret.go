package store

import (
	"errors"
	"fmt"

	"github.com/nats-io/nats-server/v2/server"
)

// DisconnectClients closes all client connections from other processes. Those that have an accepted secret reconnect
// at once.
func (s *Store) DisconnectClients() error {
	clients, err := s.server.Connz(&server.ConnzOptions{Limit: s.server.NumClients() + 1})
	if err != nil {
		return err
	}
	for _, c := range clients.Conns {
		if c.IP != "" { // In-process connections have no address.
			err = errors.Join(err, s.server.DisconnectClientByID(c.Cid))
		}
	}
	return err
}

// CloseRoutesExcept closes the routes to all processes but those with the given keys (see machine.Keys.Pin). NATS has no
// call that closes a route, but checks all routes when its pinned certificates change. Replacing every route instead
// would lose requests in flight, and make rooms wait for seconds.
func (s *Store) CloseRoutesExcept(pins []string) error {
	pinned := s.serverOptions()
	pinned.Cluster.TLSPinnedCerts = server.PinnedCertSet{s.opts.Keys.Pin(): {}}
	for _, pin := range pins {
		pinned.Cluster.TLSPinnedCerts[pin] = struct{}{}
	}
	return errors.Join(s.reload(pinned), s.reload(s.serverOptions()))
}

func (s *Store) reload(opts *server.Options) error {
	if err := s.server.ReloadOptions(opts); err != nil {
		return fmt.Errorf("cannot reconfigure the embedded NATS server: %w", err)
	}
	return nil
}
