package systemtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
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
				t.Fatalf("the phone hears %q, want %q", got, want)
			}
		case <-testContext(t).Done():
			t.Fatalf("the phone does not hear %q", want)
		}
	}
	const greeting = "px tells you here when somebody mentions ada, or writes to ada alone."
	dir, flags := t.TempDir(), []string{"--phones", strings.TrimPrefix(topic.URL, "http://"), "--phone-pause", "2s"}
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
		t.Errorf("the phone also hears %q", <-notices)
	}
}
