package app

import (
	"fmt"
	"os"

	"positivity-exchange/comms/tlsconn"
)

// CheckFiles reads the rooms file, the TLS files and the NATS credentials that the configuration names, and returns the
// first problem. It does not write files or use the network.
func (c Config) CheckFiles() error {
	if _, err := c.rooms(); err != nil {
		return err
	}
	if c.TLS.Cert != "" {
		if _, err := tlsconn.ReadPair(c.TLS.Cert, c.TLS.Key); err != nil {
			return fmt.Errorf("cannot load --tls-cert with --tls-key: %w", err)
		}
	}
	if c.TLS.CA != "" {
		if _, err := tlsconn.Roots(c.TLS.CA); err != nil {
			return err
		}
	}
	for _, path := range []string{c.NATS.Creds, c.NATS.NKey, c.NATS.CA, c.NATS.Cert, c.NATS.Key} {
		if path == "" || c.Log == "" {
			continue
		}
		if _, err := os.ReadFile(path); err != nil {
			return fmt.Errorf("cannot read the NATS credentials: %w", err)
		}
	}
	return nil
}
