package store

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/quorum"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testport"
	"positivity-exchange/resources/testkit/testwait"
)

var threeNames = []string{"a", "b", "c"}

// withLag returns a stream that a leads, and in which b is current.
func withLag(c server.PeerInfo) Stream {
	c.Name = "c"
	followers := []*server.PeerInfo{{Name: "b", Current: true}, &c}
	return newStream(testStream, 3, server.StreamState{}, &server.ClusterInfo{Leader: "a", Replicas: followers})
}

func TestLeaderIsReplacedIfAFollowerMakesNoProgress(t *testing.T) {
	behind := server.PeerInfo{Lag: 500, Active: time.Millisecond}
	slightly := server.PeerInfo{Lag: 1, Active: time.Millisecond}
	silent := server.PeerInfo{Lag: 500, Active: time.Minute}
	for name, test := range map[string]struct {
		reports []server.PeerInfo // at intervals of half the delay
		want    bool
	}{
		"unchanged":           {[]server.PeerInfo{behind, behind, behind}, true},
		"one message":         {[]server.PeerInfo{slightly, slightly, slightly}, true},
		"not for long":        {[]server.PeerInfo{behind, behind}, false},
		"catching up":         {[]server.PeerInfo{behind, behind, slightly}, false},
		"current in between":  {[]server.PeerInfo{slightly, {Current: true}, slightly}, false},
		"the follower is off": {[]server.PeerInfo{silent, silent, silent}, false},
	} {
		var stalled StalledLeaders
		var streams []Stream
		for i, report := range test.reports {
			streams = []Stream{withLag(report)}
			stalled.Mark(streams, time.Unix(0, 0).Add(time.Duration(i)*stallDelay/2))
		}
		if move, ok := NextMove(streams, threeNames, nil, nil); ok != test.want || ok && move.To != "b" {
			t.Errorf("%s: got the move %+v, %v", name, move, ok)
		}
	}
}

func TestBalancingAvoidsAStalledLeaderForAWhile(t *testing.T) {
	var stalled StalledLeaders
	start := time.Unix(0, 0)
	for _, now := range []time.Time{start.Add(-stallDelay), start} {
		stalled.Mark([]Stream{withLag(server.PeerInfo{Lag: 500, Active: time.Millisecond})}, now)
	}
	for _, later := range []time.Duration{time.Minute, 2 * stallMemory} {
		streams := slices.Repeat([]Stream{{Name: testStream, Leader: "b", Followers: []string{"a", "c"}, Healthy: true}}, 2)
		stalled.Mark(streams, start.Add(later))
		if move, _ := NextMove(streams, threeNames, nil, nil); (move.To == "a") != (later > stallMemory) {
			t.Errorf("after %s: got the move %+v", later, move)
		}
	}
}

func startThreeStores(t *testing.T) map[string]*Store { return startStores(t, threeNames) }

// startStores starts connected servers without TLS, and returns them by name.
func startStores(t *testing.T, names []string) map[string]*Store {
	t.Helper()
	testlevel.System(t)
	stores := map[string]*Store{}
	var ports []int
	var routes []*url.URL
	for i := range names {
		ports = append(ports, testport.Reserve(t))
		routes = append(routes, &url.URL{Scheme: "nats", Host: fmt.Sprint("127.0.0.1:", ports[i])})
	}
	for i, name := range names {
		s := &Store{log: &serverLog{logger: slog.New(slog.DiscardHandler)}}
		s.opts = Options{Dir: t.TempDir(), Self: machine.Member{Name: name, Addr: "127.0.0.1:1"}}
		options := s.serverOptions()
		options.Port, options.TLSVerify, options.TLSHandshakeFirst, options.SyncAlways = server.RANDOM_PORT, false, false, false
		options.Cluster.Port, options.Routes = ports[i], routes
		var err error
		s.server, err = server.NewServer(options)
		check(t, err)
		check(t, s.start())
		t.Cleanup(s.shutdown)
		s.system, err = s.connect(nats.UserInfo(systemUser, systemUser))
		check(t, err)
		stores[name] = s
	}
	return stores
}

// abandonCatchUp requests messages from a leader in a follower's name, and acknowledges none. The follower stays current.
func abandonCatchUp(t *testing.T, leader, follower *Store, messages int) {
	t.Helper()
	subscriptions, err := leader.server.Subsz(&server.SubszOptions{Subscriptions: true, Account: server.DEFAULT_SYSTEM_ACCOUNT})
	check(t, err)
	for _, sub := range subscriptions.Subs {
		if strings.HasPrefix(sub.Subject, "$JSC.SYNC.") {
			body := fmt.Appendf(nil, `{"peer": %q, "first_seq": 1, "last_seq": %d}`, follower.RaftID(), messages)
			check(t, leader.system.PublishRequest(sub.Subject, nats.NewInbox(), body))
		}
	}
}

func TestLongStreamRecoversFromAnAbandonedCatchUp(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const messages = 2 * maxLag
	stores := startThreeStores(t)
	s := stores["a"]
	config := server.StreamConfig{Name: testStream, Subjects: []string{"room"}, Storage: server.FileStorage, Replicas: quorum.Default}
	testwait.Until(t, "the stream exists", func() bool {
		return request(t.Context(), s.rooms, fmt.Sprintf(server.JSApiStreamCreateT, testStream), config, &server.ApiResponse{}) == nil
	})
	text := make([]byte, 2*maxCatchUp/messages)
	for range messages {
		rand.Read(text)
		testwait.Until(t, "a message is stored", func() bool {
			_, err := s.rooms.Request("room", text, requestTimeout)
			return err == nil
		})
	}
	var streams []Stream
	hasLeader := func() bool {
		var err error
		streams, err = s.Streams(t.Context())
		return err == nil && len(streams) == 1 && streams[0].Leader != ""
	}
	isCurrent := func() bool { return hasLeader() && streams[0].Healthy && len(streams[0].Behind) == 0 }
	testwait.Until(t, "all replicas are current", isCurrent)
	testwait.Until(t, "a follower appears to be behind", func() bool {
		if isCurrent() {
			abandonCatchUp(t, stores[streams[0].Leader], stores[streams[0].Followers[0]], messages)
		}
		return hasLeader() && !streams[0].Healthy && len(streams[0].Lags) == 1
	})

	var stalled StalledLeaders
	now := time.Now()
	testwait.Until(t, "all replicas are current again", func() bool {
		if isCurrent() {
			return true
		}
		now = now.Add(stallDelay)
		stalled.Mark(streams, now)
		if move, ok := NextMove(streams, threeNames, nil, nil); ok {
			t.Logf("move %+v: %v", move, s.Apply(t.Context(), move))
		}
		return false
	})
}
