package systemtest

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// sendHello sends a hello over a new connection, which lasts until the test ends, and returns the response. Routers
// send a greeting first, for which change may sign the hello.
func sendHello(t *testing.T, addr string, router bool, hello comms.Hello, change func(comms.Hello, string) comms.Hello) (*comms.Conn, comms.Event) {
	t.Helper()
	conn := comms.NewClientConn(dialPlain(t, addr))
	hello.Version = comms.Version
	if router {
		greeting, err := conn.ReadEvent()
		if err != nil {
			t.Fatal(err)
		}
		if change != nil {
			hello = change(hello, greeting.(comms.LoginSuccessful).Session)
		}
	}
	if err := conn.WriteCommand(hello); err != nil {
		t.Fatal(err)
	}
	answer, err := conn.ReadEvent()
	if err != nil {
		t.Fatal(err)
	}
	return conn, answer
}

// TestRevokedLoginsAreDisconnectedEverywhere covers a blocked user, a guest whose name gets registered, and a removed device.
// Every router and shard must disconnect them within 10 s, and reject their tickets and signatures.
func TestRevokedLoginsAreDisconnectedEverywhere(t *testing.T) {
	t.Parallel()
	dir, public := t.TempDir(), freeAddr(t)
	shards := []string{startShard(t, dir, "s1").addr("client"), startShard(t, dir, "s2").addr("client")}
	inner := startRouter(t, dir).addr("client")
	start(t, "router", "--data", dir, "--listen", public, "--http", "", "--gossip", "127.0.0.1:0", "--public", public)
	key, signed := newKey(t), comms.Hello{}
	sign := func(h comms.Hello, session string) comms.Hello {
		signed = h.Sign(key, session, nil)
		return signed
	}
	refused := func(what, addr string, router bool, hello comms.Hello, change func(comms.Hello, string) comms.Hello, code string) {
		t.Helper()
		if _, answer := sendHello(t, addr, router, hello, change); answer.(comms.Error).Code != code {
			t.Errorf("%s is answered %+v, want %s", what, answer, code)
		}
	}
	tickets, open := map[string]string{}, map[*comms.Conn]string{} // expected goodbye code of each connection
	for user, hello := range map[string]comms.Hello{"eve": {User: "eve", Claim: true}, "fay": {User: "fay", Claim: true, Device: "laptop"}, "dora": {User: "dora"}} {
		change, code := sign, comms.CodeNameTaken
		switch user {
		case "eve":
			code = comms.CodeNameBlocked
		case "dora":
			change = nil
		}
		for _, router := range []string{inner, public} {
			var conn *comms.Conn
			var welcome comms.Welcome
			await(t, "decision about "+user, func() bool { // After three seconds without a decision, the client is a guest.
				var answer comms.Event
				conn, answer = sendHello(t, router, true, hello, change)
				var ok bool
				if welcome, ok = answer.(comms.Welcome); !ok {
					t.Fatalf("%s: got %+v", user, answer)
				}
				return welcome.Own == hello.Claim
			})
			tickets[user], open[conn] = welcome.Ticket, code
		}
		for _, shard := range append(shards, public) {
			conn, answer := sendHello(t, shard, shard == public, comms.Hello{User: user, Ticket: tickets[user]}, nil)
			if _, ok := answer.(comms.Welcome); !ok {
				t.Fatalf("%s: got %+v", user, answer)
			}
			open[conn] = code
		}
	}
	refused("a replayed signature", inner, true, signed, nil, comms.CodeBadKey)
	refused("a forged signature", inner, true, comms.Hello{User: "eve"}, func(h comms.Hello, session string) comms.Hello {
		h = h.Sign(newKey(t), session, nil)
		h.Key = comms.PublicKey(key)
		return h
	}, comms.CodeBadKey)

	for _, words := range [][]string{{"user", "block", "eve"}, {"device", "remove", "fay", "laptop"}} {
		await(t, fmt.Sprint(words), func() bool {
			_, problem, code := px(append(words, "--router", inner, "--data", dir)...)
			return code == 0 || strings.Contains(problem, "no device") // An earlier response was lost.
		})
	}
	connectWithKey(t, "dora", newKey(t), inner)
	began, lateness := time.Now(), measureLateness(t)
	for conn, code := range open {
		for ended := false; !ended; {
			switch e, err := conn.ReadEvent(); e := e.(type) {
			case nil:
				t.Fatalf("a connection ends with %v, want %s", err, code)
			case comms.Goodbye:
				if ended = true; e.Reason != code {
					t.Errorf("a connection ends with %+v, want %s", e, code)
				}
			}
		}
	}
	if took, late := time.Since(began), lateness(); took > 10*time.Second+10*late {
		t.Errorf("all are out after %s; the machine itself was late by %s at worst", took, late)
	}
	for user, code := range map[string]string{"eve": comms.CodeNameBlocked, "dora": comms.CodeNameTaken} {
		for _, addr := range append(shards, public, inner) {
			refused("a stolen ticket of "+user, addr, !slices.Contains(shards, addr), comms.Hello{User: user, Ticket: tickets[user]}, nil, code)
		}
	}
	for _, shard := range shards {
		refused("the ticket of a removed device", shard, false, comms.Hello{User: "fay", Ticket: tickets["fay"]}, nil, comms.CodeNameTaken)
	}
	refused("a blocked person", inner, true, comms.Hello{User: "eve", Claim: true}, sign, comms.CodeNameBlocked)
}

