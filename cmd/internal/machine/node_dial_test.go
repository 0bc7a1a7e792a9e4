//go:build unix

package machine

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/membership"
)

func keysOf(t *testing.T, secret []byte) *Keys {
	keys, err := NewKeys("m", func() (membership.Secret, error) { return membership.Secret{Present: secret}, nil })
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// startEchoNode returns the address of a node that greets, and echoes one line. Without keys it acts like an older
// release, and rejects any line that is not JSON.
func startEchoNode(t *testing.T, keys *Keys, greeting []byte) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	serve := func(nc net.Conn) {
		var err error
		if keys == nil {
			nc.Write(greeting)
		} else if nc, err = tlsconn.AcceptUpgrade(t.Context(), nc, greeting, keys.TLS(), "router"); err != nil {
			return
		}
		defer nc.Close()
		line, _ := bufio.NewReader(nc).ReadBytes('\n')
		if _, err := comms.DecodeEvent(line); err != nil {
			line = comms.AppendEvent(nil, comms.Error{Code: comms.CodeNotJSON})
		}
		nc.Write(line)
	}
	serving.Go(func() {
		for nc, err := listener.Accept(); err == nil; nc, err = listener.Accept() {
			serving.Go(func() { serve(nc) })
		}
	})
	return listener.Addr().String()
}

func TestEncryptNeverFallsBackToPlaintext(t *testing.T) {
	secret := membership.NewSecret()
	ours, theirs := keysOf(t, secret), keysOf(t, membership.NewSecret())
	greeting := comms.AppendEvent(nil, comms.LoginSuccessful{Session: "s", User: "u"})
	plain := func(ctx context.Context, addr string) (net.Conn, error) { return tlsconn.Dial(ctx, addr, nil) }
	for _, tc := range []struct {
		name     string
		node     *Keys
		greeting []byte
		wantErr  error
	}{
		{name: "shard", node: ours},
		{name: "router", node: ours, greeting: greeting},
		{name: "impostor that declines", greeting: greeting, wantErr: tlsconn.ErrNoUpgrade},
		{name: "impostor with another secret", node: theirs, wantErr: ErrWrongSecret},
	} {
		t.Run(tc.name, func(t *testing.T) {
			nc, err := keysOf(t, secret).Encrypt(plain)(t.Context(), startEchoNode(t, tc.node, tc.greeting))
			if !errors.Is(err, tc.wantErr) {
				t.Fatalf("got the error %v, want %v", err, tc.wantErr)
			}
			if err != nil {
				return
			}
			defer nc.Close()
			if _, isTLS := nc.(*tlsconn.Conn); !isTLS {
				t.Error("the connection does not use TLS")
			}
			want := string(comms.AppendEvent(nil, comms.Goodbye{Reason: "echo"}))
			io.WriteString(nc, want)
			if got, _ := io.ReadAll(nc); string(got) != want {
				t.Errorf("received %q, want %q", got, want)
			}
		})
	}
}
