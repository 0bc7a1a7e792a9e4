package shard

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
)

// webPushRig is a pushRig on which bob also has the browsers "one" and "two", with endpoints at a mock push service.
type webPushRig struct {
	*pushRig
	url string

	mu       sync.Mutex
	statuses map[string]int // the mock's response by browser; 201 if unset
	posts    []string       // the browsers to which the shard has posted
}

func newWebPushRig(t *testing.T) *webPushRig {
	rig := &webPushRig{statuses: map[string]int{}}
	mock := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); !strings.HasPrefix(got, "vapid ") {
			t.Errorf("the endpoint receives the credentials %q", got)
		}
		rig.mu.Lock()
		defer rig.mu.Unlock()
		browser := r.URL.Path[1:]
		rig.posts = append(rig.posts, browser)
		w.WriteHeader(max(rig.statuses[browser], http.StatusCreated))
	}))
	t.Cleanup(mock.Close)
	roots := x509.NewCertPool()
	roots.AddCert(mock.Certificate())
	hosts, _ := push.ParseHosts([]string{strings.TrimPrefix(mock.URL, "https://")})
	hosts.Tokens = push.Tokens{mock.URL: "tk_ntfy"}
	pool := peer.NewPool(keys, "s2", "boot", nil)
	t.Cleanup(func() { pool.Close() })
	rig.url = mock.URL
	rig.pushRig = newPushRig(t, func(opts *Options) {
		opts.Settings.WebPush = push.NewWebPoster("https://chat.example.org", hosts, roots)
		opts.ChangeAccount = func(ctx context.Context, change comms.ChangeName) error {
			return pool.ChangeName(ctx, opts.Listener.Addr().String, change)
		}
	})
	operator := loginOperator(t, rig.addr)
	rig.must(operator, comms.ChangeName{User: "bob", Do: comms.CreatePushKey})
	for _, browser := range []string{"one", "two"} {
		rig.must(operator, comms.ChangeName{User: "bob", Do: comms.AddKey, Key: accountKey(browser), Device: browser})
		rig.must(operator, rig.subscription(browser, mock.URL+"/"+browser))
		awaitPush(t, rig.calls) // the result of the test notification
	}
	if got := rig.deliver(); got != "one two" {
		t.Fatalf("the test notifications went to %q", got)
	}
	return rig
}

func (rig *pushRig) subscription(browser, endpoint string) comms.ChangeName {
	const keys = " BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4 BTBZMqHH6r4Tts7J_aSIgg "
	value := endpoint + keys + rig.server.opts.Accounts.PushKey().Public
	return comms.ChangeName{User: "bob", Do: comms.SetSubscription, Key: accountKey(browser), Value: value}
}

func (rig *webPushRig) respond(browser string, status int) {
	rig.mu.Lock()
	defer rig.mu.Unlock()
	rig.statuses[browser] = status
}

// deliver posts bob's queued notifications unless they wait for a retry, and returns the browsers that have had a
// request since the last call.
func (rig *webPushRig) deliver() string {
	p := rig.server.findPartition(membership.Partition(comms.PersonalRoom("bob")))
	p.mu.Lock()
	due := p.pushQueue("bob").Due(time.Now(), 0)
	p.mu.Unlock()
	if len(due) > 0 {
		p.deliverPush("bob", due)
	}
	rig.mu.Lock()
	defer rig.mu.Unlock()
	posts := slices.Sorted(slices.Values(rig.posts))
	rig.posts = nil
	return strings.Join(posts, " ")
}

func (rig *webPushRig) expect(what, want string) {
	rig.t.Helper()
	if got := rig.deliver(); got != want {
		rig.t.Errorf("%s: posted to %q, want %q", what, got, want)
	}
}

func (rig *webPushRig) turnOffTopic() {
	rig.must(loginOperator(rig.t, rig.addr), comms.ChangeName{User: "bob", Key: accountKey("bob"), Do: comms.SetPhone})
	awaitPush(rig.t, rig.calls)
}

