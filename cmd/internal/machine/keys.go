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

// WrongSecretError is ErrWrongSecret with the machine name that the peer claims.
type WrongSecretError struct{ Peer string }

func (*WrongSecretError) Error() string { return ErrWrongSecret.Error() }
func (*WrongSecretError) Unwrap() error { return ErrWrongSecret }

// Keys authenticates connections between machines. Each process generates a key, and signs its certificate with the
// cluster key, an Ed25519 key derived from the cluster secret. Host names and clocks play no part, so nothing expires
// and addresses may change. Keys is safe for concurrent use.
type Keys struct {
	name string
	read func() (membership.Secret, error)
	key  ed25519.PrivateKey
	pin  string

	followsBlindly bool // see NewFollowingKeys

	mu          sync.Mutex
	credentials credentials
}

// credentials is what Keys derives from one state of the secret.
type credentials struct {
	secret  membership.Secret
	cert    *tls.Certificate
	signers []ed25519.PublicKey // the cluster keys of all accepted secrets
	// verified has the newest certificate of each peer name that one of signers has signed. Every request between
	// machines is verified, and the signature would be its most expensive part.
	verified *sync.Map
}

// NewKeys returns the keys for a process on the machine with the given name. read returns the cluster secret. It is
// called for each handshake, so that a rotation needs no restart.
func NewKeys(name string, read func() (membership.Secret, error)) (*Keys, error) {
	secret, err := read()
	if err != nil {
		return nil, err
	}
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	info, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(info)
	k := &Keys{name: name, read: read, key: key, pin: hex.EncodeToString(sum[:])}
	k.credentials, err = k.derive(secret)
	return k, err
}

// NewFollowingKeys is like NewKeys, but the keys adopt any secret that read returns. Use it unless the keys are polled:
// otherwise a whole rotation between two handshakes would look like a replaced file.
func NewFollowingKeys(name string, read func() (membership.Secret, error)) (*Keys, error) {
	k, err := NewKeys(name, read)
	if err == nil {
		k.followsBlindly = true
	}
	return k, err
}

func (k *Keys) derive(secret membership.Secret) (c credentials, err error) {
	c.secret, c.verified = secret, &sync.Map{}
	for _, accepted := range acceptedSecrets(secret) {
		c.signers = append(c.signers, publicKey(clusterKey(accepted)))
	}
	c.cert, err = certificate(k.name, k.key, clusterKey(secret.Present))
	return c, err
}

// current rereads the secret. It keeps the previous one if the file is unreadable, or was replaced by an unrelated
// secret, which would cut this machine off. The nodes report both as faults.
func (k *Keys) current() credentials {
	secret, err := k.read()
	k.mu.Lock()
	defer k.mu.Unlock()
	isNew := err == nil && !secret.Equal(k.credentials.secret)
	if isNew && (k.followsBlindly || Overlap(secret, k.credentials.secret)) {
		if next, err := k.derive(secret); err == nil {
			k.credentials = next
		}
	}
	return k.credentials
}

// Secret returns the cluster secret in use.
func (k *Keys) Secret() membership.Secret { return k.current().secret }

// Pin returns the hash of this process's public key, in the format of NATS's pinned certificates. It does not change
// in a rotation.
func (k *Keys) Pin() string { return k.pin }

// Verify returns ErrWrongSecret unless the peer's certificate was signed with a secret that is currently accepted.
func (k *Keys) Verify(state tls.ConnectionState) error {
	c, name := k.current(), PeerName(state)
	if known, ok := c.verified.Load(name); ok && len(state.PeerCertificates) > 0 {
		if state.PeerCertificates[0].Equal(known.(*x509.Certificate)) {
			return nil
		}
	}
	if !slices.ContainsFunc(c.signers, func(signer ed25519.PublicKey) bool { return isSignedBy(state, signer) }) {
		return &WrongSecretError{Peer: name}
	}
	c.verified.Store(name, state.PeerCertificates[0])
	return nil
}

// isSignedBy reports whether signer has signed the peer's certificate. The handshake proves that the peer has the
// certificate's private key.
func isSignedBy(state tls.ConnectionState, signer ed25519.PublicKey) bool {
	return len(state.PeerCertificates) > 0 && ed25519.Verify(signer, state.PeerCertificates[0].RawTBSCertificate, state.PeerCertificates[0].Signature)
}

// TLS returns a configuration for either end of a connection.
func (k *Keys) TLS() *tls.Config {
	return tlsConfig(func() *tls.Certificate { return k.current().cert }, k.Verify)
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
	return slices.ContainsFunc(acceptedSecrets(a), func(secret []byte) bool { return accepts(b, secret) })
}

// Drops reports whether after rejects a secret that before accepts.
func Drops(before, after membership.Secret) bool {
	return slices.ContainsFunc(acceptedSecrets(before), func(secret []byte) bool { return !accepts(after, secret) })
}

func accepts(s membership.Secret, secret []byte) bool {
	return slices.ContainsFunc(acceptedSecrets(s), func(other []byte) bool { return bytes.Equal(secret, other) })
}

func acceptedSecrets(s membership.Secret) [][]byte { return append([][]byte{s.Present}, s.Others()...) }

func tlsConfig(cert func() *tls.Certificate, verify func(tls.ConnectionState) error) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		SessionTicketsDisabled: true,
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // VerifyConnection checks the signature itself, without a host name or dates.
		VerifyConnection:       verify,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return cert(), nil },
		GetClientCertificate:   func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert(), nil },
	}
}

// deriveBytes returns 32 bytes that depend on a secret and a purpose, and reveal nothing about the secret.
func deriveBytes(secret []byte, purpose string) []byte {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(purpose))
	return mac.Sum(nil)
}

func clusterKey(secret []byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(deriveBytes(secret, "px machine key 1"))
}

func publicKey(key ed25519.PrivateKey) ed25519.PublicKey { return key.Public().(ed25519.PublicKey) }

// certificate returns a certificate that carries only a name and a key.
func certificate(name string, key, signer ed25519.PrivateKey) (*tls.Certificate, error) {
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), signer)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}
