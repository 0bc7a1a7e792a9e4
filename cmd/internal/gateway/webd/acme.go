package webd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// DefaultACMEDirectory is the directory URL of Let's Encrypt.
const DefaultACMEDirectory = acme.LetsEncryptURL

const (
	// acmeInterval is the time between checks of the certificate, and the shortest delay after a failed validation.
	acmeInterval = 20 * time.Minute
	// minACMERetry is the shortest delay after any other failure, such as a network that is not up yet.
	minACMERetry = time.Minute
	// maxACMERetry is the longest delay. Let's Encrypt forgives one failed validation a day, and pauses a name once
	// 1,152 others have accumulated.
	maxACMERetry = 24 * time.Hour
	// maxRenewalLead is how long before its expiry a certificate is renewed, unless that exceeds a third of its life.
	maxRenewalLead = 30 * 24 * time.Hour
	// peerInterval is the average time between requests for another machine's certificate, while a renewal is due.
	peerInterval = 4 * time.Second
)

// ACME obtains and renews the certificate for one host name. The certificate authority validates the name by connecting
// to its port 443 (TLS-ALPN-01). That connection may reach any machine of a cluster, so the gateways share the pending
// challenge, and the certificate.
//
// Only the goroutine that runs watch contacts the authority. Package autocert is not used, because it lets any visitor
// start a validation, and discards the reasons for failures.
type ACME struct {
	host, directoryURL, dir string
	logger                  *slog.Logger
	peers                   PeerFiles
	lookup                  chan challengeLookup // holds the latest, except while peerChallenge runs
	others                  []*ACME              // see AddHost

	current   atomic.Pointer[tls.Certificate] // nil until there is one
	challenge atomic.Pointer[tls.Certificate] // nil except during a validation
	failing   atomic.Bool                     // the last attempt to obtain a certificate failed
}

// NewACME returns a certificate source that stores its keys and certificates in dir. It accepts the terms of service of
// the certificate authority at directoryURL. peers may be nil.
func NewACME(host, directoryURL, dir string, peers PeerFiles, logger *slog.Logger) *ACME {
	if peers == nil {
		peers = func(context.Context, string) []machine.ACMEFile { return nil }
	}
	a := &ACME{host: strings.TrimSuffix(host, "."), directoryURL: directoryURL, dir: dir, peers: peers, logger: logger}
	a.lookup = make(chan challengeLookup, 1)
	a.lookup <- challengeLookup{}
	return a
}

// AddHost makes a serve another host name too, with a certificate of its own, so that a failure for one name does not
// affect the other. Call it before Server.Run.
func (a *ACME) AddHost(host string) {
	a.others = append(a.others, NewACME(host, a.directoryURL, a.dir, a.peers, a.logger))
}

// all returns the sources of all host names.
func (a *ACME) all() []*ACME { return append([]*ACME{a}, a.others...) }

// Config returns the server's TLS configuration. It omits HTTP/2, which the WebSocket cannot use.
func (a *ACME) Config() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: a.certificateFor, NextProtos: []string{"http/1.1", acme.ALPNProto}}
}

func (a *ACME) certificateFor(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	for _, other := range a.others {
		if strings.EqualFold(hello.ServerName, other.host) {
			return other.certificateFor(hello)
		}
	}
	cert := a.current.Load()
	if slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
		cert = a.challenge.Load()
		if cert == nil {
			cert = a.peerChallenge()
		}
	}
	if cert == nil || !strings.EqualFold(hello.ServerName, a.host) {
		return nil, errors.New("no certificate for the requested name")
	}
	return cert, nil
}

// Expires returns when the certificate expires, or the zero time if there is none yet.
func (a *ACME) Expires() time.Time {
	if cert := a.current.Load(); cert != nil {
		return cert.Leaf.NotAfter
	}
	return time.Time{}
}

