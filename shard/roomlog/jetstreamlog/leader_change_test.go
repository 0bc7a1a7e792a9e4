package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// dropRequests routes the log's API requests through a relay. The returned function makes the relay drop the next
// request whose subject starts with the given text, as NATS does during a leader change.
func dropRequests(t *testing.T, l *Log) (dropNext func(subject string)) {
	t.Helper()
	var drop atomic.Pointer[string]
	_, err := l.nc.Subscribe("relay.>", func(m *nats.Msg) {
		subject := strings.TrimPrefix(m.Subject, "relay.")
		if d := drop.Load(); d != nil && strings.HasPrefix(subject, *d) {
			drop.Store(nil)
			return
		}
		err := l.nc.PublishRequest("$JS.API."+subject, m.Reply, m.Data)
		if err != nil && !errors.Is(err, nats.ErrConnectionClosed) { // A request can arrive after the test has ended.
			t.Error(err)
		}
	})
	if err == nil {
		l.apiPrefix = "relay."
		l.js, err = jetstream.NewWithAPIPrefix(l.nc, l.apiPrefix)
	}
	if err != nil {
		t.Fatal(err)
	}
	return func(subject string) { drop.Store(&subject) }
}

func TestDroppedRequestsAreRetried(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	setVersion := func(ctx context.Context, l *Log) error { return l.SetVersion(ctx, roomlog.VersionCuts) }
	for name, c := range map[string]struct {
		dropped string
		call    func(context.Context, *Log) error
	}{
		"Version":            {"STREAM.INFO", func(ctx context.Context, l *Log) error { _, err := l.Version(ctx); return err }},
		"SetVersion, read":   {"STREAM.INFO", setVersion},
		"SetVersion, update": {"STREAM.UPDATE", setVersion},
		"Erase": {"STREAM.INFO", func(ctx context.Context, l *Log) error {
			e := &erasure{Log: l, p: l.partitions[0], epoch: 1}
			return e.onAllReplicas(ctx, func(context.Context) error { return nil })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := openOwned(t, url).Log
			dropNext := dropRequests(t, l)
			var err error
			for range 3 { // this process may stall until the call times out
				dropNext(c.dropped)
				if err = c.call(t.Context(), l); err == nil {
					return
				}
			}
			t.Error(err)
		})
	}
}

func TestElectionCancelsRequestsToItsStream(t *testing.T) {
	t.Parallel()
	l := openOwned(t, natstest.Start(t, natstest.Config{}).URL())
	if err := l.WatchElections(); err != nil {
		t.Fatal(err)
	}
	for range 5 { // this process may stall until the requests time out
		elected, done := l.canceler.begin(t.Context(), "elected")
		defer done()
		other, done := l.canceler.begin(t.Context(), "other")
		defer done()
		if err := l.nc.Publish(leaderElectedPrefix+"elected", nil); err != nil {
			t.Fatal(err)
		}
		if <-elected.Done(); errors.Is(elected.Err(), context.Canceled) && other.Err() == nil {
			return
		}
	}
	t.Error("the election did not cancel exactly the request to its own stream")
}

// A leader that returns after a network partition rejects a write from its outdated state. The current leader may
// have stored the same write.
func TestRejectionByDeposedLeaderIsNotLostTail(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	for _, c := range []struct {
		code        jetstream.ErrorCode
		description string
		stored      bool
	}{
		{codeStale, "wrong last sequence: 1", false},
		{codeStale, "wrong last sequence: 1", true},
		{codeStale, "wrong last sequence: 0", true},
		{codeInFlight, "wrong last sequence", true},
	} {
		l, ctx := openOwned(t, url), t.Context()
		listenTo := func(subject string) {
			s, err := l.js.Stream(ctx, l.partitions[0].stream)
			if err == nil {
				config := s.CachedInfo().Config
				config.Subjects = []string{subject}
				_, err = l.js.UpdateStream(ctx, config)
			}
			if err != nil {
				t.Error(err)
			}
		}
		listenTo(l.cluster + ".elsewhere") // so that the deposed leader replies first
		deposed, err := l.nc.Subscribe(l.partitions[0].filter, func(m *nats.Msg) {
			listenTo(l.partitions[0].filter)
			if c.stored {
				if _, err := l.nc.RequestMsgWithContext(ctx, &nats.Msg{Subject: m.Subject, Header: m.Header, Data: m.Data}); err != nil {
					t.Error(err)
				}
			}
			if err := l.nc.Publish(m.Reply, fmt.Appendf(nil, `{"error":{"code":400,"err_code":%d,"description":%q}}`, c.code, c.description)); err != nil {
				t.Error(err)
			}
		})
		if err == nil {
			err = deposed.AutoUnsubscribe(1)
		}
		if err != nil {
			t.Fatal(err)
		}
		for seq := uint64(1); seq <= 2; seq++ {
			if err := l.Log.Append(ctx, 0, 1, []roomlog.Record{record("go", seq)}); err != nil {
				t.Errorf("%+v: append %d: %v", c, seq, err)
			}
		}
		if records, err := l.Read(ctx, 0, "go", 1, 10, 1<<20); err != nil || len(records) != 2 {
			t.Errorf("%+v: the room has %+v, %v; want 2 records", c, records, err)
		}
	}
}

// The former owner's cache, like a deposed leader, still says that it owns the partition.
func TestAppendWithoutRecordsNoticesATakeover(t *testing.T) {
	t.Parallel()
	url, ctx := natstest.Start(t, natstest.Config{}).URL(), t.Context()
	former := openOwned(t, url)
	if err := former.Append(ctx, 0, 1, nil); err != nil {
		t.Fatal(err)
	}
	next := mustOpen(t, Options{URL: url, Cluster: former.cluster, Partitions: len(former.partitions)})
	owner, err := next.Owner(ctx, 0)
	if err == nil {
		_, err = next.Acquire(ctx, 0, owner, roomlog.Owner{Name: "next", Boot: "next"})
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := former.Append(ctx, 0, 1, nil); !errors.Is(err, roomlog.ErrFenced) {
		t.Errorf("got %v, want %v", err, roomlog.ErrFenced)
	}
}
