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
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
)

// webPushRig is a pushRig on which bob also has the browsers "one" and "two", with endpoints at a mock push service.
type webPushRig struct {
	*pushRig
	url   string
	posts chan string // the browsers to which the shard has posted

	mu       sync.Mutex
	statuses map[string]int // the mock's response by browser; 201 if unset
}

func newWebPushRig(t *testing.T) *webPushRig {
	rig := &webPushRig{statuses: map[string]int{}, posts: make(chan string, 100)}
	mock := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); !strings.HasPrefix(got, "vapid ") {
			t.Errorf("the endpoint receives the credentials %q", got)
		}
		rig.mu.Lock()
		defer rig.mu.Unlock()
		browser := r.URL.Path[1:]
		rig.posts <- browser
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
	rig.flush()
	operator := loginOperator(t, rig.addr)
	rig.must(operator, comms.ChangeName{User: "bob", Do: comms.CreatePushKey})
	for _, browser := range []string{"one", "two"} {
		rig.must(operator, comms.ChangeName{User: "bob", Do: comms.AddKey, Key: accountKey(browser), Device: browser})
		rig.must(operator, rig.subscription(browser, mock.URL+"/"+browser))
	}
	rig.expect("the test notifications", "one two")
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

// expect waits for the next posts.
func (rig *webPushRig) expect(what, want string) {
	rig.t.Helper()
	var posts []string
	for range strings.Fields(want) {
		posts = append(posts, awaitPush(rig.t, rig.posts))
	}
	slices.Sort(posts)
	if got := strings.Join(posts, " "); got != want || len(rig.posts) > 0 {
		rig.t.Errorf("%s: posted to %q and %d more, want %q", what, got, len(rig.posts), want)
	}
}

func TestActiveClientCancelsEarlierNotifications(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.send("ada", "go", "bob: you see the badge")
	rig.must(loginAccount(t, rig.addr, "bob"), comms.SetFact{Room: comms.PersonalRoom("bob"), Key: comms.FactRead, Live: true})
	nextMillisecond()
	rig.send("ada", "go", "bob: you have left")
	rig.expect("ada in #go: bob: you have left")
}

func TestResponsesOfPushServices(t *testing.T) {
	t.Parallel()
	rig := newWebPushRig(t)
	accounts := rig.server.opts.Accounts
	failureOfOne := func() string { return accounts.Devices("bob", "")[1].PushFailure }

	rig.respond("one", http.StatusBadRequest)
	rig.respond("two", http.StatusGone)
	rig.send("ada", "ada+bob", "first")
	rig.expect("at first", "one two")
	await(t, "the stored results", func() bool { return failureOfOne() != "" && len(accounts.Subscriptions("bob", "")) == 1 })
	stored := accounts.LastApplied()
	rig.send("ada", "ada+bob", "second")
	rig.expect("after a 400 and a 410", "one")
	await(t, "two counted failures", func() bool { return rig.server.Status().Members[0].PushFailed == 2 })
	if got := failureOfOne(); !strings.Contains(got, "400") || accounts.LastApplied() != stored {
		t.Errorf("the device list has the failure %q, want the 400, stored once", got)
	}
	if faults := rig.server.opts.Settings.WebPush.Faults(time.Now()); len(faults) != 1 || !strings.Contains(faults[0].What, "400") {
		t.Errorf("got the faults %v, want only the 400", faults)
	}

	rig.respond("one", http.StatusCreated)
	rig.send("ada", "ada+bob", "third")
	rig.expect("after the failure", "one")
	await(t, "the end of the failure", func() bool {
		return failureOfOne() == "" && len(rig.server.opts.Settings.WebPush.Faults(time.Now())) == 0
	})
}

func TestFailingTargetCatchesUpWithoutAffectingOthers(t *testing.T) {
	t.Parallel()
	rig := newWebPushRig(t)
	rig.status.Store(http.StatusTooManyRequests)
	rig.respond("one", http.StatusTooManyRequests) // Without Retry-After, that pauses it for a minute.
	rig.send("ada", "ada+bob", "first")
	rig.expect("at first", "one two")
	rig.send("ada", "ada+bob", "second")
	rig.expect("while the others are paused", "two")
	rig.status.Store(0)
	if got, want := awaitPush(t, rig.notifications), "ada: first\nada: second"; got != want {
		t.Errorf("the topic got %q, want %q", got, want)
	}
	rig.expect("after the retry", "")
}

func TestSubscriptionNeedsWebPushAndAnAllowedHost(t *testing.T) {
	t.Parallel()
	with, without := newWebPushRig(t), newPushRig(t)
	without.flush()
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
	rig.expect("the reminder", "one two")
}
