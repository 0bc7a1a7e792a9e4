package webd

import (
	"context"
	"crypto/tls"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/acme/autocert"

	"positivity-exchange/resources/ctxtime"
)

// DefaultACMEDirectory is the directory URL of Let's Encrypt.
const DefaultACMEDirectory = autocert.DefaultACMEDirectory

// acmeInterval is how often the certificate is checked. It keeps retries below the limit of Let's Encrypt, which is five
// failed validations an hour.
const acmeInterval = 20 * time.Minute

// ACME obtains and renews the certificate for one host name. The certificate authority validates the name by connecting
// to its port 443 (TLS-ALPN-01).
type ACME struct {
	host    string
	manager *autocert.Manager
	logger  *slog.Logger
	expires atomic.Pointer[time.Time]
}

// NewACME returns a certificate source that stores its keys and certificates in dir. It accepts the terms of service of
// the certificate authority at directoryURL.
func NewACME(host, directoryURL, dir string, logger *slog.Logger) *ACME {
	a := &ACME{host: host, logger: logger, manager: &autocert.Manager{
		Prompt: autocert.AcceptTOS, Cache: autocert.DirCache(dir), HostPolicy: autocert.HostWhitelist(host),
		Client: &acme.Client{DirectoryURL: directoryURL},
	}}
	a.expires.Store(new(time.Time))
	return a
}

// Config returns the server's TLS configuration. It omits HTTP/2, which the WebSocket cannot use.
func (a *ACME) Config() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: a.manager.GetCertificate, NextProtos: []string{"http/1.1", acme.ALPNProto}}
}

// Expires returns when the certificate expires, or the zero time if there is none yet.
func (a *ACME) Expires() time.Time { return *a.expires.Load() }

// watch requests the certificate until ctx is cancelled. On its own, autocert would wait for the first user, and would
// log neither failures nor renewals.
func (a *ACME) watch(ctx context.Context) {
	// The cipher suite selects the ECDSA certificate, which browsers use.
	hello := &tls.ClientHelloInfo{ServerName: a.host, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}}
	for {
		switch cert, err := a.manager.GetCertificate(hello); {
		case err != nil:
			a.logger.Error("cannot obtain a TLS certificate: check that the certificate authority can reach this gateway on port 443 at its public host name",
				"host", a.host, "err", err)
		case !cert.Leaf.NotAfter.Equal(a.Expires()):
			a.expires.Store(&cert.Leaf.NotAfter)
			a.logger.Info("using a TLS certificate from ACME", "host", a.host, "expires", cert.Leaf.NotAfter)
		case time.Until(cert.Leaf.NotAfter) < cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore)/20:
			a.logger.Error("cannot renew the TLS certificate: check that the certificate authority can reach this gateway on port 443 at its public host name",
				"host", a.host, "expires", cert.Leaf.NotAfter)
		}
		if ctxtime.Sleep(ctx, acmeInterval) != nil {
			return
		}
	}
}
