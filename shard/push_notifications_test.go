package shard

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/stored"
)

// pushRig is a shard on which bob gets push notifications with text from a mock server. Nothing is posted before flush.
type pushRig struct {
	t             *testing.T
	server        *Server
	addr          string
	settings      Settings     // with which the shard posts at once
	notifications chan string  // bodies that the mock has accepted
	status        atomic.Int32 // with which the mock rejects notifications; 0 if it accepts them
}

func newPushRig(t *testing.T, changes ...func(*Options)) *pushRig {
	t.Helper()
	rig := &pushRig{t: t, notifications: make(chan string, 10)}
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status := rig.status.Load(); status != 0 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(int(status))
		} else if body, err := io.ReadAll(r.Body); err == nil {
			rig.notifications <- string(body)
		}
	}))
	t.Cleanup(mock.Close)
	pool := peer.NewPool(keys, "s2", "boot", nil)
	t.Cleanup(func() { pool.Close() })
	hosts, _ := push.ParseHosts([]string{strings.TrimPrefix(mock.URL, "http://")})
	opts := optionsOn(t, memlog.NewStore().Open())
	rig.addr, opts.Settings.Push, opts.Nodes = opts.Listener.Addr().String(), push.NewPoster(hosts), pool
	opts.SendPush = func(ctx context.Context, call comms.Call) error {
		return pool.RequestPush(ctx, func() string { return rig.addr }, call)
	}
	for _, change := range changes {
		change(&opts)
	}
	rig.settings = opts.Settings
	rig.server = run(t, opts, func(s *Server) { s.timing.indexDelay = 0 })
	registerAccounts(t, rig.addr, "ada", "bob", "cy")
	rig.must(loginOperator(t, rig.addr), comms.ChangeName{User: "bob", Key: accountKey("bob"), Do: comms.SetPhone, Value: mock.URL + "/topic text"})
	awaitPush(t, rig.notifications) // the test notification
	rig.server.SetSettings(Settings{})
	rig.set("joined.go", "1:0")
	rig.set("room.bob+cy", "yes")
	rig.set("room.ada+bob", "yes")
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

// set changes a setting of bob.
func (rig *pushRig) set(key, value string) {
	rig.t.Helper()
	rig.must(loginAccount(rig.t, rig.addr, "bob"), comms.SetFact{Room: comms.PersonalRoom("bob"), Key: key, Value: value})
}

// send stores a message, and returns its sequence number.
func (rig *pushRig) send(user, room, text string) uint64 {
	rig.t.Helper()
	return rig.post(user, comms.SendMessage{Room: room, Content: text})
}

// flush lets the shard post notifications.
func (rig *pushRig) flush() { rig.server.SetSettings(rig.settings) }

// expect checks the notification for the messages so far. A last message makes sure that there is one.
func (rig *pushRig) expect(want string) {
	rig.t.Helper()
	nextMillisecond()
	rig.send("cy", "bob+cy", "end")
	rig.flush()
	if got, want := awaitPush(rig.t, rig.notifications), strings.TrimSpace(want+"\ncy: end"); got != want {
		rig.t.Errorf("got %q, want %q", got, want)
	}
}

// nextMillisecond returns once a new record is later than all earlier ones.
func nextMillisecond() {
	for now := time.Now().UnixMilli(); time.Now().UnixMilli() <= now; {
		runtime.Gosched()
	}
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
		"private room":        {room: privateRoom, want: "ada in #" + comms.RoomTitle(privateRoom, "") + ": bob: secret"},
		"read":                {room: direct, by: "bob", key: comms.FactRead, value: direct + ":9"},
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
			rig.set(comms.FactRoom+privateRoom, "yes")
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
			rig.expect(c.want)
		})
	}
}

func TestRateLimitedPushIsReportedAndRetried(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.status.Store(http.StatusTooManyRequests)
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
	rig.status.Store(0)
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
	for name, c := range map[string]struct{ key, value, zone, want string }{
		"pause":        {key: comms.FactPause, value: fmt.Sprint(now.Add(time.Hour).UnixMilli())},
		"ended pause":  {key: comms.FactPause, value: fmt.Sprint(now.UnixMilli()), want: "ada: hello"},
		"other hours":  {key: comms.FactQuiet, value: hours(2*time.Hour, 4*time.Hour), want: "ada: hello"},
		"quiet hours":  {key: comms.FactQuiet, value: hours(-time.Hour, time.Hour)},
		"another zone": {key: comms.FactQuiet, value: hours(-time.Hour, time.Hour), zone: "Asia/Tokyo", want: "ada: hello"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig := newPushRig(t)
			rig.set(comms.FactTimeZone, c.zone)
			rig.set(c.key, c.value)
			nextMillisecond()
			rig.send("ada", "ada+bob", "hello")
			if c.want == "" {
				rig.flush()
				rig.awaitProgress("ada+bob")
				rig.set(c.key, "")
			}
			rig.expect(c.want)
		})
	}
}

func TestEndingDoNotDisturbEarlyPushesNothing(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.set(comms.FactPause, fmt.Sprint(time.Now().Add(time.Hour).UnixMilli()))
	nextMillisecond()
	rig.send("ada", "ada+bob", "hello")
	rig.set(comms.FactPause, "")
	rig.expect("")
}

// awaitProgress waits until the shard has stored that bob's topic has handled a room's messages.
func (rig *pushRig) awaitProgress(room string) {
	rig.t.Helper()
	await(rig.t, "the stored progress", func() bool {
		facts, _ := stored.Facts(rig.t.Context(), rig.server.opts.Log, comms.PersonalRoom("bob"))
		return strings.Contains(facts.Set[roomlog.FactNotified+"topic"], room+":")
	})
}

// The shard handles a removal in the background, by when the user may have set a new topic.
func TestRemovingATargetSendsNoTestNotification(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.flush()
	rig.server.notifier.SendTest(t.Context(), comms.ChangeName{User: "bob", Key: accountKey("bob"), Do: comms.SetPhone}, time.Now())
	rig.expect("")
}

func TestNewTargetGetsNoOlderMessages(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	target := comms.ChangeName{User: "bob", Key: accountKey("bob"), Do: comms.SetPhone}
	topic := rig.server.opts.Accounts.PushTarget("bob").URL
	rig.must(loginOperator(t, rig.addr), target)
	rig.send("ada", "ada+bob", "before")
	nextMillisecond()
	rig.settings.PushDelay = time.Hour
	rig.flush()
	target.Value = topic + " text"
	rig.must(loginOperator(t, rig.addr), target)
	awaitPush(t, rig.notifications) // the test notification
	rig.settings.PushDelay = 0
	rig.expect("")
}
