package machine

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"math/big"
	"slices"
	"sync"
	"time"

	"positivity-exchange/membership"
)

// ErrWrongSecret is returned by a TLS handshake with a peer that lacks the cluster secret.
var ErrWrongSecret = errors.New("the peer does not have this cluster's secret")

// Keys authenticates connections between machines. Both ends prove that they have an Ed25519 key derived from the
// cluster secret. Host names and clocks play no part, so nothing expires and addresses may change. Keys is safe for
// concurrent use.
type Keys struct {
	name string
	read func() (membership.Secret, error)

	mu     sync.Mutex
	secret membership.Secret
	cert   *tls.Certificate
	pins   []string
}

// NewKeys returns the keys of the machine with the given name. read returns the cluster secret. It is called for each
// handshake, so that a rotation needs no restart.
func NewKeys(name string, read func() (membership.Secret, error)) (*Keys, error) {
	secret, err := read()
	if err != nil {
		return nil, err
	}
	k := &Keys{name: name, read: read}
	return k, k.use(secret)
}

// use derives the certificate and the pins from a secret. The caller holds k.mu, unless k is new.
func (k *Keys) use(secret membership.Secret) error {
	cert, err := certificate(k.name, machineKey(secret.Present))
	if err != nil {
		return err
	}
	var pins []string
	for _, accepted := range acceptedSecrets(secret) {
		info, err := x509.MarshalPKIXPublicKey(machineKey(accepted).Public())
		if err != nil {
			return err
		}
		pins = append(pins, pinOf(info))
	}
	k.secret, k.cert, k.pins = secret, cert, pins
	return nil
}

// current rereads the secret. It keeps the previous one if the file is unreadable, or was replaced by an unrelated
// secret, which would cut this machine off. The nodes report both as faults.
func (k *Keys) current() (membership.Secret, *tls.Certificate, []string) {
	secret, err := k.read()
	k.mu.Lock()
	defer k.mu.Unlock()
	if err == nil && !secret.Equal(k.secret) && Overlap(secret, k.secret) {
		_ = k.use(secret) // It fails only for a name that NewKeys would have rejected.
	}
	return k.secret, k.cert, k.pins
}

// Secret returns the cluster secret in use.
func (k *Keys) Secret() membership.Secret {
	secret, _, _ := k.current()
	return secret
}

// Pins returns the hashes of the accepted public keys, in the format of NATS's pinned certificates.
func (k *Keys) Pins() []string {
	_, _, pins := k.current()
	return pins
}

// Verify returns ErrWrongSecret unless the peer has proved a key that is currently accepted.
func (k *Keys) Verify(state tls.ConnectionState) error {
	if len(state.PeerCertificates) == 0 || !slices.Contains(k.Pins(), pinOf(state.PeerCertificates[0].RawSubjectPublicKeyInfo)) {
		return ErrWrongSecret
	}
	return nil
}

// TLS returns a configuration for either end of a connection.
func (k *Keys) TLS() *tls.Config {
	return tlsConfig(func() *tls.Certificate {
		_, cert, _ := k.current()
		return cert
	}, k.Verify)
}

// PeerName returns the machine name in the peer's certificate.
func PeerName(state tls.ConnectionState) string {
	if len(state.PeerCertificates) == 0 {
		return ""
	}
	return state.PeerCertificates[0].Subject.CommonName
}

// Overlap reports whether a and b accept a common secret, as consecutive steps of a rotation do.
func Overlap(a, b membership.Secret) bool {
	return slices.ContainsFunc(acceptedSecrets(a), func(secret []byte) bool {
		return slices.ContainsFunc(acceptedSecrets(b), func(other []byte) bool { return bytes.Equal(secret, other) })
	})
}

func acceptedSecrets(s membership.Secret) [][]byte { return append([][]byte{s.Present}, s.Others()...) }

func tlsConfig(cert func() *tls.Certificate, verify func(tls.ConnectionState) error) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		SessionTicketsDisabled: true,
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // VerifyConnection checks the key itself, instead of a chain and a host name.
		VerifyConnection:       verify,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return cert(), nil },
		GetClientCertificate:   func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert(), nil },
	}
}

// derive returns 32 bytes that depend on a secret and a purpose, and reveal nothing about the secret.
func derive(secret []byte, purpose string) []byte {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(purpose))
	return mac.Sum(nil)
}

func machineKey(secret []byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(derive(secret, "px machine key 1"))
}

func pinOf(publicKeyInfo []byte) string {
	sum := sha256.Sum256(publicKeyInfo)
	return hex.EncodeToString(sum[:])
}

// certificate returns a self-signed certificate. It only carries the key and the name.
func certificate(name string, key ed25519.PrivateKey) (*tls.Certificate, error) {
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}
