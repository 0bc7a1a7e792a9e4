package wsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"positivity-exchange/comms"
)

// nextAddressAfter is how long one of a host's addresses may take before the next one is tried too.
const nextAddressAfter = 300 * time.Millisecond

// Dial connects to the gateway at a URL within comms.DialTimeout, through the proxy that the environment names, if
// any. config applies to an https URL; nil trusts the system's certificate authorities.
func Dial(ctx context.Context, link string, config *tls.Config) (net.Conn, error) {
	origin, err := Origin(link)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, comms.DialTimeout)
	defer cancel()
	proxy, err := http.ProxyFromEnvironment(&http.Request{URL: origin})
	if err != nil {
		return nil, err
	}
	if proxy != nil { // The name may be known only to the proxy.
		return open(ctx, origin.String(), &http.Transport{Proxy: http.ProxyURL(proxy), TLSClientConfig: config})
	}
	ips, err := net.DefaultResolver.LookupHost(ctx, origin.Hostname())
	if err != nil {
		return nil, err
	}
	return race(ctx, ips, func(ctx context.Context, ip string) (net.Conn, error) {
		dial := func(_ context.Context, network, addr string) (net.Conn, error) {
			_, port, _ := net.SplitHostPort(addr) // net/http has formatted the address.
			return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(ip, port))
		}
		return open(ctx, origin.String(), &http.Transport{DialContext: dial, TLSClientConfig: config})
	})
}

// race returns the first connection that connect makes to one of ips. Unlike net.Dialer, it includes the handshakes,
// because a machine may accept connections without being able to serve them.
func race(ctx context.Context, ips []string, connect func(context.Context, string) (net.Conn, error)) (net.Conn, error) {
	var attempts sync.WaitGroup
	defer attempts.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conns, errs := make(chan net.Conn), make(chan error, len(ips))
	try := func(ip string) {
		nc, err := connect(ctx, ip)
		if err != nil {
			errs <- err
			return
		}
		select {
		case conns <- nc:
		case <-ctx.Done():
			nc.Close()
			errs <- ctx.Err()
		}
	}
	var failure error
	for next, failed := 0, 0; failed < len(ips); next++ {
		if next < len(ips) {
			attempts.Go(func() { try(ips[next]) })
		}
		select {
		case nc := <-conns:
			return nc, nil
		case err := <-errs:
			failed++
			if failure == nil || isUnreachable(failure) { // A server's answer says more than another address's silence.
				failure = err
			}
		case <-time.After(nextAddressAfter):
		}
	}
	return nil, failure
}

func isUnreachable(err error) bool {
	op, isOp := errors.AsType[*net.OpError](err)
	return isOp && op.Op == "dial" || errors.Is(err, context.DeadlineExceeded)
}

// open makes one attempt to connect. It follows no redirect, because a login is valid only at the URL that it signs.
func open(ctx context.Context, origin string, transport *http.Transport) (net.Conn, error) {
	defer transport.CloseIdleConnections()
	var nc net.Conn
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) { nc = got.Conn }})
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	client := &http.Client{Transport: transport, CheckRedirect: noRedirect}
	socket, response, err := websocket.Dial(ctx, origin+Path, &websocket.DialOptions{HTTPClient: client})
	switch {
	case err == nil:
		return newConn(nc, socket, origin), nil
	case response != nil && response.StatusCode != http.StatusSwitchingProtocols:
		return nil, explainResponse(response)
	}
	return nil, err
}

// explainResponse returns the error for a response that rejects the handshake.
func explainResponse(response *http.Response) error {
	status := response.StatusCode
	isText := strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain")
	switch {
	case status/100 == 3:
		return fmt.Errorf("HTTP status %d: the server redirects to %.200q", status, response.Header.Get("Location"))
	case status <= http.StatusNotFound:
		return fmt.Errorf("HTTP status %d: check the URL, and that a proxy forwards /connect to the web gateway", status)
	case isText && response.Body != nil:
		text, _ := io.ReadAll(response.Body) // The library has buffered the start of the body.
		return fmt.Errorf("HTTP status %d: %.200q", status, strings.TrimSpace(string(text)))
	}
	return fmt.Errorf("HTTP status %d", status)
}
