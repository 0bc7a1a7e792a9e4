package jetstreamlog

import (
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// remoteDialer connects to a local test server, but reports a documentation address as the peer.
type remoteDialer struct{}

func (remoteDialer) Dial(network, addr string) (net.Conn, error) {
	nc, err := net.Dial(network, addr)
	return remoteConn{nc}, err
}

type remoteConn struct{ net.Conn }

func (remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 4222} }

func TestWarningAboutAnonymousAccess(t *testing.T) {
	t.Parallel()
	const system = `$SYS { users: [{user: admin, password: a}] }`
	for name, c := range map[string]struct {
		conf, login    string
		loopback, warn bool
	}{
		"open":                 {warn: true},
		"open, on loopback":    {loopback: true},
		"password is ignored":  {login: "px:p@", warn: true},
		"only a system user":   {conf: `accounts { ` + system + ` }`, warn: true},
		"no_auth_user":         {conf: `authorization { users: [{user: px, password: p}] }, no_auth_user: px`, warn: true},
		"password is required": {conf: `accounts { PX { jetstream: enabled, users: [{user: px, password: p}] }, ` + system + ` }`, login: "px:p@"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url := strings.Replace(natstest.Start(t, natstest.Config{Conf: c.conf}).URL(), "//", "//"+c.login, 1)
			var dial []nats.Option
			if !c.loopback {
				dial = append(dial, nats.SetCustomDialer(remoteDialer{}))
			}
			nc, err := nats.Connect(url, dial...)
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			var log strings.Builder
			if err := checkAllServerVersions(nc, []string{url}, Options{URL: url, Logger: slog.New(slog.NewTextHandler(&log, nil))}); err != nil {
				t.Fatal(err)
			}
			if warned := strings.Contains(log.String(), "without credentials"); warned != c.warn || strings.Contains(log.String(), "px:p@") {
				t.Errorf("log = %q, want a warning: %v, and no password", log.String(), c.warn)
			}
		})
	}
}
