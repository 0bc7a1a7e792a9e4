package web

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncbor"
	cose "github.com/go-webauthn/webauthn/protocol/webauthncose"

	"positivity-exchange/comms"
)

// A passkey (WebAuthn) is no login of its own: it lets a gateway add a browser's cookie to an account. The challenge is
// derived from that cookie and the time, so any gateway can verify it.
//
// An account stores only a passkey's ID and public key. That is why px uses package protocol directly: package webauthn
// compares the backup flags with stored ones, and would reject every synced passkey.

const (
	challengeLifetime = 5 * time.Minute
	// challengeSkew is how far the clock of the gateway that issued a challenge may be ahead.
	challengeSkew     = time.Minute
	maxAssertionBytes = 16 << 10
)

// allowsPasskeys reports whether passkeys work for a page at origin. They are bound to a host name, and other ports of
// that host may belong to other services.
func (h *Handler) allowsPasskeys(origin string) bool {
	u, err := url.Parse(origin)
	if err != nil {
		return false
	}
	_, notIP := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || origin == h.opts.URL && u.Scheme == "https" && notIP != nil
}

// passkeyIDs returns the IDs of the passkeys among devices, separated by spaces.
func passkeyIDs(devices []comms.Device) string {
	var ids []string
	for _, d := range devices {
		if d.Passkey != "" {
			ids = append(ids, d.Passkey)
		}
	}
	return strings.Join(ids, " ")
}

// publicKeyOf returns the public key of the account's passkey with an ID, or "" if there is none.
func publicKeyOf(account comms.KeyList, id string) string {
	for _, passkey := range account.Passkeys {
		if known, publicKey, _ := strings.Cut(passkey, " "); known == id {
			return publicKey
		}
	}
	return ""
}

// challengeFor returns the challenge that a browser with the cookie secret gets at a time.
func challengeFor(secret string, issued time.Time) []byte {
	stamp := binary.BigEndian.AppendUint64(nil, uint64(issued.UnixMilli()))
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte("positivity-exchange passkey challenge v1\n"))
	mac.Write(stamp)
	return mac.Sum(stamp)
}

// servePasskeyChallenge gives the browser a new cookie, and responds with a challenge for it.
func (h *Handler) servePasskeyChallenge(w http.ResponseWriter, r *http.Request) {
	if !h.allowsPasskeys(r.Header.Get("Origin")) {
		http.Error(w, "Passkeys do not work at this address. Use the server's public address.", http.StatusForbidden)
		return
	}
	if secret := h.cookieOf(r); secret != "" { // It may be an account's only key.
		users, err := h.opts.Accounts.UsersOfKey(r.Context(), keyOf(secret))
		if err != nil {
			http.Error(w, unreachable, http.StatusServiceUnavailable)
			return
		}
		if len(users) > 0 {
			http.Error(w, "This browser belongs to the account "+users[0]+". Continue with that name.", http.StatusConflict)
			return
		}
	}
	secret := rand.Text()
	h.replaceCookie(w, r, secret, cookieLifetime)
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	io.WriteString(w, base64.RawURLEncoding.EncodeToString(challengeFor(secret, time.Now()))) //nolint:errcheck // the browser has left
}

var (
	errUnknownPasskey = errors.New("this passkey does not belong to an account here. It may have been revoked")
	errStaleChallenge = errors.New("the sign-in has expired, or cookies are blocked. Try again")
	errUnverifiedUser = errors.New("the passkey must be unlocked with a PIN, a fingerprint or your face")
)