// watch keeps the certificate current until ctx is cancelled.
func (a *ACME) watch(ctx context.Context) {
	defer a.removeFailingFile() // The next start may be without this name.
	var failingSince time.Time
	for {
		wait := acmeInterval
		err := a.renewIfDue(ctx)
		if ctx.Err() != nil {
			return
		}
		switch {
		case err == nil:
			failingSince = time.Time{}
		case errors.Is(err, errPeerOrder):
			wait, err = 0, nil
		default:
			failingSince = cmp.Or(failingSince, time.Now())
			wait = retryDelay(err, time.Since(failingSince))
		}
		a.setFailing(err != nil)
		if err != nil {
			a.logFailure(err, wait)
		}
		if a.pause(ctx, wait) != nil {
			return
		}
	}
}

// retryDelay returns the time until the next attempt, after attempts have been failing for the given time. The delay
// reaches maxACMERetry on the fifth day, so that Let's Encrypt never pauses the name. It is at least the authority's
// Retry-After.
func retryDelay(err error, failing time.Duration) time.Duration {
	delay := min(max(failing/4, minACMERetry), maxACMERetry)
	if errors.Is(err, errValidation) {
		delay = max(delay, acmeInterval)
	}
	if response, ok := errors.AsType[*acme.Error](err); ok {
		delay = max(delay, retryAfter(response.Header))
	}
	return delay
}

// setFailing records the outcome of an attempt, for the gateway's metrics and for the nodes' faults.
func (a *ACME) setFailing(failing bool) {
	a.failing.Store(failing)
	if !failing {
		a.removeFailingFile()
	} else if err := a.write(a.host+machine.ACMEFailingSuffix, nil); err != nil {
		a.logger.Warn("cannot report the certificate's failure as a fault", "err", err)
	}
}

func (a *ACME) removeFailingFile() { os.Remove(filepath.Join(a.dir, a.host+machine.ACMEFailingSuffix)) }

// pause waits between two attempts. It ends early when a renewal becomes due, or when another machine has renewed.
func (a *ACME) pause(ctx context.Context, wait time.Duration) error {
	if left := a.untilDue(); left > 0 {
		return ctxtime.Sleep(ctx, min(wait, left))
	}
	reported := time.Now()
	for end := time.Now().Add(wait); ; {
		if time.Since(reported) > acmeInterval { // The nodes ignore an old report of a failure.
			a.setFailing(a.failing.Load())
			reported = time.Now()
		}
		// The random part separates gateways whose claims have collided.
		if err := ctxtime.Sleep(ctx, peerInterval/2+rand.N(peerInterval)); err != nil {
			return err
		}
		a.adopt(ctx)
		if a.untilDue() > 0 || time.Now().After(end) {
			return nil
		}
	}
}

// untilDue returns the time until the certificate must be renewed, which is zero if there is none.
func (a *ACME) untilDue() time.Duration {
	cert := a.current.Load()
	if cert == nil {
		return 0
	}
	life := cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore)
	return time.Until(cert.Leaf.NotAfter) - min(life/3, maxRenewalLead)
}

// renewIfDue obtains a certificate if no machine has one that is far enough from its expiry.
func (a *ACME) renewIfDue(ctx context.Context) error {
	defer a.releaseOrder() // It also removes the claim of a killed process.
	a.adopt(ctx)
	if a.untilDue() > 0 {
		return nil
	}
	if err := a.claimOrder(ctx); err != nil {
		return err
	}
	a.adopt(ctx) // Another machine may have finished its order just before the claim.
	if a.untilDue() > 0 {
		return nil
	}
	cert, err := a.order(ctx)
	if err != nil {
		return err
	}
	a.use(cert)
	return nil
}

func (a *ACME) use(cert *tls.Certificate) {
	a.current.Store(cert)
	a.logger.Info("using a TLS certificate from ACME", "host", a.host, "expires", cert.Leaf.NotAfter)
}

func (a *ACME) logFailure(err error, retry time.Duration) {
	logger := a.logger.With("host", a.host, "err", err, "retry", retry)
	if expires := a.Expires(); !expires.IsZero() {
		logger.Error("cannot renew the TLS certificate; see px help networking", "expires", expires)
		return
	}
	logger.Error("cannot obtain a TLS certificate; see px help networking")
}
