package gateway

import (
	"context"
	"errors"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// ErrNoKey is returned when a user without a key tries to register or add a device.
var ErrNoKey = errors.New("you need a device key to register an account or to add a device")

// User is what a gateway's own authentication has established.
type User struct {
	Name   string // requested username
	Key    string // identifies the key among an account's keys, as in comms.Hello.Key; empty for a guest
	Device string // device name of the key
	Proven bool   // the user proved possession of the key; if false, a device code authorized the key for this username only
	From   string // IP address
}

// keyFor returns the key with which the user logs in as name, which may differ from the requested name. An unproven
// key could be anyone's, so it only counts for the account whose device code admitted it.
func (u User) keyFor(name string) string {
	if u.Proven || name == u.Name {
		return u.Key
	}
	return ""
}

// LogIn is like client.Connect, but connects to the gateway's routers and vouches for the user's key and address.
func (c Cluster) LogIn(ctx context.Context, user User, opts client.Options) (*client.Session, error) {
	key := user.keyFor(opts.User)
	if key == "" && (opts.Claim || opts.Code != "") {
		return nil, ErrNoKey
	}
	opts.Routers, opts.Device, opts.Dial = c.routers(), user.Device, c.Dial
	opts.Vouch = func(hello comms.Hello, session string, channel []byte) comms.Hello {
		hello.From, hello.Externals = user.From, true
		if hello.Ticket == "" {
			hello.Key = key
		}
		return comms.NewKeys(c.Secret().Present).Vouch(hello, session, channel)
	}
	return client.Connect(ctx, opts)
}
