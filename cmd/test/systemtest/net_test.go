package systemtest

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testport"
)

var freeAddr = testport.Addr

// dialPlain connects to a server without the SDK.
func dialPlain(t testing.TB, addr string) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(commandTimeout))
	return nc
}

// forwardConns forwards each accepted connection to a connection from dial, until the listener is closed.
func forwardConns(ln net.Listener, dial func() (net.Conn, error)) {
	for {
		from, err := ln.Accept()
		if err != nil {
			return
		}
		to, err := dial()
		if err != nil {
			from.Close()
			continue
		}
		go func() {
			defer from.Close()
			defer to.Close()
			go io.Copy(to, from)
			io.Copy(from, to)
		}()
	}
}

// request sends an HTTP request, with secret as its bearer token unless it is empty, and returns the response.
func request(t *testing.T, method, address, secret, text string) (status int, answer string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if secret != "" {
		req.Header.Set("Authorization", "Bearer "+secret)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(body)
}
