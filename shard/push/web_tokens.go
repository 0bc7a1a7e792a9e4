package push

import (
	"maps"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"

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
	claims := jwt.MapClaims{"aud": origin, "exp": now.Add(tokenLifetime).Unix(), "sub": subject}
	token, err := jwt.NewWithClaims(jwt.SigningMethodES256, claims).SignedString(key.Private)
	if err != nil {
		return "", err
	}
	if v.byOrigin == nil {
		v.byOrigin = map[string]vapidToken{}
	}
	v.byOrigin[origin] = vapidToken{header: "vapid t=" + token + ", k=" + key.Public, key: key.Public, signedAt: now}
	return v.byOrigin[origin].header, nil
}
