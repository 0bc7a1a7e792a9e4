package tlsconn

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/resources/textfile"
)

// ReadPair reads a certificate with its chain, and its key, both in PEM. The certificates may be in any order, and one
// file may contain both them and the key.
func ReadPair(certFile, keyFile string) (pair tls.Certificate, err error) {
	certs, certErr := readCertificates(certFile)
	key, keyErr := readPEM(keyFile)
	if err = cmp.Or(certErr, keyErr); err == nil {
		pair, err = makePair(certs, key)
	}
	if err != nil {
		return pair, fmt.Errorf("TLS certificate %s with key %s: %w", certFile, keyFile, err)
	}
	return pair, nil
}

// readPEM returns the text of a PEM file. It tolerates stray bytes, because comments may have any encoding.
func readPEM(path string) ([]byte, error) {
	text, err := textfile.Read(path)
	if err != nil && !errors.Is(err, textfile.ErrNotText) {
		return nil, err
	}
	if !bytes.Contains(text, []byte("-----BEGIN ")) {
		return nil, fmt.Errorf("%s is not in PEM format; convert DER or PKCS #12 with openssl", path)
	}
	return text, nil
}

// readCertificates returns the certificates of a PEM file, of which there is at least one.
func readCertificates(path string) (certs []*x509.Certificate, err error) {
	text, err := readPEM(path)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			certs = append(certs, cert)
		}
	}
	switch begun := bytes.Count(text, []byte("-----BEGIN CERTIFICATE-----")); {
	case len(certs) < begun: // pem.Decode skips a damaged block without an error.
		return nil, fmt.Errorf("%s has a damaged certificate; copy it again, with each BEGIN and END on its own line", path)
	case len(certs) == 0:
		return nil, fmt.Errorf("%s has no certificate; check that it is the right file", path)
	}
	return certs, nil
}

func makePair(certs []*x509.Certificate, key []byte) (tls.Certificate, error) {
	// Try valid certificates first: a renewed one with the same key may have been appended to the expired one.
	slices.SortStableFunc(certs, func(a, b *x509.Certificate) int { return cmp.Compare(validityRank(a), validityRank(b)) })
	var mismatch error
	for i, leaf := range certs {
		pair, err := tls.X509KeyPair(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: leaf.Raw}), key)
		if err == nil {
			pair.Certificate = orderChain(leaf, slices.Delete(certs, i, i+1))
			return pair, nil
		}
		mismatch = cmp.Or(mismatch, err)
	}
	return tls.Certificate{}, fmt.Errorf(
		"%w; px requires a key without a passphrase, and the certificate that was issued for it, not only its chain", mismatch)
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
