package shard

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog/memlog"
)

// pushRig is a shard on which bob gets push notifications with text from a mock server. Nothing is posted before flush.
type pushRig struct {
	t             *testing.T
	server        *Server
	addr          string
	notifications chan string     // bodies that the mock has accepted
	calls         chan comms.Call // notification requests that the shard has queued
	limited       atomic.Bool     // the mock answers 429
}

func newPushRig(t *testing.T, changes ...func(*Options)) *pushRig {
	t.Helper()
	rig := &pushRig{t: t, notifications: make(chan string, 10), calls: make(chan comms.Call, 10)}
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil && !rig.limited.Load() {
			rig.notifications <- string(body)
			return
		}
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusTooManyRequests)
	}))
	t.Cleanup(mock.Close)
	pool := peer.NewPool(keys, "s2", "boot", nil)
	t.Cleanup(func() { pool.Close() })
	hosts, _ := push.ParseHosts([]string{strings.TrimPrefix(mock.URL, "http://")})
	opts := optionsOn(t, memlog.NewStore().Open())
	rig.addr, opts.Settings.Push, opts.Settings.PushDelay = opts.Listener.Addr().String(), push.NewPoster(hosts), time.Hour
	opts.SendPush = func(ctx context.Context, call comms.Call) error {
		if !call.Add {
			defer func() { rig.calls <- call }()
		}
		return pool.RequestPush(ctx, func() string { return rig.addr }, call)
	}
	for _, change := range changes {
		change(&opts)
	}
	rig.server = run(t, opts, func(s *Server) { s.timing.fanOutPause, s.timing.indexDelay = 0, 0 })
	registerAccounts(t, rig.addr, "ada", "bob", "cy")
	rig.must(loginOperator(t, rig.addr), comms.ChangeName{User: "bob", Key: accountKey("bob"), Do: comms.SetPhone, Value: mock.URL + "/topic text"})
	awaitPush(t, rig.notifications) // the test notification
	awaitPush(t, rig.calls)         // and its result
	return rig
}

func awaitPush[T any](t *testing.T, from chan T) (got T) {
	t.Helper()
	select {
	case got = <-from:
	case <-time.After(time.Minute):
		t.Fatalf("no %T arrives", got)
	}
	return got
}

func (rig *pushRig) must(who *testClient, command comms.Command) {
	rig.t.Helper()
	if code := who.errorCode(command); code != "" {
		rig.t.Fatalf("%+v: %s", command, code)
	}
}

// send posts a message that notifies bob, waits until the notification is queued, and returns the message's sequence.
func (rig *pushRig) send(user, room, text string) uint64 {
	rig.t.Helper()
	author := loginAccount(rig.t, rig.addr, user)
	author.join(room, nil)
	author.send(comms.SendMessage{Room: room, ID: comms.NewSessionID(), Content: text})
	return awaitPush(rig.t, rig.calls).Seq
}

// flush ends the delay of the queued notifications.
func (rig *pushRig) flush() {
	p := rig.server.findPartition(membership.Partition(comms.PersonalRoom("bob")))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sendDuePushes(time.Now().Add(2 * time.Hour))
}

