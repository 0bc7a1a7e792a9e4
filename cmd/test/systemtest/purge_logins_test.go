package systemtest

import (
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongPurgeHandlesAwkwardNames(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	s := newScripted(t)
	s.expect("user reserve friend", 0, "")
	s.expect("send --room general --user friend welcome", 0, "")
	names := []string{strings.Repeat("x", 32), "troll-1", "troll1", "tro11l", "people", "-dash", "plain", "e-v-e"}
	for _, name := range names {
		s.expect("send --room general --user "+name+" spam", 0, "")
		s.expect("react --user "+name+" general 1 :eggplant:", 0, "")
	}
	s.otherDevice().eventually("user register eve", "") // From now on, e-v-e looks like an account.
	for range 2 {
		s.expect("purge", 0, "purged 9 users")
	}
	if out := s.expect("tail --no-follow --json --room general --user friend", 0, "welcome"); strings.Contains(out, "spam") || strings.Contains(out, `"reactions"`) {
		t.Errorf("messages or reactions are left:\n%s", out)
	}
	for _, name := range names {
		s.expect("send --room general --user "+name+" back", exitFailed, "blocked")
	}
	s.expect("purge px", exitUsage, "px")
	s.expect("user unblock "+names[0], 0, "")
	s.eventually("send --room general --user "+names[0]+" sorry", "")
}

func TestPurgeAfterARouterRestart(t *testing.T) {
	t.Parallel()
	s := newScripted(t)
	s.eventually("user register eve", "")
	s.expect("user reserve bot", 0, "")
	s.expect("webhook create alerts general", 0, "")
	for user, text := range map[string]string{"eve": "spam", "troll": "spam", "bot": "useful"} {
		s.eventually("send --room general --user "+user+" "+text, "")
	}
	s.router.signal(syscall.SIGTERM)
	<-s.router.exited
	s.startRouter()

	s.eventually("user logins", "guest, login not recorded")
	s.expect("purge --address 127.0.0.1", exitFailed, "because a router restarted: eve troll")
	s.expect("purge", 0, "2 users (eve, troll)")
	if out := s.expect("tail --no-follow --room general --user bot", 0, "useful"); strings.Contains(out, "spam") {
		t.Errorf("spam is left:\n%s", out)
	}
}

// TestPurgeReportsGuestsOfALostRouter checks that px purge does not guess when the remaining router has been running
// all the time: such a guest could also have been connected for days.
func TestPurgeReportsGuestsOfALostRouter(t *testing.T) {
	t.Parallel()
	s := newScripted(t)
	lost := start(t, "router", "--name", "lost", "--data", s.dir, "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0")
	s.expect("send --room general --user eve spam", 0, "")
	// A session that may choose its router could log in at the remaining one too.
	troll, err := client.Connect(testContext(t), client.Options{Routers: []string{lost.addr("client")}, FixedRouters: true, User: "troll"})
	if err != nil {
		t.Fatal(err)
	}
	if err := troll.Join(testContext(t), "general", nil); err != nil {
		t.Fatal(err)
	}
	if _, err := troll.Send(testContext(t), "general", "spam"); err != nil {
		t.Fatal(err)
	}
	troll.Close()
	lost.kill()
	if out := s.expect("purge", exitFailed, "purged 1 user"); !strings.Contains(out, "restarted: troll") {
		t.Errorf("got %q, want troll to be reported", out)
	}
	s.expect("purge troll", 0, "1 message")
}
