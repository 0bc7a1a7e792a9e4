package comms

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
	"sync/atomic"
)

// Keys signs and verifies tickets and gateway logins. Its keys are derived from the cluster secret with HKDF-SHA256
// (RFC 5869), so signatures reveal nothing about the secret. Copies of a Keys share their state: Replace affects all
// of them.
type Keys struct{ current *atomic.Pointer[keySet] }

// keySet is an immutable snapshot of the derived keys.
type keySet struct {
	accepted []string // the first key is used for signing
	former   []string // keys that are no longer accepted
	version  uint64   // incremented each time the secrets are replaced
}

// NewKeys derives the keys from the cluster secret.
func NewKeys(secret []byte) Keys {
	k := Keys{&atomic.Pointer[keySet]{}}
	k.current.Store(&keySet{})
	k.Replace(secret)
	return k
}

// Replace switches to signing with secret. Signatures made with others are also accepted, which allows secret
// rotation. Calls must not be concurrent.
func (k Keys) Replace(secret []byte, others ...[]byte) {
	before := k.current.Load()
	next := &keySet{version: before.version + 1}
	for _, secret := range append([][]byte{secret}, others...) {
		key, err := hkdf.Key(sha256.New, secret, nil, "positivity-exchange ticket v1", sha256.Size)
		if err != nil {
			panic(err) // fails only if the requested key is too long for the hash
		}
		next.accepted = append(next.accepted, string(key))
	}
	for _, key := range slices.Concat(before.accepted, before.former) {
		if !slices.Contains(next.accepted, key) {
			next.former = append(next.former, key)
		}
	}
	k.current.Store(next)
}

// Lengths of the name that Cluster returns, and of each fingerprint that Secrets returns.
const (
	clusterNameLength = 16
	fingerprintLength = 8
)

// Version returns a number that grows with each Replace.
func (k Keys) Version() uint64 { return k.current.Load().version }

// Cluster returns a cluster name derived from the secret: 16 characters from letters, digits, '-' and '_'. It reveals
// nothing about the secret. After a rotation the cluster keeps its previous name; see accounts.Directory.Cluster.
func (k Keys) Cluster() string { return k.mac("cluster")[:clusterNameLength] }

// Secrets returns the space-separated fingerprints of the accepted secrets, with the signing secret first.
// Fingerprints reveal nothing about the secrets.
func (k Keys) Secrets() string {
	var fingerprints []string
	for _, key := range k.current.Load().accepted {
		fingerprints = append(fingerprints, macWith(key, "secret")[:fingerprintLength])
	}
	return strings.Join(fingerprints, " ")
}

// Signer identifies the secret that signed a ticket or a gateway login. The zero Signer means that no secret was
// involved.
type Signer struct{ key string }

// SignerOf returns the secret that signed the ticket or gateway login in h, which must already have been verified.
// The session is the ID from the router's greeting, which a gateway's signature covers.
func (k Keys) SignerOf(h Hello, session string) Signer {
	text, mac := h.gatewaySignedText(session), h.Sig
	if h.Ticket != "" {
		text, mac, _ = cutAtLastDot(h.Ticket)
	}
	if signer := findSigner(k.current.Load().accepted, text, mac); signer != (Signer{}) {
		return signer
	}
	return Signer{"of no secret"} // The secret was dropped after h was verified.
}

// CheckSigner returns a *Error with CodeExpired if the secret is no longer accepted.
func (k Keys) CheckSigner(s Signer) error {
	if s == (Signer{}) || slices.Contains(k.current.Load().accepted, s.key) {
		return nil
	}
	return errStaleSecret
}

var errStaleSecret = errorf(CodeExpired, "the cluster secret was rotated; request a new ticket from a router")

// verifyMAC reports whether mac is a signature of text by any accepted secret.
func (k Keys) verifyMAC(text, mac string) bool {
	return findSigner(k.current.Load().accepted, text, mac) != Signer{}
}

func findSigner(keys []string, text, mac string) Signer {
	for _, key := range keys {
		if hmac.Equal([]byte(mac), []byte(macWith(key, text))) {
			return Signer{key}
		}
	}
	return Signer{}
}

// mac signs text with the current secret.
func (k Keys) mac(text string) string { return macWith(k.current.Load().accepted[0], text) }

func macWith(key, text string) string {
	h := hmac.New(sha256.New, []byte(key))
	h.Write([]byte(text))
	return base64.RawURLEncoding.EncodeToString(h.Sum(nil))
}