// TestConcurrentRegistrationHasOneWinnerDuringFailover has two users register the same name through different routers, while the
// shards are killed and restarted in turn.
func TestConcurrentRegistrationHasOneWinnerDuringFailover(t *testing.T) {
	testConcurrentRegistration(t, 40, 200*time.Millisecond)
}

func TestSoakConcurrentRegistrationHasOneWinnerDuringFailover(t *testing.T) {
	testlevel.Soak(t)
	testConcurrentRegistration(t, 1000, 0)
}

func testConcurrentRegistration(t *testing.T, names int, pause time.Duration) {
	t.Parallel()
	dir := t.TempDir()
	routers := []string{startRouter(t, dir).addr("client"), startRouter(t, dir).addr("client")}
	shards := []*process{startShard(t, dir, "s1"), startShard(t, dir, "s2")}
	claim := func(user string, key ed25519.PrivateKey, router string) (own bool) {
		for {
			s, err := client.Connect(t.Context(), client.Options{Routers: []string{router}, User: user, Key: key, Claim: true, EventBuffer: -1})
			var refused *client.RefusedError
			switch {
			case errors.As(err, &refused) && refused.Code == comms.CodeNameTaken:
				return false
			case t.Context().Err() != nil: // The test has failed elsewhere.
				return false
			case err != nil: // The router got no decision.
				t.Logf("%s: %v", user, err)
				continue
			}
			own = s.Own()
			s.Close()
			if own {
				return true
			}
		}
	}
	var next, killed atomic.Int64
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait) // Logging after the test has ended would panic.
	for range 4 {
		wg.Go(func() {
			for n := next.Add(1); t.Context().Err() == nil && (n <= int64(names) || killed.Load() < 4); n = next.Add(1) {
				user, keys, owns := fmt.Sprint("user-", n), []ed25519.PrivateKey{newKey(t), newKey(t)}, make([]bool, 2)
				var both sync.WaitGroup
				for i := range keys {
					both.Go(func() { owns[i] = claim(user, keys[i], routers[i]) })
				}
				both.Wait()
				if owns[0] == owns[1] {
					t.Errorf("%s belongs to both: %t", user, owns[0])
				}
				for i := range keys { // later, through the other router
					if own := claim(user, keys[i], routers[1-i]); own != owns[i] {
						t.Errorf("%s changes hands: %t, then %t", user, owns[i], own)
					}
				}
				sleep(t.Context(), pause) // spreads the registrations over the kills
			}
		})
	}
	done := make(chan struct{})
	go func() { wg.Wait(); close(done) }()
	for running := true; running; killed.Add(1) {
		i := int(killed.Load()) % len(shards)
		shards[i].kill()
		shards[i] = startShard(t, dir, fmt.Sprint("s", i+1))
		select {
		case <-done:
			running = false
		case <-time.After(500 * time.Millisecond): // allows registrations and moves while all shards run
		}
	}
	t.Logf("%d names, %d shards killed", next.Load(), killed.Load())
}
