package wsconn

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var origins = map[string]string{ // "": invalid
	"https://chat.example.org":                 "https://chat.example.org",
	"HTTPS://Chat.Example.org:443/":            "https://chat.example.org",
	"http://chat.example.org:443":              "http://chat.example.org:443",
	"http://chat.example.org:80/?a=b#invite=%": "http://chat.example.org",
	"https://BÜcher.example:8443":              "https://xn--bcher-kva.example:8443",
	"http://[::1]:8000":                        "http://[::1]:8000",
	"https://chat.example.org/hook/secret":     "",
	"https://secret@chat.example.org":          "",
	"https://:443":                             "",
	"ftp://chat.example.org":                   "",
	"chat.example.org:8080":                    "",
}

func TestOrigin(t *testing.T) {
	for link, want := range origins {
		got, err := Origin(link)
		switch {
		case err != nil && (want != "" || strings.Contains(err.Error(), "secret")):
			t.Errorf("%s: got the error %v, want %q", link, err, want)
		case err == nil && got.String() != want:
			t.Errorf("%s: got %s, want %q", link, got, want)
		}
	}
}

// FuzzOrigin checks that a gateway and a client agree on a URL, however often either has normalized it.
func FuzzOrigin(f *testing.F) {
	for link := range origins {
		f.Add(link)
	}
	f.Fuzz(func(t *testing.T, link string) {
		first, err := Origin(link)
		if err != nil {
			return
		}
		if second, err := Origin(first.String()); err != nil || second.String() != first.String() {
			t.Errorf("%q: got %s, and then %s, %v", link, first, second, err)
		}
	})
}

func TestRace(t *testing.T) {
	errCertificate := errors.New("bad certificate")
	connect := func(ctx context.Context, ip string) (net.Conn, error) {
		switch ip {
		case "silent":
			<-ctx.Done()
			return nil, ctx.Err()
		case "refuses":
			return nil, &net.OpError{Op: "dial"}
		case "expired":
			return nil, errCertificate
		}
		nc, _ := net.Pipe()
		return nc, nil
	}
	for _, test := range []struct {
		ips  string
		took time.Duration
		err  error
	}{
		{"refuses expired works", 0, nil},
		{"silent silent works", 2 * nextAddressAfter, nil},
		{"refuses expired refuses", 0, errCertificate},
		{"expired silent", time.Minute, errCertificate},
		{"silent", time.Minute, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			_, err := race(ctx, strings.Fields(test.ips), connect)
			if took := time.Since(began); took != test.took || !errors.Is(err, test.err) {
				t.Errorf("%s: got %v after %s, want %v after %s", test.ips, err, took, test.err, test.took)
			}
		})
	}
}

func TestConnIsAByteStreamWithDeadlines(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	conns := make(chan net.Conn, 1)
	server.Config.ConnContext = func(ctx context.Context, nc net.Conn) context.Context {
		conns <- nc
		return ctx
	}
	server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, err := Accept(w, r, <-conns); err == nil {
			defer c.Close()
			io.Copy(c, c)
		}
	})
	server.StartTLS()
	defer server.Close()
	c, err := Dial(t.Context(), server.URL+"/#general", server.Client().Transport.(*http.Transport).TLSClientConfig)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got, want := string(c.(*Conn).Binding()), "url "+server.URL; got != want {
		t.Errorf("got the binding %q, want %q", got, want)
	}
	parts := []string{"a", "", strings.Repeat("b", 40<<10)}
	for _, part := range parts {
		if _, err := io.WriteString(c, part); err != nil {
			t.Fatal(err)
		}
	}
	want := strings.Join(parts, "")
	if got, err := io.ReadAll(io.LimitReader(c, int64(len(want)))); string(got) != want {
		t.Errorf("got %d bytes and %v, want %d bytes", len(got), err, len(want))
	}
	c.SetReadDeadline(time.Now())
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v after the deadline", err)
	}
}

func TestDialExplainsResponses(t *testing.T) {
	for status, want := range map[int]string{
		http.StatusFound:              `redirects to "/elsewhere"`,
		http.StatusForbidden:          "check the URL",
		http.StatusServiceUnavailable: `503: "\x1bbusy"`,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "/elsewhere")
			http.Error(w, "\x1bbusy", status)
		}))
		if _, err := Dial(t.Context(), server.URL, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("status %d: got %v, want %s", status, err, want)
		}
		server.Close()
	}
}