func TestBrowsersAreNotifiedOnlyOfUnseenMessages(t *testing.T) {
	t.Parallel()
	rig := newWebPushRig(t)
	rig.turnOffTopic()
	bob, personal := loginAccount(t, rig.addr, "bob"), comms.PersonalRoom("bob")
	rig.must(bob, comms.SetFact{Room: personal, Key: comms.FactJoined + "go", Value: "1:0"})
	for range 3 {
		rig.send("ada", "go", "bob: are you there?")
	}
	rig.expect("three mentions", "one two")

	rig.send("ada", "go", "bob: you see this")
	rig.must(bob, comms.SetFact{Room: personal, Key: comms.FactRead, Value: "go:9", Live: true})
	rig.expect("an active client", "")

	rig.must(bob, comms.SetFact{Room: personal, Key: comms.FactNotify + "go", Value: "none"})
	rig.send("ada", "go", "bob: muted")
	rig.expect("a muted room", "")
}

func TestResponsesOfPushServices(t *testing.T) {
	t.Parallel()
	rig := newWebPushRig(t)
	rig.turnOffTopic()
	accounts := rig.server.opts.Accounts
	failureOfOne := func() string { return accounts.Devices("bob", "")[1].PushFailure }

	rig.respond("one", http.StatusForbidden)
	rig.respond("two", http.StatusGone)
	rig.send("ada", "ada+bob", "first")
	rig.expect("at first", "one two")
	stored := accounts.LastApplied()
	rig.send("ada", "ada+bob", "second")
	rig.expect("after a 403 and a 410", "one")
	if got := failureOfOne(); !strings.Contains(got, "403") || accounts.LastApplied() != stored {
		t.Errorf("the device list has the failure %q, want the 403, stored once", got)
	}
	if faults := rig.server.opts.Settings.WebPush.Faults(time.Now()); len(faults) != 1 || !strings.Contains(faults[0].What, "403") {
		t.Errorf("got the faults %v, want only the 403", faults)
	}
	if got := rig.server.Status().Members[0].PushFailed; got != 2 {
		t.Errorf("counted %d failures, want 2", got)
	}

	rig.respond("one", http.StatusCreated)
	rig.send("ada", "ada+bob", "third")
	rig.expect("after the failure", "one")
	if faults := rig.server.opts.Settings.WebPush.Faults(time.Now()); failureOfOne() != "" || len(faults) > 0 {
		t.Errorf("after a success, got the failure %q and the faults %v", failureOfOne(), faults)
	}
}

func TestRateLimitedTargetsDoNotAffectOthers(t *testing.T) {
	t.Parallel()
	rig := newWebPushRig(t)
	rig.limited.Store(true)
	rig.respond("one", http.StatusTooManyRequests)
	rig.send("ada", "ada+bob", "first")
	rig.expect("at first", "one two")
	rig.expect("without a new message", "")
	rig.send("ada", "ada+bob", "second")
	rig.expect("while the others are paused", "two")
}

func TestSubscriptionNeedsWebPushAndAnAllowedHost(t *testing.T) {
	t.Parallel()
	with, without := newWebPushRig(t), newPushRig(t)
	for name, test := range map[string]struct {
		rig    *pushRig
		change comms.ChangeName
	}{
		"another host":           {with.pushRig, with.subscription("one", strings.Replace(with.url, "127.0.0.1", "localhost", 1)+"/one")},
		"subscription, when off": {without, without.subscription("bob", with.url+"/one")},
		"key, when off":          {without, comms.ChangeName{User: "bob", Do: comms.CreatePushKey}},
	} {
		if got := loginOperator(t, test.rig.addr).errorCode(test.change); got != comms.CodeNotAllowed {
			t.Errorf("%s: got %q", name, got)
		}
	}
	with.expect("after the rejections", "")
}

func TestSignOnReminderReachesTopicAndBrowsers(t *testing.T) {
	t.Parallel()
	rig := newWebPushRig(t)
	if err := rig.server.opts.Log.SetVersion(t.Context(), roomlog.Version5); err != nil {
		t.Fatal(err)
	}
	// The reminder is due at once, because bob has not linked an identity.
	require := comms.ChangeName{User: comms.OperatorUser, Do: comms.RequireSignOn, Value: "1h https://chat.example.org"}
	rig.must(loginOperator(t, rig.addr), require)
	const want = "Your sign-in expires soon. Sign in to keep getting notifications. https://chat.example.org/sso"
	if got := awaitPush(t, rig.notifications); !strings.HasPrefix(got, want) {
		t.Errorf("the topic got %q, want %q", got, want)
	}
	await(t, "a post to each browser", func() bool {
		rig.mu.Lock()
		defer rig.mu.Unlock()
		return len(rig.posts) >= 2
	})
	rig.expect("the reminder", "one two")
}
