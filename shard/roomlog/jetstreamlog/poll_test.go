package jetstreamlog

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// awaitNewest calls Newest until storage responds.
func awaitNewest(t *testing.T, l retryLog, room string) (at roomlog.Position, err error) {
	retryNoAnswer(func() error { at, err = l.Newest(t.Context(), 0, room); return err })
	return at, err
}

// checkPolls lets one log write and another poll. It calls disrupt before each write.
func checkPolls(t *testing.T, writer, poller retryLog, rounds uint64, disrupt func()) {
	ctx := t.Context()
	mustSucceed(t, poller.Register(ctx, roomlog.Process{Name: "s2", Boot: "b2"}))
	var lastNotice uint64
	for seq := uint64(1); seq <= rounds; seq++ {
		disrupt()
		mustSucceed(t, writer.Append(ctx, 0, 1, []roomlog.Record{record("go", seq)}))
		mustSucceed(t, writer.Notify(ctx))
		before, err := writer.awaitInfoPatiently(t)
		mustSucceed(t, err)
		for range 3 {
			if at, err := awaitNewest(t, poller, "go"); err != nil || at.Seq != seq {
				t.Fatalf("right after the acknowledgement of record %d: got %+v, %v", seq, at, err)
			}
		}
		after, err := writer.awaitInfoPatiently(t)
		if err != nil || after.State.LastSeq != before.State.LastSeq {
			t.Fatalf("the polls took the stream from sequence %d to %d (%v)", before.State.LastSeq, after.State.LastSeq, err)
		}
		notice, err := poller.Renew(ctx, "b2")
		mustSucceed(t, err)
		again, err := poller.Renew(ctx, "b2")
		if err != nil || notice <= lastNotice || again != notice {
			t.Fatalf("after the notice %d and a change: got %d and then %d, %v", lastNotice, notice, again, err)
		}
		lastNotice = notice
	}
}

// awaitInfoPatiently returns the state of partition 0's stream.
func (l retryLog) awaitInfoPatiently(t *testing.T) (streamInfo, error) {
	return l.awaitInfo(testwait.Context(t), l.partitions[0].stream, "", 0)
}

func TestPollsAreFreshAndStoreNothingWithMinimalPermissions(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{Conf: `authorization { users: [{user: px, password: p, ` + minimalPermissions + `}] }`})
	opts := Options{URL: strings.Replace(s.URL(), "//", "//px:p@", 1), Cluster: "px", Partitions: 1, InboxPrefix: "_INBOX_px"}
	writer, poller := mustOpen(t, opts), mustOpen(t, opts)
	for range 2 {
		if at, err := awaitNewest(t, poller, "go"); !errors.Is(err, roomlog.ErrNoRoom) {
			t.Fatalf("before the room exists: got %+v, %v; want ErrNoRoom", at, err)
		}
	}
	_, err := writer.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
	mustSucceed(t, err)
	mustSucceed(t, writer.Append(t.Context(), 0, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}))
	checkPolls(t, writer, poller, 5, func() {})
	testwait.Until(t, "a poll that the server answers", func() bool {
		_, ok := poller.pollNewestSeq(t.Context(), poller.partitions[0].stream, roomSubject(poller.partitions[0], "go"))
		return ok
	})
}

func TestPollsAreFreshAndStoreNothingWhileLeadersChange(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	servers := natstest.StartCluster(t, 3)
	writer := openOwned(t, natstest.URLs(servers))
	poller := mustOpen(t, Options{URL: servers[1].URL(), Cluster: writer.cluster, Partitions: len(writer.partitions)})
	checkPolls(t, writer, poller, 10, func() {
		for _, stream := range []string{writer.partitions[0].stream, writer.streamName} {
			mustSucceed(t, writer.nc.PublishRequest("$JS.API.STREAM.LEADER.STEPDOWN."+stream, nats.NewInbox(), nil))
		}
	})
}

// A read from the leader would reach every server.
func TestUnchangedPollsDoNotRead(t *testing.T) {
	t.Parallel()
	l := openOwned(t, natstest.Start(t, natstest.Config{}).URL())
	mustSucceed(t, l.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "b1"}))
	var reads atomic.Int32
	_, err := l.nc.Subscribe("relay.>", func(m *nats.Msg) {
		reads.Add(1)
		if err := l.nc.PublishRequest("$JS.API."+strings.TrimPrefix(m.Subject, "relay."), m.Reply, m.Data); err != nil {
			t.Error(err)
		}
	})
	mustSucceed(t, err)
	l.apiPrefix = "relay."
	testwait.Until(t, "polls without a read", func() bool { // On a busy machine, a poll may time out.
		reads.Store(0)
		_, newestErr := l.Newest(t.Context(), 0, "go")
		_, renewErr := l.Renew(t.Context(), "b1")
		return errors.Join(newestErr, renewErr) == nil && reads.Load() == 0
	})
}
