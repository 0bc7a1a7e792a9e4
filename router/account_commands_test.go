package router

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/tlsconn/testcert"
)

// TestDeviceCodesAndPushEndpointsAreRateLimited checks both quotas. Each change is a permanent record that every node reads, and
// a new push endpoint also receives a request.
func TestDeviceCodesAndPushEndpointsAreRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		c := &conn{router: r, ctx: r.ctx, userAddr: &net.TCPAddr{IP: net.IPv4(203, 0, 113, 7)}, user: "ada", key: "K"}
		for do, made := range map[string]limits.Quota{comms.AddCode: limits.DeviceCodeQuota, comms.SetPhone: limits.PushQuota} {
			for r.limiter.TakeQuota(made, limits.Payer{From: c.userAddr}) == nil {
			}
			if e, _ := c.changeAccount(comms.ChangeName{User: "ada", Do: do}).(comms.Error); e.Code != comms.CodeTooMany {
				t.Errorf("%s: got %+v", do, e)
			}
		}
	})
}

// TestRegistrationSucceedsWithoutShardResponse covers a registration that takes effect although its response is lost. The client must
// not be told that the name is taken, or it would discard its key.
func TestRegistrationSucceedsWithoutShardResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Peers = peer.NewPool(r.opts.Keys, "r1", "rb", func(context.Context, string) (net.Conn, error) { return nil, errors.New("no answer") })
		defer r.opts.Peers.Close()
		nc := dialPipe(t, r).nc
		defer nc.Close()
		client, session := readGreeting(t, nc)
		_, key, _ := ed25519.GenerateKey(nil)
		hello := comms.Hello{Version: comms.Version, User: "ada", Claim: true}.Sign(key, session, nil)
		applied := time.AfterFunc(time.Second, func() {
			claim, _ := r.opts.Names.Change(comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: hello.Key}, time.Now())
			r.opts.Names.Apply(comms.Position{Seq: 1, Epoch: 1}, claim, true)
		})
		defer applied.Stop()
		answer := roundTrip(t, client, hello)
		if welcome, _ := answer.(comms.Welcome); !welcome.Own {
			t.Errorf("got %+v, want a welcome for a registered user", answer)
		}
	})
}

// TestKeyLoginRequiresChannelBinding checks that key authentication is rejected on a TLS connection without channel
// binding, even if the login was signed without one. Guests are accepted, and so are keys behind a proxy.
func TestKeyLoginRequiresChannelBinding(t *testing.T) {
	authority, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	files, err := authority.Sign(time.Now().Add(time.Hour), "localhost")
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	_, key, _ := ed25519.GenerateKey(nil)
	for name, c := range map[string]struct {
		key, behindProxy bool
		want             string
	}{
		"a key":                {true, false, comms.CodeBadKey},
		"a guest":              {false, false, ""},
		"a key behind a proxy": {true, true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, stop := newPipeRouter()
				defer stop()
				r.opts.BehindProxy = c.behindProxy
				// With renegotiation enabled, Go exports no channel binding, just as without Extended Master Secret.
				r.opts.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, Renegotiation: tls.RenegotiateOnceAsClient}
				nc := tls.Client(dialPipe(t, r).nc, &tls.Config{InsecureSkipVerify: true})
				defer nc.Close()
				conn, session := readGreeting(t, nc)
				hello := comms.Hello{Version: comms.Version, User: "ada"}
				if c.key {
					hello = hello.Sign(key, session, nil)
				}
				answer := roundTrip(t, conn, hello)
				if refused, _ := answer.(comms.Error); refused.Code != c.want {
					t.Errorf("got %+v, want error code %q", answer, c.want)
				}
			})
		})
	}
}

func TestUnregistrableNamesAreRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Names = accounts.NewUnloaded()
		r.opts.Names.MarkLoaded()
		_, key, _ := ed25519.GenerateKey(nil)
		login := func(user string) comms.Event {
			nc := dialPipe(t, r).nc
			defer nc.Close()
			client, session := readGreeting(t, nc)
			hello := comms.Hello{Version: comms.Version, User: user, Claim: true}.Sign(key, session, nil)
			return roundTrip(t, client, hello)
		}
		names := []string{comms.NoticeUser, "p-x", "people", strings.Repeat("a", comms.MaxUserName)}
		for _, name := range names {
			if e, _ := login(name).(comms.Error); e.Code != comms.CodeBadUser {
				t.Errorf("%s gets %+v", name, e)
			}
		}
	})
}
