package app

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"strconv"

	"positivity-exchange/comms/tlsconn"
)

// socketActivation is the value of --webhook-listen that selects a socket passed by systemd.
const socketActivation = "systemd"

// listenWebhooks opens the listener for webhooks and the HTTP API, and returns its public URL. addr is the router's
// client address.
func (c Config) listenWebhooks(addr string) (ln net.Listener, base string, err error) {
	if c.WebhookListen == socketActivation {
		ln, err = systemdListener()
	} else {
		ln, err = c.listenOn("--webhook-listen", c.WebhookListen)
	}
	if err != nil || c.WebhookURL != "" {
		return ln, c.WebhookURL, err
	}
	host, port, err := net.SplitHostPort(ln.Addr().String())
	if err != nil {
		ln.Close()
		return nil, "", fmt.Errorf("--webhook-listen %s: integrations cannot connect to %s: add --webhook-url URL", c.WebhookListen, ln.Addr())
	}
	if isUnspecified(host) {
		if c.Public != "" {
			addr = c.Public
		}
		host = advertiseHost(addr)
	}
	scheme := "http://"
	if c.TLS.Cert != "" {
		scheme = "https://"
	}
	return ln, scheme + net.JoinHostPort(host, port), nil
}

// CheckWebhookURL returns an error if the certificate is not valid for the host of a URL that a router has derived from
// --webhook-listen. It does not apply to --webhook-url, which may name a proxy with another certificate.
func (t TLS) CheckWebhookURL(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" {
		return err
	}
	pair, err := tlsconn.ReadPair(t.Cert, t.Key)
	if err != nil || pair.Leaf.VerifyHostname(u.Hostname()) == nil { // The node reports an unusable certificate.
		return nil
	}
	return fmt.Errorf("the router's TLS certificate is not valid for %s; start the router with --webhook-listen 0.0.0.0:%s "+
		"and --webhook-url https://HOST:%[2]s, where HOST is a name in the certificate", u.Hostname(), u.Port())
}

// systemdListener returns the socket that systemd has opened for this process, as described in sd_listen_fds(3).
// Connections queue there while px restarts.
func systemdListener() (net.Listener, error) {
	const remedy = "start px from a systemd socket unit, or specify an address"
	if pid, err := strconv.Atoi(os.Getenv("LISTEN_PID")); err != nil || pid != os.Getpid() {
		return nil, fmt.Errorf("--webhook-listen systemd: systemd passed no socket to this process: %s", remedy)
	}
	if n := os.Getenv("LISTEN_FDS"); n != "1" {
		return nil, fmt.Errorf("--webhook-listen systemd: systemd passed %s sockets, but px accepts only one: keep a single ListenStream in the socket unit", n)
	}
	f := os.NewFile(3, "systemd socket")
	defer f.Close() // The listener has its own descriptor.
	ln, err := net.FileListener(f)
	if err != nil {
		return nil, fmt.Errorf("--webhook-listen systemd: %w: %s", err, remedy)
	}
	return ln, nil
}
