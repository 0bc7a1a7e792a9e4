package tlsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn/testcert"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// signed returns an authority and the files of a certificate that it signed.
func signed(t testing.TB, until time.Time, hosts ...string) (*testcert.Authority, testcert.Files) {
	t.Helper()
	a, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	files, err := a.Sign(until, hosts...)
	if err != nil {
		t.Fatal(err)
	}
	return a, files
}

// configs returns the configs of a server and of a client that trusts it.
func configs(t testing.TB) (server, client *tls.Config) {
	t.Helper()
	_, files := signed(t, time.Now().Add(time.Hour), "127.0.0.1", "px.test")
	c, err := LoadCertificate(files.Cert, files.Key, nil)
	if err != nil {
		t.Fatal(err)
	}
	client, err = Roots(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	return c.Config(), client
}

// listen runs an echo server that first sends a greeting. A nil config disables TLS.
func listen(t testing.TB, config *tls.Config) (addr string, errs <-chan error) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	results := make(chan error, 16)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			nc, err = Accept(ctx, nc, config, "router")
			results <- err
			if err != nil {
				continue
			}
			io.WriteString(nc, "{}\r\n")
			io.Copy(nc, nc)
			nc.Close()
		}
	}()
	t.Cleanup(func() { cancel(); ln.Close(); <-done })
	return ln.Addr().String(), results
}

func TestEchoOverTLS(t *testing.T) {
	server, client := configs(t)
	for name, version := range map[string]uint16{"TLS 1.2": tls.VersionTLS12, "TLS 1.3": tls.VersionTLS13} {
		t.Run(name, func(t *testing.T) {
			addr, _ := listen(t, server)
			config := client.Clone()
			config.MaxVersion = version
			nc, err := Dial(t.Context(), addr, config)
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			if got := nc.(*Conn).ConnectionState().Version; got != version {
				t.Errorf("version %x", got)
			}
			said := "{}\r\n" + strings.Repeat("x", 40_000)
			go io.WriteString(nc, said[4:])
			got := make([]byte, len(said))
			if _, err := io.ReadFull(nc, got); err != nil || string(got) != said {
				t.Errorf("got %d bytes, %v", len(got), err)
			}
		})
	}
}

// The error is one line that names the address and the fix.
func TestDialErrorsExplainCause(t *testing.T) {
	good, trusted := configs(t)
	nobody, _ := configs(t)
	dir := t.TempDir()
	a, err := testcert.NewAuthority(dir)
	if err != nil {
		t.Fatal(err)
	}
	roots, err := Roots(dir + "/ca.pem")
	if err != nil {
		t.Fatal(err)
	}
	with := func(until time.Time, hosts ...string) *tls.Config {
		files, err := a.Sign(until, hosts...)
		if err != nil {
			t.Fatal(err)
		}
		pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
		if err != nil {
			t.Fatal(err)
		}
		return &tls.Config{Certificates: []tls.Certificate{pair}}
	}
	named := trusted.Clone()
	named.ServerName = "px.test"
	for name, c := range map[string]struct {
		server, client *tls.Config
		want           string
	}{
		"fits":              {good, trusted, ""},
		"named":             {good, named, ""},
		"unknown authority": {nobody, trusted, "is signed by nobody trusted here: name its authority's file with --tls-ca"},
		"expired":           {with(time.Now().Add(-time.Minute), "127.0.0.1"), roots, "expired on 20"},
		"wrong name":        {with(time.Now().Add(time.Hour), "example.org", "10.0.0.7"), roots, "is not for 127.0.0.1 but for example.org, 10.0.0.7"},
		"plain server":      {nil, trusted, "does not speak TLS: leave out --tls and --tls-ca"},
	} {
		t.Run(name, func(t *testing.T) {
			addr, _ := listen(t, c.server)
			nc, err := Dial(t.Context(), addr, c.client)
			if err == nil {
				nc.Close()
			}
			switch {
			case (err == nil) != (c.want == ""):
				t.Errorf("got %v, want %q", err, c.want)
			case err != nil && (!IsConfigError(err) || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), addr) || strings.Contains(err.Error(), "\n")):
				t.Errorf("got %q, want a line with %q and %s", err, c.want, addr)
			}
		})
	}
}

// A client without TLS receives an error event, whatever it sent first.
func TestPlaintextClientReceivesError(t *testing.T) {
	server, _ := configs(t)
	addr, errs := listen(t, server)
	for _, said := range []string{`{"_ct":"hello","v":1}` + "\r\n", `{"_ct":"hello","v":1,"features":["` + strings.Repeat("f", 20_000) + "\"]}\r\n", "GET / HTTP/1.1\r\n\r\n"} {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(nc, said); err != nil {
			t.Fatal(err)
		}
		e, err := comms.NewClientConn(nc).ReadEvent()
		if told, ok := e.(comms.Error); !ok || told.Code != comms.CodeTLS || !strings.Contains(told.Message, "the router requires TLS: use --tls or --tls-ca") || !IsConfigError(&told) {
			t.Errorf("got %+v, %v", e, err)
		}
		nc.Close()
		if err := <-errs; err == nil {
			t.Error("accepted")
		}
	}
}

