package web

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncbor"
)

const passkeyOrigin = "https://chat.example.org"

// ceremony is what a browser and its authenticator put into an assertion.
type ceremony struct {
	kind, origin, host, cookie string
	framed                     bool
	flags                      protocol.AuthenticatorFlags
	age                        time.Duration
}

func validCeremony() ceremony {
	return ceremony{
		kind: "webauthn.get", origin: passkeyOrigin, host: "chat.example.org", cookie: "mine",
		flags: protocol.FlagUserPresent | protocol.FlagUserVerified,
	}
}

// data returns the client data and the authenticator data.
func (c ceremony) data(now time.Time) (client, authenticator []byte) {
	host := sha256.Sum256([]byte(c.host))
	challenge := base64.RawURLEncoding.EncodeToString(challengeFor(c.cookie, now.Add(-c.age)))
	const format = `{"type":%q,"challenge":%q,"origin":%q,"crossOrigin":%t}`
	return fmt.Appendf(nil, format, c.kind, challenge, c.origin, c.framed), append(host[:], byte(c.flags), 0, 0, 0, 0)
}

func parseAssertion(client, authenticator, signature []byte) (*protocol.ParsedCredentialAssertionData, error) {
	var raw protocol.CredentialAssertionResponse
	raw.ID, raw.RawID, raw.Type = "aWQ", []byte("id"), "public-key"
	raw.AssertionResponse.ClientDataJSON = client
	raw.AssertionResponse.AuthenticatorData = authenticator
	raw.AssertionResponse.Signature = signature
	return raw.Parse()
}

// testPasskey is an authenticator's private key, and the public key as an account stores it.
type testPasskey struct {
	key    crypto.Signer
	hash   crypto.Hash
	stored string
}

// testPasskeys returns a passkey for each algorithm that the page requests.
func testPasskeys(t *testing.T) []testPasskey {
	p256, p256Err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	_, edwards, edwardsErr := ed25519.GenerateKey(rand.Reader)
	rs256, rsaErr := rsa.GenerateKey(rand.Reader, 1024)
	if err := errors.Join(p256Err, edwardsErr, rsaErr); err != nil {
		t.Fatal(err)
	}
	all := []testPasskey{{key: p256, hash: crypto.SHA256}, {key: edwards}, {key: rs256, hash: crypto.SHA256}}
	for i, p := range all {
		der, err := x509.MarshalPKIXPublicKey(p.key.Public())
		if err != nil {
			t.Fatal(err)
		}
		all[i].stored = base64.RawURLEncoding.EncodeToString(der)
	}
	return all
}

func (p testPasskey) sign(t *testing.T, c ceremony, now time.Time) *protocol.ParsedCredentialAssertionData {
	client, authenticator := c.data(now)
	clientHash := sha256.Sum256(client)
	signature, signErr := crypto.SignMessage(p.key, rand.Reader, slices.Concat(authenticator, clientHash[:]), p.hash)
	a, err := parseAssertion(client, authenticator, signature)
	if err := errors.Join(signErr, err); err != nil {
		t.Fatal(err)
	}
	return a
}

