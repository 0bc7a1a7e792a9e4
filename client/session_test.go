package client_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"positivity-exchange/client"
)

// connected starts a cluster and returns it with a session that has joined #go.
func connected(t *testing.T, shards ...string) (*fakeCluster, *client.Session) {
	t.Helper()
	c := newCluster(shards...)
	t.Cleanup(c.close)
	s := login(t, "ada", c.router.addr())
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	next[client.Joined](t, s)
	return c, s
}

func login(t *testing.T, user string, routers ...string) *client.Session {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s, err := client.Connect(ctx, client.Options{Routers: routers, User: user})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// post posts n messages and returns their ids.
func post(t *testing.T, s *client.Session, n int) (ids []string) {
	t.Helper()
	for i := range n {
		id, err := s.Post("go", fmt.Sprint("message ", i))
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
	}
	return ids
}

// acknowledged reads events until all ids are acknowledged, and requires consecutive sequence numbers starting at
// from.
func acknowledged(t *testing.T, s *client.Session, from uint64, ids []string) {
	t.Helper()
	for i, id := range ids {
		m := next[client.Message](t, s)
		if m.Seq != from+uint64(i) || m.ID != id || !m.Mine {
			t.Fatalf("got %+v, want sequence %d of %s", m, from+uint64(i), id)
		}
	}
	if left := s.Unacknowledged(); len(left) != 0 {
		t.Errorf("not acknowledged: %v", left)
	}
}