// servePasskey adds the browser to the account of the passkey that has signed its challenge.
func (h *Handler) servePasskey(w http.ResponseWriter, r *http.Request) {
	a, err := protocol.ParseCredentialRequestResponseBody(http.MaxBytesReader(w, r.Body, maxAssertionBytes))
	if err != nil {
		http.Error(w, "The passkey's response is invalid. Reload the page and try again.", http.StatusBadRequest)
		return
	}
	user, origin, secret := string(a.Response.UserHandle), r.Header.Get("Origin"), h.cookieOf(r)
	if comms.CheckUserName(user) != nil || !h.allowsPasskeys(origin) {
		http.Error(w, errUnknownPasskey.Error()+".", http.StatusBadRequest)
		return
	}
	issued, err := checkChallenge(a.Response, secret, time.Now())
	if err != nil {
		http.Error(w, err.Error()+".", http.StatusForbidden)
		return
	}
	account, err := h.opts.Accounts.Account(r.Context(), user)
	if err == nil && verifyAssertion(a, origin, publicKeyOf(account, a.ID)) != nil {
		http.Error(w, errUnknownPasskey.Error()+".", http.StatusForbidden)
		return
	}
	if err == nil {
		err = h.opts.Accounts.UsePasskey(r.Context(), user, a.ID, issued, keyOf(secret), deviceName(r.UserAgent()))
	}
	switch refused, is := errors.AsType[*comms.Error](err); {
	case is && !comms.Retryable(refused.Code):
		http.Error(w, errorText(refused), http.StatusForbidden)
	case err != nil:
		h.opts.Logger.Debug("cannot sign in with a passkey", "err", err)
		http.Error(w, unreachable, http.StatusServiceUnavailable)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// checkChallenge returns when an assertion's challenge was issued. It fails unless a verified user has answered a
// current challenge for the cookie secret.
func checkChallenge(a protocol.ParsedAssertionResponse, secret string, now time.Time) (issued time.Time, err error) {
	if !a.AuthenticatorData.Flags.UserVerified() {
		return issued, errUnverifiedUser
	}
	challenge, err := base64.RawURLEncoding.DecodeString(a.CollectedClientData.Challenge)
	if err != nil || len(challenge) < 8 || secret == "" {
		return issued, errStaleChallenge
	}
	issued = time.UnixMilli(int64(binary.BigEndian.Uint64(challenge)))
	age := now.Sub(issued)
	if age > challengeLifetime || age < -challengeSkew || !hmac.Equal(challenge, challengeFor(secret, issued)) {
		return issued, errStaleChallenge
	}
	return issued, nil
}

// verifyAssertion checks that an assertion was signed on a page at origin, with a key that publicKeyOf has returned.
// It accepts any challenge, so the caller must also call checkChallenge.
func verifyAssertion(a *protocol.ParsedCredentialAssertionData, origin, publicKey string) error {
	page, pageErr := url.Parse(origin)
	key, keyErr := coseKey(publicKey)
	if err := errors.Join(pageErr, keyErr); err != nil {
		return err
	}
	const allowFrames, requireVerification, requirePresence = false, true, true
	return a.Verify(a.Response.CollectedClientData.Challenge, page.Hostname(), "", []string{origin}, nil, nil,
		protocol.TopOriginExplicitVerificationMode, allowFrames, requireVerification, requirePresence,
		key, protocol.SignaturePolicy{})
}

// coseKey converts a stored public key to a COSE key (RFC 9053), in which label 1 is the key type, 3 is the algorithm,
// and the negative ones are the key's parameters. static/passkeys.js requests only these algorithms.
func coseKey(publicKey string) ([]byte, error) {
	der, decodeErr := base64.RawURLEncoding.DecodeString(publicKey)
	key, parseErr := x509.ParsePKIXPublicKey(der)
	if err := errors.Join(decodeErr, parseErr); err != nil {
		return nil, err
	}
	switch key := key.(type) {
	case *ecdsa.PublicKey:
		point, err := key.Bytes() // 0x04, followed by both coordinates
		if err != nil {
			return nil, err
		}
		x, y := point[1:1+len(point)/2], point[1+len(point)/2:]
		return webauthncbor.Marshal(map[int]any{1: cose.EllipticKey, 3: cose.AlgES256, -1: cose.P256, -2: x, -3: y})
	case ed25519.PublicKey:
		return webauthncbor.Marshal(map[int]any{1: cose.OctetKey, 3: cose.AlgEdDSA, -1: cose.Ed25519, -2: []byte(key)})
	case *rsa.PublicKey:
		exponent := big.NewInt(int64(key.E)).Bytes()
		return webauthncbor.Marshal(map[int]any{1: cose.RSAKey, 3: cose.AlgRS256, -1: key.N.Bytes(), -2: exponent})
	}
	return nil, cose.ErrUnsupportedKey
}

// attestedPasskey returns the value of comms.AddPasskey for a new passkey. response is the browser's
// AuthenticatorAttestationResponse in JSON. px requests no attestation statement, and so verifies none.
func attestedPasskey(response string) (string, error) {
	var raw protocol.AuthenticatorAttestationResponse
	if err := json.Unmarshal([]byte(response), &raw); err != nil {
		return "", err
	}
	parsed, err := raw.Parse()
	if err != nil {
		return "", err
	}
	credential := parsed.AttestationObject.AuthData.AttData
	key, _ := pem.Decode([]byte(cose.DisplayPublicKey(credential.CredentialPublicKey)))
	if key == nil {
		return "", cose.ErrUnsupportedKey
	}
	encode := base64.RawURLEncoding.EncodeToString
	return encode(credential.CredentialID) + " " + encode(key.Bytes), nil
}
