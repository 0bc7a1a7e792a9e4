package web

import (
	"context"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

// pipeListener accepts connections in memory, until it is closed.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, isOpen := <-l; isOpen {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error {
	close(l)
	return nil
}

func (pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (l pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	l <- far
	return near, nil
}

func TestSilentPageIsPingedWithinProxyTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const url, proxyTimeout = "http://chat.test", 50 * time.Second
		s, listener := newLoginHandler(t, Options{}), make(pipeListener)
		server := &http.Server{Handler: s.Handler}
		go server.Serve(listener) //nolint:errcheck // returns when the server is closed
		defer server.Close()
		last := time.Now()
		checkSilence := func() {
			if silence := time.Since(last); silence >= proxyTimeout {
				t.Errorf("the connection was silent for %s", silence)
			}
			last = time.Now()
		}
		conn, _, err := websocket.Dial(t.Context(), url+"/live", &websocket.DialOptions{
			HTTPClient: &http.Client{Transport: &http.Transport{DialContext: listener.dial}},
			HTTPHeader: http.Header{"Origin": {url}, "Cookie": {"px=" + strings.Repeat("A", minCookieLength)}},
			OnPingReceived: func(context.Context, []byte) bool {
				checkSilence()
				return true
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()
		began := time.Now()
		if err := wsjson.Write(t.Context(), conn, action{Do: "hello", Page: "page", Build: s.assets.build}); err != nil {
			t.Fatal(err)
		}
		s.awaitClose(conn)
		checkSilence()
		if lasted := time.Since(began); lasted != readTimeout {
			t.Errorf("the connection lasted %s, want %s", lasted, readTimeout)
		}
	})
}