// A plaintext server reads a handshake, and a plaintext client reads an alert. Both report that the peer uses TLS.
func TestPlaintextReaderDetectsTLS(t *testing.T) {
	for name, first := range map[string]string{"handshake": "\x16\x03\x01\x02\x00", "alert": "\x15\x03\x03\x00\x02"} {
		ours, theirs := net.Pipe()
		go io.WriteString(theirs, first)
		_, err := comms.NewClientConn(ours).ReadEvent()
		if !IsConfigError(err) || !strings.Contains(err.Error(), "use --tls or --tls-ca") {
			t.Errorf("%s: %v", name, err)
		}
		ours.Close()
		theirs.Close()
	}
}

// The deadline covers a client that sends one byte at a time, a silent client, which also receives the reason, and a
// silent server.
func TestHandshakeHasADeadline(t *testing.T) {
	server, client := configs(t)
	synctest.Test(t, func(t *testing.T) {
		dripping, drips := net.Pipe()
		go func() {
			drips.Write([]byte("\x16\x03\x01\x02\x00"))
			for {
				time.Sleep(time.Second)
				if _, err := drips.Write([]byte{1}); err != nil {
					return
				}
			}
		}()
		start := time.Now()
		if _, err := Accept(t.Context(), dripping, server, "shard"); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(start) != comms.FrameTimeout {
			t.Errorf("dripping: %v after %s", err, time.Since(start))
		}

		silent, listening := net.Pipe()
		told := make(chan comms.Event, 1)
		go func() {
			e, _ := comms.NewClientConn(listening).ReadEvent()
			told <- e
		}()
		start = time.Now()
		if _, err := Accept(t.Context(), silent, server, "shard"); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(start) != comms.FrameTimeout {
			t.Errorf("silent: %v after %s", err, time.Since(start))
		}
		if e, ok := (<-told).(comms.Error); !ok || e.Code != comms.CodeTLS {
			t.Errorf("got %+v", e)
		}

		ours, theirs := net.Pipe()
		go io.Copy(io.Discard, theirs)
		start = time.Now()
		if _, err := Client(t.Context(), ours, "px.test:1", client); err == nil || IsConfigError(err) || time.Since(start) != comms.DialTimeout {
			t.Errorf("silent server: %v after %s", err, time.Since(start))
		}

		ours, _ = net.Pipe()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start = time.Now()
		if _, err := Accept(ctx, ours, server, "shard"); err == nil || time.Since(start) != time.Second {
			t.Errorf("stopped: %v after %s", err, time.Since(start))
		}
	})
}

// Close returns promptly even if the peer reads nothing. (*tls.Conn).Close would wait 5 s.
func TestCloseDoesNotWait(t *testing.T) {
	server, client := configs(t)
	now := time.Now()
	client.Time = func() time.Time { return now } // the certificates are valid in real time, not virtual time
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		go Client(t.Context(), theirs, "px.test:1", client) //nolint:errcheck // Accept reports any failure
		nc, err := Accept(t.Context(), ours, server, "shard")
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		start := time.Now()
		nc.Close()
		if took := time.Since(start); took > closeGrace {
			t.Errorf("Close took %s", took)
		}
	})
}

// The peer reads sealed data of any size that was written to Underlying, and then EOF.
func TestSealedDataIsReadableByPeer(t *testing.T) {
	server, client := configs(t)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	want := strings.Repeat("small", 3) + strings.Repeat("large", 30_000) + "small"
	done := make(chan error, 1)
	go func() {
		done <- func() error {
			nc, err := ln.Accept()
			if err != nil {
				return err
			}
			secure, err := Accept(t.Context(), nc, server, "shard")
			if err != nil {
				return err
			}
			c := secure.(*Conn)
			for _, piece := range []string{want[:5], want[5:10], want[10:15], want[15 : len(want)-5], want[len(want)-5:]} {
				b, err := c.Seal(nil, []byte(piece))
				if err != nil {
					return err
				}
				if _, err := c.Underlying().Write(b); err != nil {
					return err
				}
			}
			return c.Close()
		}()
	}()
	nc, err := Dial(t.Context(), ln.Addr().String(), client)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if got, err := io.ReadAll(nc); err != nil || string(got) != want {
		t.Errorf("got %d bytes of %d, %v", len(got), len(want), err)
	}
	if err := <-done; err != nil {
		t.Error(err)
	}
}
