package machine

import (
	"bytes"
	"encoding/base64"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"positivity-exchange/membership"
)

func TestTokenSurvivesEncodingWithoutTheSecret(t *testing.T) {
	secret := membership.NewSecret()
	token := NewToken(secret, time.Now().Add(time.Hour), []Addr{"10.0.0.1:8080", "[fd00::1]:9000"})
	if got, err := ParseToken(" " + token.Encode() + "\r\n"); err != nil || !reflect.DeepEqual(got, token) {
		t.Errorf("got %v, %v; want %v", got, err, token)
	}
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(token.Encode(), tokenPrefix))
	if err != nil || bytes.Contains(raw, secret[:8]) || bytes.Contains(raw, clusterKey(secret).Seed()[:8]) {
		t.Errorf("the token contains the secret or the cluster key (error: %v)", err)
	}
}

func TestDamagedTokensAreRecognized(t *testing.T) {
	text := NewToken(membership.NewSecret(), time.Now(), []Addr{"10.0.0.1:8080"}).Encode()
	damaged := []string{text[1:], text[20:], text + "A"}
	for i := len(tokenPrefix); i < len(text); i++ {
		other := "A"
		if text[i] == 'A' {
			other = "B"
		}
		damaged = append(damaged, text[:i], text[:i]+other+text[i+1:])
	}
	for _, text := range damaged {
		if _, err := ParseToken(text); !IsToken(text) || !errors.Is(err, ErrDamagedToken) {
			t.Errorf("%s: IsToken is %t, and the error is %v", text, IsToken(text), err)
		}
	}
	for _, addr := range []string{"px1", "px1.example.org:7946", "fd00::1", strings.Repeat("long.", 20) + "org"} {
		if IsToken(addr) {
			t.Errorf("the gossip address %s counts as a token", addr)
		}
	}
}

func FuzzParseToken(f *testing.F) {
	f.Add(NewToken(make([]byte, 32), time.Unix(1e9, 0), []Addr{"10.0.0.1:8080"}).Encode())
	f.Fuzz(func(t *testing.T, text string) {
		if token, err := ParseToken(text); err == nil {
			if again, err := ParseToken(token.Encode()); err != nil || !reflect.DeepEqual(again, token) {
				t.Errorf("got %v, %v; want %v", again, err, token)
			}
		}
	})
}
