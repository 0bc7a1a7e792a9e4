package tlsconn

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
)

// Authorities holds the certificate authorities that a node trusts when it dials. If their file changes, later
// connections use the new contents.
type Authorities struct {
	reloader[tls.Config]
}

// LoadAuthorities loads CA certificates from a PEM file. If caFile is empty, it uses the system roots, which are
// never reloaded. The logger may be nil.
func LoadAuthorities(caFile string, logger *slog.Logger) (*Authorities, error) {
	a := &Authorities{}
	a.label = "TLS authorities"
	a.read = func() (*tls.Config, error) { return Roots(caFile) }
	a.logAttrs = func(*tls.Config) []any { return nil }
	if caFile != "" {
		a.files = []string{caFile}
	}
	return a, a.load(logger)
}

// Config returns the client configuration for a new connection.
func (a *Authorities) Config() *tls.Config { return a.get() }

// Roots returns a client configuration that trusts the CA certificates in a PEM file, or the system roots if caFile
// is empty.
func Roots(caFile string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile == "" {
		return config, nil
	}
	certs, err := readCertificates(caFile)
	if err != nil {
		return nil, fmt.Errorf("TLS authorities: %w", err)
	}
	config.RootCAs = x509.NewCertPool()
	for _, cert := range certs {
		config.RootCAs.AddCert(cert)
	}
	return config, nil
}
