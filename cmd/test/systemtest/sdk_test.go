package systemtest

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms/tlsconn"
)

func connectTo(t testing.TB, user string, routers ...string) *client.Session {
	t.Helper()
	s, err := client.Connect(testContext(t), client.Options{Routers: routers, User: user})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// connectWithKey connects a client with a key, and registers its name.
func connectWithKey(t testing.TB, user string, key ed25519.PrivateKey, routers ...string) (s *client.Session) {
	t.Helper()
	await(t, user+" with a name", func() bool { // A router waits three seconds for the decision; the first can take longer.
		var err error
		if s, err = client.Connect(t.Context(), client.Options{Routers: routers, User: user, Key: key, Claim: true}); err != nil {
			t.Log(err)
			return false
		}
		if !s.Own() {
			s.Close()
		}
		return s.Own()
	})
	t.Cleanup(func() { s.Close() })
	return s
}

// connectRestricted connects a client that can only reach the given addresses.
func connectRestricted(t *testing.T, user string, reach ...string) *client.Session {
	t.Helper()
	s, err := client.Connect(testContext(t), client.Options{Routers: reach, User: user, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
		if !slices.Contains(reach, addr) {
			t.Errorf("%s is sent to %s", user, addr)
			return nil, errors.New("nobody reaches it")
		}
		return tlsconn.Dial(ctx, addr, nil)
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// registerUsers registers users, and returns their sessions.
func registerUsers(t *testing.T, router string, users ...string) map[string]*client.Session {
	t.Helper()
	people := map[string]*client.Session{}
	for _, user := range users {
		key := newKey(t)
		await(t, user+" claims a name", func() bool {
			s, err := client.Connect(t.Context(), client.Options{Routers: []string{router}, User: user, Key: key, Claim: true})
			if err != nil || !s.Own() {
				return false
			}
			people[user] = s
			t.Cleanup(func() { s.Close() })
			return true
		})
	}
	return people
}

func newKey(t testing.TB) ed25519.PrivateKey {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// keyFile writes a key in the format of --key, and returns the path.
func keyFile(t *testing.T, key ed25519.PrivateKey) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte(base64.RawURLEncoding.EncodeToString(key.Seed())), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func drainEvents(s *client.Session) {
	go func() {
		for range s.Events() {
		}
	}()
}

// awaitEvent reads events until one matches.
func awaitEvent[E client.Event](t testing.TB, s *client.Session, fits func(E) bool) E {
	t.Helper()
	ctx := testContext(t)
	for {
		select {
		case e := <-s.Events():
			if e, is := e.(E); is && fits(e) {
				return e
			}
		case <-ctx.Done():
			var none E
			t.Fatalf("no %T comes that fits", none)
		}
	}
}

// fillRoom stores n messages.
func fillRoom(b testing.TB, router, room string, n int) {
	writer := connectTo(b, "writer", router)
	if err := writer.Join(b.Context(), room, nil); err != nil {
		b.Fatal(err)
	}
	for i := range n {
		if _, err := writer.Post(room, fmt.Sprintf("message-%06d", i+1)); err != nil {
			b.Fatal(err)
		}
	}
	for stored := 0; stored < n; {
		if m, ok := (<-writer.Events()).(client.Message); ok && m.Mine {
			stored++
		}
	}
	writer.Close()
}

// ownerOf returns the name of the shard that serves a room.
func ownerOf(t *testing.T, router *process, room string) string {
	t.Helper()
	s := connectTo(t, "", router.addr("client"))
	defer s.Close()
	at, err := s.Where(testContext(t), room)
	if err != nil {
		t.Fatal(err)
	}
	return at.Shard
}
