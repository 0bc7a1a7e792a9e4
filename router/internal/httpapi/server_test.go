package httpapi

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// TestCrossSiteRequestsAreRejected covers a foreign web page that makes the browser post to the router, or read from it
// through DNS rebinding.
func TestCrossSiteRequestsAreRejected(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	s := newServer(t, Options{Listener: ln, URL: "http://chat.example.org:8082"})
	for _, c := range []struct {
		request, host string
		headers       string // name and value
		tls           bool
		want          int
	}{
		{"GET /", "10.0.0.7:8082", "", false, 405},
		{"GET /", "[::1]:8082", "", false, 405},
		{"GET /", "localhost:8082", "", false, 405},
		{"GET /", "chat.example.org:8082", "", false, 405},
		{"GET /", "evil.example:8082", "", false, 403},
		{"HEAD /", "evil.example", "", false, 403},
		{"GET /", "evil.example:8082", "", true, 405}, // the browser rejects the mismatched certificate
		{"POST /x", "other.example.org", "", false, 404},
		{"POST /x", "10.0.0.7:8082", "Origin http://evil.example", false, 403},
		{"PUT /x", "10.0.0.7:8082", "Sec-Fetch-Site cross-site", false, 403},
		{"DELETE /x", "10.0.0.7:8082", "", false, 405},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		req := httptest.NewRequest(method, path, strings.NewReader("text"))
		req.Host = c.host
		if name, value, has := strings.Cut(c.headers, " "); has {
			req.Header.Set(name, value)
		}
		if c.tls {
			req.TLS = &tls.ConnectionState{}
		}
		answer := httptest.NewRecorder()
		s.http.Handler.ServeHTTP(answer, req)
		if answer.Code != c.want {
			t.Errorf("%s at %s, %q: got %d %s, want %d", c.request, c.host, c.headers, answer.Code, answer.Body, c.want)
		}
	}
}

// TestConcurrentResponsesAreLimitedPerAddress matters because each response occupies memory until the client has read it.
func TestConcurrentResponsesAreLimitedPerAddress(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	s := newServer(t, Options{Listener: ln})
	ask := func(from string, write http.HandlerFunc) int {
		req, answer := httptest.NewRequest("GET", "/", nil), httptest.NewRecorder()
		req.RemoteAddr = from
		s.limitPerAddress(write)(answer, req)
		return answer.Code
	}
	begun, taken := make(chan bool), make(chan struct{})
	var slow sync.WaitGroup
	for range maxResponsesPerAddr {
		slow.Go(func() { ask("192.0.2.1:1", func(http.ResponseWriter, *http.Request) { begun <- true; <-taken }) })
		<-begun
	}
	atOnce := func(http.ResponseWriter, *http.Request) {}
	for from, want := range map[string]int{"192.0.2.1:2": 503, "192.0.2.2:1": 200, "127.0.0.1:1": 200} {
		if got := ask(from, atOnce); got != want {
			t.Errorf("%s: got %d, want %d", from, got, want)
		}
	}
	close(taken)
	slow.Wait()
	if got := ask("192.0.2.1:2", atOnce); got != 200 || len(s.responses) != 0 {
		t.Errorf("later: got %d, and %v are counted", got, s.responses)
	}
}
