package client

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
)

// Options configures a Session.
type Options struct {
	// Routers lists router addresses as host:port or as a web gateway's URL (see ParseRouters), or in any form that Dial
	// accepts. The session tries them in turn, and also dials the next one if a router is slow to respond.
	//
	// One address is enough. The session learns the cluster's other routers from it, moves to a random one after a few
	// seconds, and uses the rest for failover.
	Routers []string
	// RouterCache is the path of a file in which the session saves the routers that it learns. Connect falls back to
	// them if none of Routers responds. Use one file per value of Routers. If it is empty, nothing is saved.
	//
	// If another cluster has taken over one of Routers, Connect prefers the saved cluster for as long as any of its
	// routers responds. Otherwise it logs a warning, and logs in to the other cluster.
	RouterCache string
	// FixedRouters restricts the session to Routers.
	FixedRouters bool

	User string // requested user name; if empty, the router assigns a guest name
	// Key authenticates the user's account. If it is nil, the user is a guest. profile.Key finds the key created by
	// "px user register". Use a separate key for each cluster; otherwise one cluster could use the user's signature to
	// log in to another.
	Key ed25519.PrivateKey
	// Claim registers User as an account with Key at login, if the name is unregistered. Session.Own reports the
	// result.
	Claim bool
	// Code is a device code that Session.NewDeviceCode returned on another of the user's devices. Together with
	// Claim, it adds Key to the existing account.
	Code string
	// Device names this device or program in the list returned by Session.Devices; see comms.DeviceName. It is
	// ignored for guests. If it is empty, the servers generate a random name.
	Device string
	// Vouch replaces Key in a gateway, which authenticates users over another protocol, such as SSH, and has the
	// cluster secret. It must return the result of comms.Keys.Vouch for the hello. The session argument comes from the
	// router's greeting, and channel is the TLS channel binding from tlsconn.Binding.
	Vouch  func(hello comms.Hello, session string, channel []byte) comms.Hello
	Logger *slog.Logger // nil disables logging
	// TLS configures TLS for the default dialer; nil disables TLS. If ServerName is empty, the host in the server's
	// address is used. A router that the session has learned of may also have a certificate for a host in Routers.
	// For a URL, the scheme decides whether TLS is used, and nil trusts the system's certificate authorities.
	TLS *tls.Config
	// Dial opens connections to routers and shards. If it is nil, the session uses TCP with comms.DialTimeout and the
	// TLS field.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// EventBuffer is how many events may be unread before the session stops reading from its connections. Zero means
	// 256. The limit is lifted while a call is waiting for a server.
	//
	// A negative value discards all events, which suits applications that only send or query. They should use Send
	// with a deadline, because they cannot see the outcome of a Post.
	EventBuffer int
}

// check validates the options.
func (o *Options) check() error {
	if len(o.Routers) == 0 {
		return errors.New("no router to connect to")
	}
	for _, addr := range o.Routers {
		if err := checkRouter(addr); o.Dial == nil && err != nil {
			return err
		}
	}
	if o.User == "" {
		return nil
	}
	return asRefusal(comms.CheckUserName(o.User))
}

// withDefaults returns the options with the defaults in place of zero values.
func (o Options) withDefaults() Options {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Key == nil && o.Vouch == nil {
		o.Device = "" // Guests have no device list.
	}
	if o.EventBuffer == 0 {
		o.EventBuffer = 256
	}
	return o
}

// dial connects to a server. A learned router may present a certificate for any host in Routers, because routers often
// share one for the name that users type, while they advertise IP addresses.
func (o *Options) dial(ctx context.Context, addr string, learned bool) (net.Conn, error) {
	if o.Dial != nil {
		return o.Dial(ctx, addr)
	}
	var hosts []string
	for _, given := range o.Routers {
		if host, _, err := net.SplitHostPort(given); learned && err == nil && host != "" {
			hosts = append(hosts, host)
		}
	}
	return tlsconn.Dial(ctx, addr, o.TLS, hosts...)
}

// RelayOptions configures a Relay. All fields except Logger are required.
type RelayOptions struct {
	Name, Boot string        // the router's node name and process instance ID
	Ticket     func() string // returns a signed credential that authenticates the router as a cluster node
	Router     string        // address, passed to Dial, of the router that locates rooms
	Dial       func(ctx context.Context, addr string) (net.Conn, error)
	Logger     *slog.Logger
}
