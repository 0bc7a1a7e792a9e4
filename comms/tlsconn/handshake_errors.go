package tlsconn

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Error describes a TLS configuration problem. Retrying does not help until a file or flag is changed.
type Error struct {
	Reason string // one sentence, which includes the address
	Err    error  // the underlying error
}

func (e *Error) Error() string { return e.Reason }

func (e *Error) Unwrap() error { return e.Err }

// IsConfigError reports whether err is a TLS configuration problem: an *Error, or a comms.CodeTLS error.
func IsConfigError(err error) bool {
	_, isOurs := errors.AsType[*Error](err)
	theirs, isTheirs := errors.AsType[*comms.Error](err)
	return isOurs || isTheirs && theirs.Code == comms.CodeTLS
}

// explainHandshakeError converts a handshake error to one that describes the problem and, if possible, the fix.
func explainHandshakeError(addr string, err error) error {
	var header tls.RecordHeaderError
	var invalid x509.CertificateInvalidError
	var unknown x509.UnknownAuthorityError
	var name x509.HostnameError
	because := func(format string, args ...any) error {
		return &Error{fmt.Sprintf(format, args...), err}
	}
	const day = "2006-01-02 15:04 MST"
	switch {
	case errors.As(err, &header):
		return because("%s does not speak TLS: leave out --tls and --tls-ca, or give it a certificate", addr)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && !isLeaf(invalid.Cert, err):
		return because("the certificate of %s is signed by %q, whose own certificate is valid from %s to %s alone: the server needs a chain that is valid now", addr, authorityName(invalid.Cert.Subject), invalid.Cert.NotBefore.Format(day), invalid.Cert.NotAfter.Format(day))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && time.Now().Before(invalid.Cert.NotBefore):
		return because("the certificate of %s is not valid before %s; is this machine's clock right?", addr, invalid.Cert.NotBefore.Format(day))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return because("the certificate of %s expired on %s", addr, invalid.Cert.NotAfter.Format(day))
	case errors.As(err, &unknown):
		return because("the certificate of %s is signed by nobody trusted here: name its authority's file with --tls-ca%s", addr, missingChainHint(err))
	case errors.As(err, &name):
		return because("the certificate of %s is not for %s but for %s", addr, name.Host, formatHosts(name.Certificate))
	case errors.As(err, &invalid):
		return because("the certificate of %s is not valid: %s", addr, invalid.Error())
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%s did not finish the TLS handshake within %s; does it speak TLS?", addr, comms.DialTimeout)
	}
	return fmt.Errorf("TLS handshake with %s: %w", addr, err)
}

// isLeaf reports whether cert is the server's own certificate rather than an issuer's.
func isLeaf(cert *x509.Certificate, err error) bool {
	refused, ok := errors.AsType[*tls.CertificateVerificationError](err)
	return !ok || refused.UnverifiedCertificates[0].Equal(cert)
}

// missingChainHint returns a hint for an unknown-authority error that a missing intermediate certificate could have
// caused. Many issuers provide files both with and without the chain.
func missingChainHint(err error) string {
	refused, ok := errors.AsType[*tls.CertificateVerificationError](err)
	if !ok {
		return ""
	}
	last := refused.UnverifiedCertificates[len(refused.UnverifiedCertificates)-1]
	if bytes.Equal(last.RawIssuer, last.RawSubject) {
		return ""
	}
	return fmt.Sprintf("; if that is done, the server's file lacks the chain, and the certificate of %q belongs into it as well", authorityName(last.Issuer))
}

// authorityName returns the display name of a certificate authority.
func authorityName(authority pkix.Name) string {
	return cmp.Or(authority.CommonName, authority.String())
}

// hostsOf returns the DNS names and IP addresses that a certificate is valid for.
func hostsOf(c *x509.Certificate) []string {
	hosts := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// formatHosts formats the result of hostsOf for an error message.
func formatHosts(c *x509.Certificate) string {
	return cmp.Or(strings.Join(hostsOf(c), ", "), "nobody (it has no subjectAltName)")
}