func TestPushIsCheckedWhenSent(t *testing.T) {
	t.Parallel()
	const direct = "ada+bob"
	for name, c := range map[string]struct {
		room    string
		by      string // who makes the change; "" is an operator
		key     string // a fact, or "m." for the message
		value   string
		account comms.ChangeName
		want    string
	}{
		"unchanged":           {room: "go", want: "ada in #go: bob: secret"},
		"deleted":             {room: direct, by: "ada", key: "m."},
		"deleted by operator": {room: "go", key: "m."},
		"edited":              {room: direct, by: "ada", key: "m.", value: "oops", want: "ada: oops"},
		"mention edited out":  {room: "go", by: "ada", key: "m.", value: "oops"},
		"recipient banned":    {room: "go", key: "role.bob", value: comms.RoleBanned},
		"recipient muted":     {room: "go", key: "role.bob", value: comms.RoleMuted, want: "ada in #go: bob: secret"},
		"recipient removed":   {room: privateRoom, by: "ada", key: "role.bob"},
		"room closed":         {room: privateRoom, by: "ada", key: comms.FactClosed, value: "yes"},
		"author ignored":      {room: direct, by: "bob", key: comms.FactIgnored + "ada", value: "yes"},
		"level none":          {room: direct, by: "bob", key: comms.FactNotify + direct, value: "none"},
		"author blocked":      {room: direct, account: comms.ChangeName{User: "ada", Do: comms.BlockName}},
		"author blocked, 1 h": {room: "go", account: comms.ChangeName{User: "ada", Do: comms.BlockName, Value: "1h"}},
		"author deleted":      {room: direct, account: comms.ChangeName{User: "ada", Do: comms.DeleteName}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig := newPushRig(t)
			ada := loginAccount(t, rig.addr, "ada")
			rig.must(ada, comms.CreateRoom{Room: privateRoom})
			rig.must(ada, comms.SetFact{Room: privateRoom, Key: "role.bob", Value: comms.RoleMember})
			loginAccount(t, rig.addr, "bob").join(c.room, nil)
			seq := rig.send("ada", c.room, "bob: secret")

			who, change := loginOperator(t, rig.addr), comms.SetFact{Room: c.room, Key: c.key, Value: c.value}
			if c.by != "" {
				who = loginAccount(t, rig.addr, c.by)
			}
			if c.key == comms.FactMessage {
				change.Key = comms.ChangeOf(seq, "").Key
			} else if c.by == "bob" {
				change.Room = comms.PersonalRoom("bob")
			}
			if c.key != "" {
				rig.must(who, change)
			} else if c.account.Do != "" {
				rig.must(who, c.account)
			}
			rig.send("cy", "bob+cy", "end")
			rig.flush()
			if got, want := awaitPush(t, rig.notifications), strings.TrimSpace(c.want+"\ncy: end"); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestRateLimitedPushIsReportedAndRetried(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.limited.Store(true)
	seq := rig.send("ada", "ada+bob", "secret")
	rig.flush()
	awaitResult := func(bob *testClient, failed bool) {
		t.Helper()
		for {
			if told, is := bob.next().(comms.FactTold); is && told.Key == comms.FactPushFailure && strings.Contains(told.Value, "429") == failed {
				return
			}
		}
	}
	var bob *testClient
	for range 2 { // The second client certainly joins after the failure.
		bob = loginAccount(t, rig.addr, "bob")
		bob.join(comms.PersonalRoom("bob"), nil)
		awaitResult(bob, true)
	}
	if faults := rig.server.Status().Faults; len(faults) != 1 || !strings.Contains(faults[0].What, "429") {
		t.Errorf("the status has the faults %v, want one for the 429", faults)
	}
	rig.must(loginAccount(t, rig.addr, "ada"), comms.SetFact{Room: "ada+bob", Key: comms.ChangeOf(seq, "").Key, Value: "edited"})
	rig.limited.Store(false)
	if got := awaitPush(t, rig.notifications); got != "ada: edited" {
		t.Errorf("the retry posts %q, want the edited text", got)
	}
	awaitResult(bob, false)
}

func TestDoNotDisturbDropsPushes(t *testing.T) {
	t.Parallel()
	now := time.Now().UTC()
	hours := func(from, to time.Duration) string {
		return now.Add(from).Format("15:04-") + now.Add(to).Format("15:04 UTC")
	}
	rig := newPushRig(t)
	bob := loginAccount(t, rig.addr, "bob")
	call := comms.Call{User: "bob", Room: "ada+bob", By: "ada", Seq: rig.send("ada", "ada+bob", "hello")}
	for _, step := range []struct {
		key, value string
		want       int
	}{
		{comms.FactPause, fmt.Sprint(now.Add(time.Hour).UnixMilli()), 0},
		{comms.FactPause, fmt.Sprint(now.UnixMilli()), 1},
		{comms.FactQuiet, hours(2*time.Hour, 4*time.Hour), 1},
		{comms.FactQuiet, hours(-time.Hour, time.Hour), 0},
		{comms.FactTimeZone, "Asia/Tokyo", 1},
	} {
		rig.must(bob, comms.SetFact{Room: comms.PersonalRoom("bob"), Key: step.key, Value: step.value})
		if got, err := rig.server.notifier.Revalidate(t.Context(), "bob", []comms.Call{call}); err != nil || len(got) != step.want {
			t.Errorf("with %s=%s: %d notifications (%v), want %d", step.key, step.value, len(got), err, step.want)
		}
	}
}
