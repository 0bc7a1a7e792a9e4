package machine

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/tlsconn"
)

// requireTLSFile exists in a machine's data directory while gossip shows that all nodes accept the machines' TLS. It
// tells this to the gateways, which do not gossip. The file is empty, so it needs no checksum.
const requireTLSFile = "require-tls"

// SetTLSRequired sets whether the processes that use a data directory refuse to connect to nodes without TLS.
func SetTLSRequired(dir string, required bool) error {
	path := filepath.Join(dir, requireTLSFile)
	switch {
	case required == isTLSRequired(dir):
		return nil
	case required:
		return os.WriteFile(path, nil, 0o600)
	}
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) { // Another node of the machine may have removed it.
		return err
	}
	return nil
}

func isTLSRequired(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, requireTLSFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// Encrypt returns a function that connects to nodes with dial, and switches each connection to TLS. It falls back to
// plaintext for a node of an older release, but only while the cluster has one: otherwise an attacker on the network
// could pose as such a node.
func (k *Keys) Encrypt(dial peer.Dial, dir string) peer.Dial {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		nc, err := dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		nc, err = tlsconn.Upgrade(ctx, nc, addr, k.TLS())
		if errors.Is(err, tlsconn.ErrNoUpgrade) && !isTLSRequired(dir) {
			return dial(ctx, addr)
		}
		return nc, err
	}
}
