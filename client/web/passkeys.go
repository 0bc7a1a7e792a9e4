package web

import (
	"bytes"
	"crypto"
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
	"errors"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// A passkey (WebAuthn) is no login of its own: it lets a gateway add a browser's cookie to an account. The challenge is
// derived from that cookie and the time, so any gateway can verify it. px requests no attestation, and browsers export
// a new passkey's public key in a standard format, so only assertions have to be parsed.

const (
	challengeLifetime = 5 * time.Minute
	// challengeSkew is how far the clock of the gateway that issued a challenge may be ahead.
	challengeSkew     = time.Minute
	maxAssertionBytes = 16 << 10

	// Flags of the authenticator data, which follow the hash of the host name.
	userPresent  = 1 << 0
	userVerified = 1 << 2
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

// assertion is a browser's response to a challenge. JSON has the byte strings in standard base64.
type assertion struct {
	ID                                       string // of the passkey, in base64url
	User                                     string // the user handle
	ClientData, AuthenticatorData, Signature []byte
}

var (
	errUnknownPasskey = errors.New("this passkey does not belong to an account here. It may have been revoked")
	errStaleChallenge = errors.New("the sign-in has expired, or cookies are blocked. Try again")
	errUnverifiedUser = errors.New("the passkey must be unlocked with a PIN, a fingerprint or your face")
)

// servePasskey adds the browser to the account of the passkey that has signed its challenge.
func (h *Handler) servePasskey(w http.ResponseWriter, r *http.Request) {
	var a assertion
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxAssertionBytes)).Decode(&a)
	origin, secret := r.Header.Get("Origin"), h.cookieOf(r)
	if err != nil || comms.CheckUserName(a.User) != nil || !h.allowsPasskeys(origin) {
		http.Error(w, errUnknownPasskey.Error()+".", http.StatusBadRequest)
		return
	}
	issued, err := a.checkContext(origin, secret, time.Now())
	if err != nil {
		http.Error(w, err.Error()+".", http.StatusForbidden)
		return
	}
	account, err := h.opts.Accounts.Account(r.Context(), a.User)
	if err == nil && !a.isSignedBy(publicKeyOf(account, a.ID)) {
		http.Error(w, errUnknownPasskey.Error()+".", http.StatusForbidden)
		return
	}
	if err == nil {
		browser := Browser{Key: keyOf(secret), Device: deviceName(r.UserAgent())}
		err = h.opts.Accounts.UsePasskey(r.Context(), a.User, a.ID, issued, browser.Key, browser.Device)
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

// checkContext returns when the assertion's challenge was issued. It fails unless a verified user has answered a
// current challenge for the cookie secret, on a page at origin.
func (a assertion) checkContext(origin, secret string, now time.Time) (issued time.Time, err error) {
	var client struct {
		Type, Challenge, Origin string
		CrossOrigin             bool
	}
	page, err := url.Parse(origin)
	if err != nil || json.Unmarshal(a.ClientData, &client) != nil {
		return issued, errUnknownPasskey
	}
	host := sha256.Sum256([]byte(page.Hostname()))
	flags, isForHost := bytes.CutPrefix(a.AuthenticatorData, host[:])
	if client.Type != "webauthn.get" || client.Origin != origin || client.CrossOrigin || !isForHost || len(flags) == 0 {
		return issued, errUnknownPasskey
	}
	if flags[0]&userPresent == 0 || flags[0]&userVerified == 0 {
		return issued, errUnverifiedUser
	}
	challenge, err := base64.RawURLEncoding.DecodeString(client.Challenge)
	if err != nil || len(challenge) < 8 || secret == "" {
		return issued, errStaleChallenge
	}
	issued = time.UnixMilli(int64(binary.BigEndian.Uint64(challenge)))
	if age := now.Sub(issued); age > challengeLifetime || age < -challengeSkew || !hmac.Equal(challenge, challengeFor(secret, issued)) {
		return issued, errStaleChallenge
	}
	return issued, nil
}

// isSignedBy reports whether the assertion has the signature of a key that publicKeyOf has returned.
// static/passkeys.js requests only these algorithms.
func (a assertion) isSignedBy(publicKey string) bool {
	der, err := base64.RawURLEncoding.DecodeString(publicKey)
	if err != nil {
		return false
	}
	key, err := x509.ParsePKIXPublicKey(der)
	if err != nil {
		return false
	}
	clientHash := sha256.Sum256(a.ClientData)
	signed := slices.Concat(a.AuthenticatorData, clientHash[:])
	digest := sha256.Sum256(signed)
	switch key := key.(type) {
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(key, digest[:], a.Signature)
	case ed25519.PublicKey:
		return ed25519.Verify(key, signed, a.Signature)
	case *rsa.PublicKey:
		return rsa.VerifyPKCS1v15(key, crypto.SHA256, digest[:], a.Signature) == nil
	}
	return false
}
