package machine

import (
	"crypto/ed25519"
	"crypto/tls"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// tokenPrefix distinguishes a token from a gossip address, since --join accepts both.
	tokenPrefix = "pxjoin_"
	// tokenNamePrefix begins the name in a token's certificate. The expiry time follows.
	tokenNamePrefix = "token "
	// maxTokenAddrs limits the addresses in a token, to keep it short.
	maxTokenAddrs = 3
)

var (
	// ErrDamagedToken is returned for a token that was truncated or mistyped.
	ErrDamagedToken = errors.New("the join token is truncated or mistyped: copy the whole line that px machine token prints")
	// ErrExpiredToken is returned for a token that is too old.
	ErrExpiredToken = errors.New("the join token expired")
	// ErrWrongToken is returned if the machine at a token's address has not issued the token.
	ErrWrongToken = errors.New("the join token belongs to another cluster, or the cluster secret was rotated since it was created: create a new one with px machine token")
)

// Token allows machines to join a cluster until it expires. It does not contain the cluster secret: a new machine
// fetches that over a TLS connection on which the token authenticates both ends. No machine has to store the token,
// because its key is derived from the secret and the expiry time.
type Token struct {
	Expires time.Time
	Addrs   []Addr // machines to ask, in this order

	signer [ed25519.PublicKeySize]byte // the cluster key, which has signed the machines' certificates
	seed   [16]byte                    // source of the key with which the new machine authenticates
}

// NewToken returns a token for the cluster with the given secret.
func NewToken(secret []byte, expires time.Time, addrs []Addr) Token {
	return Token{
		Expires: time.Unix(expires.Unix(), 0), Addrs: addrs[:min(len(addrs), maxTokenAddrs)],
		signer: [ed25519.PublicKeySize]byte(publicKey(clusterKey(secret))), seed: [16]byte(deriveBytes(secret, "px join token 1 "+strconv.FormatInt(expires.Unix(), 10))),
	}
}

// IsToken reports whether text is meant as a token, even a damaged one. A token that has lost its beginning is still too
// long for a part of a host name.
func IsToken(text string) bool {
	const maxLabel = 63
	return strings.HasPrefix(strings.TrimSpace(text), tokenPrefix) || len(text) > maxLabel && !strings.ContainsAny(text, ".:")
}

// IsFor reports whether the token was issued by the cluster with the given roster and secret. The secret may have been
// rotated since, or the addresses changed, but hardly both.
func (t Token) IsFor(roster Roster, secret []byte) bool {
	if len(roster.Members) == 1 && len(t.Addrs) > 1 { // The machine has founded a new cluster at an address of the old one.
		return false
	}
	return t.IsFrom(secret) || slices.ContainsFunc(roster.Members, func(m Member) bool { return slices.Contains(t.Addrs, m.Addr) })
}

// IsFrom reports whether the token was issued with the secret.
func (t Token) IsFrom(secret []byte) bool { return t.signer == NewToken(secret, t.Expires, nil).signer }

// Encode returns the token as one word.
func (t Token) Encode() string {
	b := binary.BigEndian.AppendUint64(nil, uint64(t.Expires.Unix()))
	b = append(append(b, t.signer[:]...), t.seed[:]...)
	for _, addr := range t.Addrs {
		b = append(append(b, addr...), ' ')
	}
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// ParseToken parses the result of Encode. Its error never quotes the token.
func ParseToken(text string) (Token, error) {
	const fixed, checksum = 8 + 32 + 16, 4
	encoded, ok := strings.CutPrefix(strings.TrimSpace(text), tokenPrefix)
	b, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	end := len(b) - checksum
	if !ok || err != nil || end < fixed || binary.BigEndian.Uint32(b[end:]) != crc32.ChecksumIEEE(b[:end]) {
		return Token{}, ErrDamagedToken
	}
	t := Token{Expires: time.Unix(int64(binary.BigEndian.Uint64(b)), 0), signer: [32]byte(b[8:]), seed: [16]byte(b[40:])}
	for _, word := range strings.Fields(string(b[fixed:end])) {
		addr, err := ParseAddr(word)
		if err != nil {
			return Token{}, ErrDamagedToken
		}
		t.Addrs = append(t.Addrs, addr)
	}
	if len(t.Addrs) == 0 {
		return Token{}, ErrDamagedToken
	}
	return t, nil
}

// CheckExpiry returns an error if the token has expired at the given time.
func (t Token) CheckExpiry(now time.Time) error {
	if now.Before(t.Expires) {
		return nil
	}
	return fmt.Errorf("%w at %s UTC: create a new one with px machine token", ErrExpiredToken, t.Expires.UTC().Format(time.DateTime))
}

func (t Token) key() ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(deriveBytes(t.seed[:], "px join key 1"))
}

// verifyMachine checks that the peer is a machine of the cluster that has issued the token.
func (t Token) verifyMachine(state tls.ConnectionState) error {
	if !isSignedBy(state, t.signer[:]) {
		return ErrWrongToken
	}
	return nil
}

// PeerToken returns the token with which the peer has authenticated, without its addresses, if it was derived from the
// given secret. The token may have expired.
func PeerToken(state tls.ConnectionState, secret []byte) (Token, error) {
	text, isToken := strings.CutPrefix(PeerName(state), tokenNamePrefix)
	expires, err := strconv.ParseInt(text, 10, 64)
	if !isToken || err != nil {
		return Token{}, ErrWrongToken
	}
	t := NewToken(secret, time.Unix(expires, 0), nil)
	if !isSignedBy(state, publicKey(t.key())) {
		return Token{}, ErrWrongToken
	}
	return t, nil
}
