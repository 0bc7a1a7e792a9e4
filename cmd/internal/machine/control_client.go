package machine

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// MaxMessage limits the size of requests and replies on the control port.
	MaxMessage = 4 << 20
	// StatusRejected is the HTTP status of a RejectedError.
	StatusRejected = http.StatusConflict

	lookupTimeout    = time.Second // for a name whose last address is known
	dialTimeout      = 2 * time.Second
	handshakeTimeout = 3 * time.Second
)

// Client sends requests to the control ports of machines. It is safe for concurrent use.
type Client struct {
	http   http.Client
	verify func(tls.ConnectionState) error
}

// NewClient returns a client that authenticates with the cluster secret.
func NewClient(keys *Keys) *Client { return newClient(keys.TLS()) }

// NewTokenClient returns a client that authenticates with a join token.
func NewTokenClient(t Token) (*Client, error) {
	cert, err := certificate(tokenNamePrefix+strconv.FormatInt(t.Expires.Unix(), 10), t.key(), t.key())
	if err != nil {
		return nil, err
	}
	config := tlsConfig(func() *tls.Certificate { return cert }, t.verifyMachine)
	config.NextProtos = []string{"http/1.1"} // See IsMachineHello.
	return newClient(config), nil
}

// IsMachineHello reports whether a TLS handshake begins like that of a client with a cluster secret. Clients with a join
// token, browsers and monitoring tools offer an application protocol or older TLS versions. This authenticates nothing.
func IsMachineHello(hello *tls.ClientHelloInfo) bool {
	return len(hello.SupportedProtos) == 0 && slices.Equal(hello.SupportedVersions, []uint16{tls.VersionTLS13})
}

func newClient(config *tls.Config) *Client {
	return &Client{verify: config.VerifyConnection, http: http.Client{Transport: &http.Transport{
		DialContext: new(dialer).dial, TLSClientConfig: config,
		TLSHandshakeTimeout: handshakeTimeout, IdleConnTimeout: 30 * time.Second,
	}}}
}

// dialer connects to a name's last working address while DNS fails.
type dialer struct {
	resolver *net.Resolver // nil: the default
	last     sync.Map      // IP address and port, by host and port
}

func (d *dialer) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	direct := net.Dialer{Timeout: dialTimeout, Resolver: d.resolver}
	if last, known := d.last.Load(addr); known && !d.resolves(ctx, Addr(addr).Host()) {
		if conn, err := direct.DialContext(ctx, network, last.(string)); err == nil {
			return conn, nil
		}
	}
	conn, err := direct.DialContext(ctx, network, addr)
	if err == nil {
		d.last.Store(addr, conn.RemoteAddr().String())
	}
	return conn, err
}

func (d *dialer) resolves(ctx context.Context, host string) bool {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	_, err := d.resolver.LookupIPAddr(ctx, host)
	return err == nil
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Call sends a request to the machine at addr.
func (e Endpoint[Request, Reply]) Call(ctx context.Context, c *Client, addr Addr, request Request) (reply Reply, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return reply, err
	}
	if body, err = c.post(ctx, "https://"+addr.At(PortControl)+string(e), body); err == nil {
		err = json.Unmarshal(body, &reply)
	}
	if _, rejected := errors.AsType[*RejectedError](err); err != nil && !rejected {
		err = fmt.Errorf("the request to the machine at %s failed: %w", addr.At(PortControl), err)
	}
	return reply, err
}

// CallAny sends a request to one address after another, until a machine executes or rejects it. timeout limits each
// attempt.
func (e Endpoint[Request, Reply]) CallAny(ctx context.Context, c *Client, addrs []Addr, timeout time.Duration, request Request) (reply Reply, err error) {
	var errs []error
	for _, addr := range addrs {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		reply, err = e.Call(attempt, c, addr, request)
		cancel()
		if _, rejected := errors.AsType[*RejectedError](err); err == nil || rejected || ctx.Err() != nil {
			return reply, err
		}
		errs = append(errs, err)
	}
	return reply, errors.Join(errs...)
}

func (c *Client) post(ctx context.Context, target string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, target, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if wrapper, ok := errors.AsType[*url.Error](err); ok { // The wrapper only repeats the address.
		err = wrapper.Err
	}
	if err != nil {
		return nil, err
	}
	body, err = io.ReadAll(io.LimitReader(resp.Body, MaxMessage))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, err
	}
	if err := c.verify(*resp.TLS); err != nil { // The connection was opened with a secret that has since been dropped.
		c.Close()
		return nil, err
	}
	switch text := strings.TrimSpace(string(body)); resp.StatusCode {
	case http.StatusOK:
		return body, nil
	case StatusRejected:
		return nil, &RejectedError{Reason: text}
	default:
		return nil, errors.New(text)
	}
}

// Addrs returns the addresses of machines. If first is among their names, its address comes first.
func Addrs(members []Member, first string) (addrs []Addr) {
	for _, m := range members {
		addrs = append(addrs, m.Addr)
		if last := len(addrs) - 1; m.Name == first {
			addrs[0], addrs[last] = addrs[last], addrs[0]
		}
	}
	return addrs
}

// IsTLSRefusal reports whether err means that the peer has rejected this end's key.
func IsTLSRefusal(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error" // crypto/tls has no exported type for a received alert.
}
