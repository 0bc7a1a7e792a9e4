package jetstreamlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// Killed routers stay in the registry for a day, each under a unique name, and a server returns at most 1,024
// subjects per request.
func TestRegistryWithThousandsOfEntries(t *testing.T) {
	l := mustOpen(t, Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1})
	boot := func(i int) string { return fmt.Sprintf("b%04d", i) }
	written := 0
	for _, n := range []int{1023, 1024, 1025, 2500} {
		for ; written < n; written++ {
			b, err := json.Marshal(roomlog.Entry{Process: roomlog.Process{Name: "r" + boot(written), Boot: boot(written), Role: "router"}, Beat: 1})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := l.js.PublishAsync("px-roll."+boot(written), b); err != nil {
				t.Fatal(err)
			}
		}
		select {
		case <-l.js.PublishAsyncComplete():
		case <-time.After(time.Minute):
			t.Fatal("the registry was not written")
		}
		var before, read []roomlog.Entry
		var err error
		retryNoAnswer(func() error { // a heartbeat that timed out may be stored, so reread the baseline
			if before, err = l.Entries(t.Context()); err == nil {
				read, err = l.Log.Beat(t.Context(), boot(n/2), []int{7})
			}
			return err
		})
		if err != nil || len(read) != n {
			t.Fatalf("a heartbeat among %d reads %d, %v", n, len(read), err)
		}
		after, err := l.Entries(t.Context())
		if err != nil || len(before) != n || len(after) != n {
			t.Fatalf("%d entries: read %d, then %d, %v", n, len(before), len(after), err)
		}
		for i, e := range after {
			if i == n/2 && (e.Beat != before[i].Beat+1 || !slices.Equal(e.Wants, []int{7})) || e.Boot != boot(i) {
				t.Errorf("entry %d of %d is %+v", i, n, e)
			}
		}
	}
	if err := l.Deregister(t.Context(), boot(2000)); err != nil {
		t.Fatal(err)
	}
	if left, err := l.Entries(t.Context()); err != nil || len(left) != 2499 {
		t.Errorf("after Deregister: %d entries, %v; want 2499", len(left), err)
	}
}

// Without a quorum, a heartbeat times out. It is stored once the replicas resume, ahead of the next heartbeat. That
// must not be reported as ErrNameTaken, which would make the process exit.
func TestHeartbeatsRecoverAfterQuorumLoss(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("takes three servers, and seconds")
	}
	servers := natstest.StartCluster(t, 3)
	l := openOwned(t, natstest.URLs(servers))
	var leader *natstest.Server
	for leader == nil {
		leader = leaderOf(t.Context(), l.Log, registryStream(l.cluster), servers)
	}
	near := mustOpen(t, Options{URL: leader.URL(), Cluster: l.cluster, Partitions: len(l.partitions)})
	if err := near.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "b1"}); err != nil {
		t.Fatal(err)
	}
	for _, s := range servers {
		if s != leader {
			s.Freeze(t)
		}
	}
	before := near.nc.Stats().OutMsgs
	if _, err := near.Log.Beat(t.Context(), "b1", nil); err == nil {
		t.Error("a heartbeat succeeded without a quorum")
	}
	if asked := near.nc.Stats().OutMsgs - before; asked > 100 {
		t.Errorf("a heartbeat without a quorum sent %d requests", asked)
	}
	back := make(chan struct{})
	time.AfterFunc(readTimeout/4, func() { // in the middle of the second heartbeat
		for _, s := range servers {
			s.Thaw()
		}
		close(back)
	})
	for deadline := time.Now().Add(time.Minute); ; {
		_, err := near.Log.Beat(t.Context(), "b1", nil)
		if errors.Is(err, roomlog.ErrNameTaken) {
			t.Fatal(err)
		}
		select {
		case <-back:
			if err == nil {
				return
			}
		default:
		}
		if time.Now().After(deadline) {
			t.Fatalf("a minute later: %v", err)
		}
	}
}

// NATS passes a read to a random replica. One on a paused machine must not make a healthy node's heartbeat fail.
func TestHeartbeatDoesNotWaitForPausedReplica(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1})
	var unanswered atomic.Int32 // how many more reads reach the paused replica
	_, err := l.nc.Subscribe("relay.>", func(m *nats.Msg) {
		subject := strings.TrimPrefix(m.Subject, "relay.")
		if strings.HasPrefix(subject, "DIRECT.GET.px-roll") && unanswered.Add(-1) >= 0 {
			return
		}
		if err := l.nc.PublishRequest("$JS.API."+subject, m.Reply, m.Data); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	l.apiPrefix = "relay."
	if err := l.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "b1"}); err != nil {
		t.Fatal(err)
	}
	testwait.Until(t, "a heartbeat whose first three reads get no reply", func() bool {
		unanswered.Store(3)
		entries, err := l.Beat(t.Context(), "b1", nil)
		return err == nil && len(entries) == 1
	})
}

// A leader that was cut off responds to reads until it learns of its successor, and lacks the entries of the nodes that
// have registered since. Those nodes must not exit.
func TestHeartbeatsSurviveReadsFromDeposedLeader(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1})
	var outdated atomic.Int32 // how many more reads the deposed leader responds to
	_, err := l.nc.Subscribe("relay.>", func(m *nats.Msg) {
		var err error
		switch subject := strings.TrimPrefix(m.Subject, "relay."); {
		case !strings.Contains(subject, ".GET.px-roll") || outdated.Add(-1) < 0:
			err = l.nc.PublishRequest("$JS.API."+subject, m.Reply, m.Data)
		case strings.HasPrefix(subject, "DIRECT."):
			err = m.RespondMsg(&nats.Msg{Header: nats.Header{"Status": {"404"}}})
		default:
			err = m.Respond(fmt.Appendf(nil, `{"error":{"code":404,"err_code":%d}}`, codeNotFound))
		}
		if err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	l.apiPrefix = "relay."
	for name, heartbeat := range map[string]func(boot string) error{
		"Beat":  func(boot string) error { _, err := l.Beat(t.Context(), boot, nil); return err },
		"Renew": func(boot string) error { _, err := l.Renew(t.Context(), boot); return err },
	} {
		if err := l.Register(t.Context(), roomlog.Process{Name: name, Boot: name}); err != nil {
			t.Fatal(err)
		}
		for reads := range int32(5) {
			outdated.Store(reads)
			if err := heartbeat(name); err != nil {
				t.Errorf("%s with %d outdated reads: %v", name, reads, err)
			}
		}
		if err := l.Deregister(t.Context(), name); err != nil {
			t.Fatal(err)
		}
		outdated.Store(2)
		if err := heartbeat(name); !errors.Is(err, roomlog.ErrNameTaken) {
			t.Errorf("%s after Deregister: got %v, want ErrNameTaken", name, err)
		}
	}
}
