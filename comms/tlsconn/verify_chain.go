package tlsconn

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"
	"time"
)

// acceptingAnyOfHosts returns a client configuration that accepts a certificate for any of the hosts. By itself, crypto/tls
// supports only one.
func acceptingAnyOfHosts(config *tls.Config, hosts []string) *tls.Config {
	config = config.Clone()
	config.InsecureSkipVerify = true // VerifyConnection does the whole check
	config.VerifyConnection = func(state tls.ConnectionState) error {
		_, err := verifyChain(state.PeerCertificates, config.RootCAs, hosts)
		return err
	}
	return config
}

// verifyChain checks that chain, which starts with the leaf, leads to roots (nil for the system roots) and, unless hosts
// is empty, is valid for one of the hosts. It returns when the longest-lived valid path expires.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool, hosts []string) (until time.Time, err error) {
	fits := func(host string) bool { return chain[0].VerifyHostname(host) == nil }
	if len(hosts) > 0 && !slices.ContainsFunc(hosts, fits) {
		return until, x509.HostnameError{Certificate: chain[0], Host: strings.Join(hosts, " or ")}
	}
	intermediates := x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	paths, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
	if err != nil {
		return until, &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	for _, path := range paths {
		first := slices.MinFunc(path, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		if first.NotAfter.After(until) {
			until = first.NotAfter
		}
	}
	return until, nil
}
