package tlsconn

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"strings"
	"time"
)

// Certificate is a server certificate that is reloaded when its files change. Reloading affects only later
// handshakes. Once Check has been called, a certificate that peers would reject never replaces one that they accept.
type Certificate struct {
	reloader[servedCert]
	trusted []*Authorities // the CAs that peers are assumed to trust; empty before Check
	hosts   []string       // host names, one of which the certificate must be valid for; set by Check
}

// servedCert is a certificate and key, with the result of verifying them.
type servedCert struct {
	pair      *tls.Certificate
	expires   time.Time // when the certificate or its chain expires
	verifyErr error     // why peers would reject it; nil if no reason is known
}

// LoadCertificate loads a certificate chain and its key from PEM files. The logger may be nil.
func LoadCertificate(certFile, keyFile string, logger *slog.Logger) (*Certificate, error) {
	c := &Certificate{}
	c.label, c.files = "TLS certificate", []string{certFile, keyFile}
	c.read = func() (*servedCert, error) {
		pair, err := ReadPair(certFile, keyFile)
		if err != nil {
			return nil, err
		}
		next, now := c.verifyAsPeer(&pair), c.current.Load()
		switch isAccepted := now != nil && now.verifyErr == nil && time.Now().Before(now.expires); {
		case time.Now().After(pair.Leaf.NotAfter):
			return nil, fmt.Errorf("TLS certificate %s expired on %s", certFile, pair.Leaf.NotAfter.Format(time.RFC3339))
		case time.Now().Before(pair.Leaf.NotBefore):
			return nil, fmt.Errorf("TLS certificate %s is not valid before %s; is this machine's clock right?", certFile, pair.Leaf.NotBefore.Format(time.RFC3339))
		case isAccepted && next.verifyErr != nil:
			return nil, next.verifyErr
		}
		return next, nil
	}
	c.logAttrs = func(s *servedCert) []any { return []any{"expires", s.expires} }
	return c, c.load(logger)
}

// verifyAsPeer verifies a certificate as a peer would.
func (c *Certificate) verifyAsPeer(pair *tls.Certificate) *servedCert {
	s := &servedCert{pair: pair, expires: pair.Leaf.NotAfter}
	chain := []*x509.Certificate{pair.Leaf}
	for _, der := range pair.Certificate[1:] {
		if cert, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, cert)
		}
	}
	for _, a := range c.trusted {
		ends, err := verifyChain(chain, a.Config().RootCAs, c.hosts)
		if err == nil {
			s.expires, s.verifyErr = ends, nil
			break
		}
		if s.verifyErr == nil {
			s.verifyErr = explainHandshakeError(c.files[0], err)
		}
	}
	return s
}

// Check returns the error that a peer would get from the certificate, assuming that it trusts one of the given
// authorities and connects to one of the hosts. If no hosts are given, the current certificate's own hosts are used,
// and replacements must match one of them. Call Check before the first handshake.
func (c *Certificate) Check(trusted []*Authorities, hosts ...string) error {
	pair := c.current.Load().pair
	if len(hosts) == 0 {
		for _, name := range hostsOf(pair.Leaf) {
			hosts = append(hosts, strings.ReplaceAll(name, "*", "any"))
		}
	}
	c.trusted, c.hosts = trusted, hosts
	s := c.verifyAsPeer(pair)
	c.current.Store(s)
	return s.verifyErr
}

// VerifyError returns why peers would reject the current certificate, by the criteria of the last Check. It returns nil
// if they accept it until it expires.
func (c *Certificate) VerifyError() error { return c.get().verifyErr }

// Expires returns when the current certificate or its chain expires.
func (c *Certificate) Expires() time.Time { return c.get().expires }

// Config returns a server configuration that uses this certificate, with TLS 1.2 or later.
func (c *Certificate) Config() *tls.Config {
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.get().pair, nil },
		// Each TLS record costs a write, and dynamic sizing would make one record per packet.
		DynamicRecordSizingDisabled: true,
	}
}
