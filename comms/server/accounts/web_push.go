package accounts

import (
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"time"

	"positivity-exchange/comms"
)

const (
	// pushKeyName is the key of the record that holds the cluster's Web Push key. It cannot collide with a username.
	// The key is not encrypted, so that subscriptions survive secret rotation and a restore with another secret.
	pushKeyName = "@push"

	// tokenSubscription is followed by DEVICE:SERVERKEY:KEY:AUTH:FAILURE:ENDPOINT, where the first two are short hashes.
	// Older versions can revoke a device and keep this token, so it names its device.
	tokenSubscription = "webpush:"

	maxSubscriptions = 5 // per account
	maxEndpoint      = 1024
	authSecretLength = 16
)

// Subscription is a browser's Web Push subscription (RFC 8030). Entries share it, so it must not be modified.
type Subscription struct {
	Endpoint string // anyone who has this URL and the cluster's key can post to it
	Key      string // the browser's public key, in base64url
	Auth     string // the browser's authentication secret, in base64url
	Failure  string // why notifications fail; empty if the last one was accepted

	serverKey string // short hash of the cluster's public key, to which the browser has bound the subscription
}

// ParseSubscription parses the value of comms.SetSubscription. The error is a *comms.Error.
func ParseSubscription(value string) (*Subscription, error) {
	invalid := func(why string) error {
		return &comms.Error{Code: comms.CodeBadField, Message: "invalid push subscription: " + why}
	}
	fields := strings.Split(value, " ")
	if len(fields) != 4 || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }) {
		return nil, invalid("it must have an endpoint, a public key, a secret and the server's key, in printable ASCII")
	}
	s := &Subscription{Endpoint: fields[0], Key: fields[1], Auth: fields[2], serverKey: shortHash(fields[3])}
	if u, err := url.Parse(s.Endpoint); err != nil || u.Host == "" || len(s.Endpoint) > maxEndpoint {
		return nil, invalid(fmt.Sprintf("the endpoint must be a URL of at most %d bytes", maxEndpoint))
	}
	if _, _, err := s.Keys(); err != nil {
		return nil, invalid(err.Error())
	}
	return s, nil
}

// Keys returns the decoded Key and Auth.
func (s *Subscription) Keys() (key *ecdh.PublicKey, auth []byte, err error) {
	point, err := base64.RawURLEncoding.DecodeString(s.Key)
	if err == nil {
		key, err = ecdh.P256().NewPublicKey(point)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("the public key is not a P-256 point in base64url: %w", err)
	}
	auth, err = base64.RawURLEncoding.DecodeString(s.Auth)
	if err != nil || len(auth) != authSecretLength {
		return nil, nil, fmt.Errorf("the secret must be %d bytes in base64url", authSecretLength)
	}
	return key, auth, nil
}

// ID identifies the subscription in comms.NotePush without revealing its endpoint.
func (s *Subscription) ID() string { return shortHash(s.Endpoint) }

// host returns the only part of the endpoint that is not secret.
func (s *Subscription) host() string {
	u, err := url.Parse(s.Endpoint)
	if err != nil {
		return ""
	}
	return u.Host
}

// shortHash returns 72 bits of a hash, in base64url.
func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// subscriptionTokens returns the tokens of the devices' subscriptions.
func (e *Entry) subscriptionTokens() (tokens []string) {
	for _, d := range e.Devices {
		if s := d.subscription; s != nil {
			fields := []string{shortHash(d.Key), s.serverKey, s.Key, s.Auth, url.QueryEscape(s.Failure), s.Endpoint}
			tokens = append(tokens, tokenSubscription+strings.Join(fields, ":"))
		}
	}
	return tokens
}

// parseSubscriptionToken gives a subscription to its device, whose key precedes the token. If there is no such device,
// the token is dropped.
func (e *Entry) parseSubscriptionToken(text string) {
	fields := strings.SplitN(text, ":", 6)
	if len(fields) != 6 {
		return
	}
	failure, _ := url.QueryUnescape(fields[4]) // An invalid text counts as no failure.
	for i, d := range e.Devices {
		if shortHash(d.Key) == fields[0] {
			e.Devices[i].subscription = &Subscription{
				serverKey: fields[1], Key: fields[2], Auth: fields[3], Failure: failure, Endpoint: fields[5],
			}
		}
	}
}

