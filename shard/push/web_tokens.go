package push

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"sync"
	"time"

	"positivity-exchange/comms/server/accounts"
)

const (
	tokenLifetime = 12 * time.Hour
	// tokenReuse is how long a token is sent again. Apple asks for at most one new token an hour.
	tokenReuse = tokenLifetime - time.Hour
)

// vapidTokens caches the tokens with which the cluster identifies itself to push services (RFC 8292).
type vapidTokens struct {
	mu       sync.Mutex
	byOrigin map[string]vapidToken
}

type vapidToken struct {
	header   string // value of the Authorization header
	key      string // the public key that verifies it
	signedAt time.Time
}

// authorization returns the Authorization header for a push service. subject tells the service who runs the cluster.
func (v *vapidTokens) authorization(key accounts.PushKey, origin, subject string, now time.Time) (string, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	maps.DeleteFunc(v.byOrigin, func(_ string, t vapidToken) bool {
		return t.key != key.Public || now.Round(0).Sub(t.signedAt) > tokenReuse // The wall clock also runs during a suspend.
	})
	if t, cached := v.byOrigin[origin]; cached {
		return t.header, nil
	}
	token, err := signToken(key.Private, origin, subject, now.Add(tokenLifetime))
	if err != nil {
		return "", err
	}
	if v.byOrigin == nil {
		v.byOrigin = map[string]vapidToken{}
	}
	v.byOrigin[origin] = vapidToken{header: "vapid t=" + token + ", k=" + key.Public, key: key.Public, signedAt: now}
	return v.byOrigin[origin].header, nil
}

// signToken returns a JSON Web Token with an ES256 signature.
func signToken(key *ecdsa.PrivateKey, audience, subject string, expires time.Time) (string, error) {
	claims, err := json.Marshal(struct {
		Audience string `json:"aud"`
		Expires  int64  `json:"exp"`
		Subject  string `json:"sub"`
	}{audience, expires.Unix(), subject})
	if err != nil {
		return "", err
	}
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"typ":"JWT","alg":"ES256"}`)) + "." + encode(claims)
	digest := sha256.Sum256([]byte(signed))
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	if err != nil {
		return "", err
	}
	signature := make([]byte, 64)
	r.FillBytes(signature[:32])
	s.FillBytes(signature[32:])
	return signed + "." + encode(signature), nil
}
