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
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

const passkeyOrigin = "https://chat.example.org"

// ceremony is what a browser and its authenticator put into an assertion.
type ceremony struct {
	kind, origin, host, cookie string
	framed                     bool
	flags                      byte
	age                        time.Duration
}

func validCeremony() ceremony {
	return ceremony{kind: "webauthn.get", origin: passkeyOrigin, host: "chat.example.org", cookie: "mine", flags: userPresent | userVerified}
}

func (c ceremony) assertion(now time.Time) assertion {
	host := sha256.Sum256([]byte(c.host))
	challenge := base64.RawURLEncoding.EncodeToString(challengeFor(c.cookie, now.Add(-c.age)))
	return assertion{
		ClientData:        fmt.Appendf(nil, `{"type":%q,"challenge":%q,"origin":%q,"crossOrigin":%t}`, c.kind, challenge, c.origin, c.framed),
		AuthenticatorData: append(host[:], c.flags, 0, 0, 0, 0),
	}
}

func TestAssertionMustAnswerThisBrowsersChallenge(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*ceremony)
		want   error
	}{
		"valid":            {func(*ceremony) {}, nil},
		"synced":           {func(c *ceremony) { c.flags |= 0b11000 }, nil},
		"four minutes old": {func(c *ceremony) { c.age = 4 * time.Minute }, nil},
		"six minutes old":  {func(c *ceremony) { c.age = 6 * time.Minute }, errStaleChallenge},
		"from the future":  {func(c *ceremony) { c.age = -time.Hour }, errStaleChallenge},
		"another cookie":   {func(c *ceremony) { c.cookie = "theirs" }, errStaleChallenge},
		"another port":     {func(c *ceremony) { c.origin += ":8443" }, errUnknownPasskey},
		"another host":     {func(c *ceremony) { c.host = "example.org" }, errUnknownPasskey},
		"in a frame":       {func(c *ceremony) { c.framed = true }, errUnknownPasskey},
		"a registration":   {func(c *ceremony) { c.kind = "webauthn.create" }, errUnknownPasskey},
		"not verified":     {func(c *ceremony) { c.flags = userPresent }, errUnverifiedUser},
		"not present":      {func(c *ceremony) { c.flags = userVerified }, errUnverifiedUser},
	} {
		c, now := validCeremony(), time.Now()
		test.change(&c)
		if _, err := c.assertion(now).checkContext(passkeyOrigin, "mine", now); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

func FuzzAssertionNeedsTheCookie(f *testing.F) {
	now := time.UnixMilli(1e12)
	valid := validCeremony().assertion(now)
	f.Add(valid.ClientData, valid.AuthenticatorData)
	f.Add(valid.ClientData, valid.AuthenticatorData[:sha256.Size])
	f.Fuzz(func(t *testing.T, clientData, authenticatorData []byte) {
		a := assertion{ClientData: clientData, AuthenticatorData: authenticatorData}
		if _, err := a.checkContext(passkeyOrigin, "another", now); err == nil {
			t.Error("the assertion is accepted")
		}
	})
}

func TestAssertionSignatures(t *testing.T) {
	p256, p256Err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	_, edwards, edwardsErr := ed25519.GenerateKey(rand.Reader)
	rs256, rsaErr := rsa.GenerateKey(rand.Reader, 1024)
	if err := errors.Join(p256Err, edwardsErr, rsaErr); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		key  crypto.Signer
		hash crypto.Hash
	}{{p256, crypto.SHA256}, {edwards, 0}, {rs256, crypto.SHA256}} {
		a := validCeremony().assertion(time.Now())
		clientHash := sha256.Sum256(a.ClientData)
		signature, signErr := crypto.SignMessage(test.key, rand.Reader, slices.Concat(a.AuthenticatorData, clientHash[:]), test.hash)
		der, err := x509.MarshalPKIXPublicKey(test.key.Public())
		if err := errors.Join(signErr, err); err != nil {
			t.Fatal(err)
		}
		a.Signature = signature
		public := base64.RawURLEncoding.EncodeToString(der)
		if !a.isSignedBy(public) || a.isSignedBy("") {
			t.Errorf("%T: want the signature to be valid for its key only", test.key)
		}
		a.ClientData = append(a.ClientData, ' ')
		if a.isSignedBy(public) {
			t.Errorf("%T: the signature is valid for other data", test.key)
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
