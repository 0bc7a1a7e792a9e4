package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"positivity-exchange/comms"
)

// TestPushNotifiesOfUnseenMessages expects one notification for five mentions, none for displayed messages, and no
// duplicates while one shard is killed and another stops. The push server is the test's own.
func TestPushNotifiesOfUnseenMessages(t *testing.T) {
	t.Parallel()
	notices := make(chan string, 100)
	topic := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		notices <- string(body)
	}))
	defer topic.Close()
	hears := func(want string) {
		t.Helper()
		select {
		case got := <-notices:
			if got != want {
				t.Fatalf("got the push notification %q, want %q", got, want)
			}
		case <-testContext(t).Done():
			t.Fatalf("missing push notification %q", want)
		}
	}
	const greeting = "px will notify you here about mentions of ada and direct messages to ada."
	dir, flags := t.TempDir(), []string{"--push-host", strings.TrimPrefix(topic.URL, "http://"), "--push-delay", "2s"}
	shards := map[string]*process{"s1": startShard(t, dir, "s1", flags...), "s2": startShard(t, dir, "s2", flags...)}
	router := startRouter(t, dir).addr("client")
	bob := connectWithKey(t, "bob", newKey(t), router)
	drainEvents(bob)
	say := func(room, text string) {
		t.Helper()
		if _, err := bob.Send(testContext(t), room, text); err != nil {
			t.Fatal(err)
		}
	}
	join := func(room string) {
		t.Helper()
		if err := bob.Join(testContext(t), room, nil); err != nil {
			t.Fatal(err)
		}
	}
	join("general")

	public := freeAddr(t) // Her client is relayed.
	start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--http", "", "--listen", public, "--public", public)
	ada := newTerminal(t).client("ada", 100, 30, "--router", public, "--user", "ada", "--room", "general")
	looksAway := func() { // waits until new messages count as unread
		t.Helper()
		ada.typeText("\x1b[O") // focus-out event
		unread := regexp.MustCompile(`general +\d`)
		ada.see("what is unread in #general", func(screen string) bool {
			say("general", "the kettle boils")
			return unread.MatchString(screen)
		})
	}
	ada.seeRegistered("ada")
	ada.line("/phone " + topic.URL + "/k3f9q2x7")
	hears(greeting) // from the owner of the accounts and #general; the other shard learns later
	looksAway()
	for range 5 {
		if _, err := bob.Post("general", "ada: are you there?"); err != nil {
			t.Fatal(err)
		}
	}
	hears("bob mentioned you in #general (5 times)")

	ada.typeText("\x1b[I")
	ada.line("/join tea")
	ada.seeText("#tea ")
	say("general", "ada: you do not read this, but see that it is there")
	ada.seeText("@1")
	ada.line("/phone " + topic.URL + "/k3f9q2x7 text")
	hears(greeting)
	ada.line("/join general")
	ada.seeText("see that it is there")
	looksAway()
	join("ada+bob")
	say("ada+bob", "this is for you alone")
	hears("bob: this is for you alone")

	served, err := bob.Where(testContext(t), comms.PersonalRoom("ada"))
	if err != nil {
		t.Fatal(err)
	}
	shards[served.Shard].kill()
	delete(shards, served.Shard)
	await(t, "new owner of ada's own room", func() bool {
		now, err := bob.Where(testContext(t), comms.PersonalRoom("ada"))
		return err == nil && now.Shard != served.Shard
	})
	say("general", "all is well again")
	ada.seeText("all is well again") // She has rejoined the room.
	say("general", "ada: it was a crash")
	hears("bob in #general: ada: it was a crash")

	startShard(t, dir, "s3", flags...)
	say("general", "ada: now it moves")
	for _, last := range shards {
		last.signal(syscall.SIGTERM)
	}
	hears("bob in #general: ada: now it moves")
	if len(notices) > 0 {
		t.Errorf("unexpected push notification %q", <-notices)
	}
}

func TestPushFailuresAreShownWithoutTokens(t *testing.T) {
	t.Parallel()
	const operatorToken, userToken = "tk_operator0secret", "tk_user0secret"
	var accepted atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+operatorToken {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		accepted.Add(1)
	}))
	defer server.Close()
	dir, host := t.TempDir(), strings.TrimPrefix(server.URL, "http://")
	tokens := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(tokens, fmt.Appendf(nil, "%s %s\n", server.URL, operatorToken), 0o600); err != nil {
		t.Fatal(err)
	}
	shard := startShard(t, dir, "s1", "--push-host", host, "--push-token-file", tokens, "--log-level", "debug")
	router := startRouter(t, dir).addr("client")
	ada := newTerminal(t).client("ada", 200, 30, "--router", router, "--user", "ada", "--room", "general")
	ada.seeRegistered("ada")

	ada.line("/phone http://:" + userToken + "@" + host + "/k3f9q2x7")
	failure := "push notifications to " + host + " fail: the access token"
	ada.seeText("Your " + failure)
	ada.seeText("***@" + host)
	ada.see("a screen without the token", func(screen string) bool { return !strings.Contains(screen, userToken) })
	status := awaitOutput(t, t.TempDir(), 0, failure, "status", "--router", router)
	if shown := status + shard.log(); strings.Contains(shown, "secret@") || strings.Contains(shown, "tk_") || strings.Contains(shown, "k3f9q2x7") {
		t.Errorf("the status or the log reveals a token or the topic:\n%s", shown)
	}

	ada.line("/phone " + server.URL + "/k3f9q2x7")
	await(t, "a post with the operator's token", func() bool { return accepted.Load() == 1 })
	await(t, "a status without the failure", func() bool {
		out, _, _ := px("status", "--router", router)
		return strings.Contains(out, "s1") && !strings.Contains(out, "push")
	})
}
