package machine

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"testing"

	"positivity-exchange/membership"
)

func TestVerifiedPeerAdmitsNoOtherCertificateAndEndsWithItsSecret(t *testing.T) {
	first, second := bytes.Repeat([]byte("a"), 32), bytes.Repeat([]byte("b"), 32)
	peerWith := func(secret []byte) tls.ConnectionState { // All have the same name.
		cert, err := x509.ParseCertificate(keysOf(t, secret).current().cert.Certificate[0])
		if err != nil {
			t.Fatal(err)
		}
		return tls.ConnectionState{PeerCertificates: []*x509.Certificate{cert}}
	}
	secret, peer := first, peerWith(first)
	keys, err := NewFollowingKeys("m1", func() (membership.Secret, error) { return membership.Secret{Present: secret}, nil })
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name   string
		secret []byte
		peer   tls.ConnectionState
		want   bool
	}{
		{"first request", first, peer, true},
		{"second request", first, peer, true},
		{"same name, other secret", first, peerWith(second), false},
		{"no certificate", first, tls.ConnectionState{}, false},
		{"after a rotation", second, peer, false},
	} {
		secret = step.secret
		if err := keys.Verify(step.peer); (err == nil) != step.want {
			t.Errorf("%s: got %v, want acceptance: %v", step.name, err, step.want)
		}
	}
}