func TestAssertionMustAnswerThisBrowsersChallenge(t *testing.T) {
	passkey := testPasskeys(t)[0]
	for name, test := range map[string]struct {
		change func(*ceremony)
		want   error
	}{
		"valid":            {func(*ceremony) {}, nil},
		"backup-eligible":  {func(c *ceremony) { c.flags |= protocol.FlagBackupEligible }, nil},
		"synced":           {func(c *ceremony) { c.flags |= protocol.FlagBackupEligible | protocol.FlagBackupState }, nil},
		"four minutes old": {func(c *ceremony) { c.age = 4 * time.Minute }, nil},
		"six minutes old":  {func(c *ceremony) { c.age = 6 * time.Minute }, errStaleChallenge},
		"from the future":  {func(c *ceremony) { c.age = -time.Hour }, errStaleChallenge},
		"another cookie":   {func(c *ceremony) { c.cookie = "theirs" }, errStaleChallenge},
		"another port":     {func(c *ceremony) { c.origin += ":8443" }, errUnknownPasskey},
		"another host":     {func(c *ceremony) { c.host = "example.org" }, errUnknownPasskey},
		"in a frame":       {func(c *ceremony) { c.framed = true }, errUnknownPasskey},
		"a registration":   {func(c *ceremony) { c.kind = "webauthn.create" }, errUnknownPasskey},
		"not verified":     {func(c *ceremony) { c.flags = protocol.FlagUserPresent }, errUnverifiedUser},
		"not present":      {func(c *ceremony) { c.flags = protocol.FlagUserVerified }, errUnknownPasskey},
	} {
		c, now := validCeremony(), time.Now()
		test.change(&c)
		a := passkey.sign(t, c, now)
		_, err := checkChallenge(a.Response, "mine", now)
		if err == nil && verifyAssertion(a, passkeyOrigin, passkey.stored) != nil {
			err = errUnknownPasskey
		}
		if !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

func FuzzAssertionNeedsTheCookie(f *testing.F) {
	now := time.UnixMilli(1e12)
	client, authenticator := validCeremony().data(now)
	f.Add(client, authenticator)
	f.Add(client, authenticator[:sha256.Size])
	f.Fuzz(func(t *testing.T, client, authenticator []byte) {
		a, err := parseAssertion(client, authenticator, nil)
		if err != nil {
			return
		}
		if _, err := checkChallenge(a.Response, "another", now); err == nil {
			t.Error("the assertion is accepted")
		}
	})
}

func TestAssertionSignatures(t *testing.T) {
	others := testPasskeys(t)
	for i, passkey := range testPasskeys(t) {
		a := passkey.sign(t, validCeremony(), time.Now())
		if err := verifyAssertion(a, passkeyOrigin, passkey.stored); err != nil {
			t.Errorf("%T: %v", passkey.key, err)
		}
		for _, other := range []string{"", "not base64", others[i].stored} {
			if verifyAssertion(a, passkeyOrigin, other) == nil {
				t.Errorf("%T: the signature is valid for the key %q", passkey.key, other)
			}
		}
		a.Raw.AssertionResponse.ClientDataJSON = append(a.Raw.AssertionResponse.ClientDataJSON, ' ')
		if verifyAssertion(a, passkeyOrigin, passkey.stored) == nil {
			t.Errorf("%T: the signature is valid for other data", passkey.key)
		}
	}
}

// attestation returns what the page sends for a new passkey with the ID "id" and a COSE key.
func attestation(t *testing.T, key []byte) string {
	c := validCeremony()
	c.flags |= protocol.FlagAttestedCredentialData
	client, authenticator := c.data(time.Now())
	model := make([]byte, 16)
	object, objectErr := webauthncbor.Marshal(map[string]any{
		"fmt": "none", "attStmt": map[string]any{}, "authData": slices.Concat(authenticator, model, []byte("\x00\x02id"), key),
	})
	text, err := json.Marshal(map[string]protocol.URLEncodedBase64{"clientDataJSON": client, "attestationObject": object})
	if err := errors.Join(objectErr, err); err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestNewPasskeyHasTheStoredFormat(t *testing.T) {
	for _, passkey := range testPasskeys(t) {
		key, err := coseKey(passkey.stored)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := attestedPasskey(attestation(t, key)); got != "aWQ "+passkey.stored {
			t.Errorf("%T: got %q, %v, want the key %s", passkey.key, got, err, passkey.stored)
		}
	}
	const emptyMap = 0xa0
	for _, invalid := range []string{"", "{}", attestation(t, nil), attestation(t, []byte{emptyMap})} {
		if got, err := attestedPasskey(invalid); err == nil {
			t.Errorf("%s: got %q, want an error", invalid, got)
		}
	}
}

func TestPasskeysNeedThePublicHostName(t *testing.T) {
	for _, test := range []struct {
		url, origin string
		want        bool
	}{
		{passkeyOrigin, passkeyOrigin, true},
		{passkeyOrigin, passkeyOrigin + ":8443", false},
		{"", "http://localhost:8080", true},
		{"", "http://127.0.0.1:8080", false},
		{"", "", false},
		{"https://192.0.2.1", "https://192.0.2.1", false},
		{"http://chat.example.org", "http://chat.example.org", false},
	} {
		if got := (&Handler{opts: Options{URL: test.url}}).allowsPasskeys(test.origin); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}
