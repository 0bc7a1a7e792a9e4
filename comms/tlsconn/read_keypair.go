package tlsconn

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"time"
)

// ReadPair reads a certificate with its chain, and its key, both in PEM. The certificates may be in any order, and one
// file may contain both them and the key.
func ReadPair(certFile, keyFile string) (pair tls.Certificate, err error) {
	certs, certErr := readPEM(certFile)
	key, keyErr := readPEM(keyFile)
	if err = cmp.Or(certErr, keyErr); err == nil {
		pair, err = makePair(certs, key)
	}
	if err != nil {
		return pair, fmt.Errorf("TLS certificate %s with key %s: %w", certFile, keyFile, err)
	}
	return pair, nil
}

func makePair(certFile, keyFile pemFile) (tls.Certificate, error) {
	certs, err := certFile.certificates()
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("the certificate file cannot be used: %w", err)
	}
	key, err := keyFile.key()
	if err != nil {
		return tls.Certificate{}, err
	}
	// Try valid certificates first: a renewed one with the same key may have been appended to the expired one.
	slices.SortStableFunc(certs, func(a, b *x509.Certificate) int { return cmp.Compare(validityRank(a), validityRank(b)) })
	var mismatch error
	for i, leaf := range certs {
		pair, err := tls.X509KeyPair(pem.EncodeToMemory(&pem.Block{Type: certificateType, Bytes: leaf.Raw}), key)
		if err == nil {
			pair.Certificate = orderChain(leaf, slices.Delete(certs, i, i+1))
			return pair, nil
		}
		mismatch = cmp.Or(mismatch, err)
	}
	return tls.Certificate{}, fmt.Errorf("%w; the file must contain the certificate that was issued for this key, not only its chain", mismatch)
}

// validityRank returns 0 for a certificate that is valid now, and 1 for any other.
func validityRank(cert *x509.Certificate) int {
	if now := time.Now(); now.Before(cert.NotBefore) || now.After(cert.NotAfter) {
		return 1
	}
	return 0
}

// orderChain returns leaf and others in DER, each followed by its issuer, as TLS 1.2 requires. Certificates that are not
// on that path come last, since a client may need a cross-signed one.
func orderChain(leaf *x509.Certificate, others []*x509.Certificate) (chain [][]byte) {
	for last := leaf; ; {
		chain = append(chain, last.Raw)
		if len(others) == 0 {
			return chain
		}
		next := max(0, slices.IndexFunc(others, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, last.RawIssuer) }))
		last = others[next]
		others = slices.Delete(others, next, next+1)
	}
}