// PushKey is the key with which the cluster identifies itself to push services (VAPID, RFC 8292). It is zero until a
// gateway first asks for it.
type PushKey struct {
	Private *ecdsa.PrivateKey
	Public  string // an uncompressed point, in base64url

	stored string // the record's value
	hash   string // short hash of Public
}

// parsePushKey returns the zero PushKey for an invalid value, so that a new key replaces it.
func parsePushKey(stored string) PushKey {
	scalar, err := base64.RawURLEncoding.DecodeString(stored)
	if err != nil {
		return PushKey{}
	}
	private, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
	if err != nil {
		return PushKey{}
	}
	point, err := private.PublicKey.Bytes()
	if err != nil {
		return PushKey{}
	}
	public := base64.RawURLEncoding.EncodeToString(point)
	return PushKey{Private: private, Public: public, stored: stored, hash: shortHash(public)}
}

// PushKey returns the cluster's Web Push key.
func (d *Directory) PushKey() PushKey {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.pushKey
}

// changePushKey returns the record that stores a new key, unless there is one and c does not ask to replace it.
func (d *Directory) changePushKey(c comms.ChangeName, _ time.Time) (comms.Fact, error) {
	if c.Do == comms.CreatePushKey && d.pushKey.Private != nil {
		return comms.Fact{}, nil
	}
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return comms.Fact{}, &comms.Error{Code: comms.CodeNotReady, Message: "cannot generate a Web Push key: " + err.Error()}
	}
	return comms.Fact{Key: pushKeyName, Value: base64.RawURLEncoding.EncodeToString(key.Bytes())}, nil
}

// subscriptionOf returns a device's subscription, or nil. A subscription counts only while the cluster has the key
// for which it was made, so one record drops them all. The caller holds d.mu.
func (d *Directory) subscriptionOf(device Device) *Subscription {
	if s := device.subscription; s != nil && s.serverKey == d.pushKey.hash {
		return s
	}
	return nil
}

// Subscriptions returns the subscriptions of a user's devices, or only that of the device with the given key unless
// it is "". A blocked or expired account has none.
func (d *Directory) Subscriptions(name, key string) (all []*Subscription) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if !d.pushUsers[name] {
		return nil
	}
	e := d.byFoldedName[Fold(name)]
	if e.isBlocked() || d.hasExpired(&e) {
		return nil
	}
	return d.subscriptionsOf(&e, key)
}

// subscriptionsOf is like Subscriptions for any account. The caller holds d.mu.
func (d *Directory) subscriptionsOf(e *Entry, key string) (all []*Subscription) {
	for _, device := range e.Devices {
		if s := d.subscriptionOf(device); s != nil && (key == "" || key == device.Key) {
			all = append(all, s)
		}
	}
	return all
}

// subscribe sets or removes the subscription of the device c.Key. The error is a *comms.Error.
func (d *Directory) subscribe(e *Entry, c comms.ChangeName, _ time.Time) error {
	i := e.deviceIndex(c.Key)
	if e.isBlocked() || i < 0 {
		return e.rejectionError(c.User)
	}
	e.Devices[i].subscription = nil
	if c.Value == "" {
		return nil
	}
	s, err := ParseSubscription(c.Value)
	if err != nil {
		return err
	}
	if s.serverKey != d.pushKey.hash {
		return &comms.Error{Code: comms.CodeBadField, Message: "the server's key for notifications has changed; reload the page"}
	}
	others := 0
	for j, device := range e.Devices {
		// A browser keeps its endpoint when it gets a new cookie, and must not be notified twice.
		if other := d.subscriptionOf(device); other == nil || other.Endpoint == s.Endpoint {
			e.Devices[j].subscription = nil
		} else {
			others++
		}
	}
	if others >= maxSubscriptions {
		const format = "at most %d devices can get notifications; turn them off on another device, or revoke it"
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf(format, maxSubscriptions)}
	}
	e.Devices[i].subscription = s
	return nil
}

// notePush applies comms.NotePush or comms.DropSubscription. It ignores a subscription that has been replaced.
func (e *Entry) notePush(c comms.ChangeName, _ time.Time) error {
	for i, device := range e.Devices {
		switch {
		case device.subscription == nil || device.subscription.ID() != c.Code:
		case c.Do == comms.DropSubscription:
			e.Devices[i].subscription = nil
		default:
			changed := *device.subscription
			changed.Failure = c.Value
			e.Devices[i].subscription = &changed
		}
	}
	return nil
}
