package store

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"pgregory.net/rapid"
)

func TestMovesEndInBalance(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := []string{"a", "b", "c", "d", "e", "f", "g", "h", "i"}[:rapid.IntRange(3, 9).Draw(t, "stores")]
		split := rapid.IntRange(3, len(all)).Draw(t, "staying")
		stores, leaving := all[:split], all[split:]
		streams := make([]Stream, 9)
		for i := range streams {
			at := rapid.Permutation(all).Draw(t, "holders")
			streams[i] = Stream{Name: fmt.Sprint(i), Leader: at[0], Followers: at[1:3], Healthy: true}
		}
		for moves := 0; ; moves++ {
			move, ok := NextMove(streams, stores, leaving, nil)
			if !ok {
				break
			}
			s := &streams[move.Stream[0]-'0']
			if moves > 60 || !slices.Contains(s.Holders(), move.From) || slices.Contains(s.Holders(), move.To) != move.Leadership || !slices.Contains(stores, move.To) {
				t.Fatalf("move %d is %+v for %+v", moves, move, *s)
			}
			if move.Leadership {
				s.Followers[slices.Index(s.Followers, move.To)] = move.From
			}
			if s.Leader == move.From {
				s.Leader = move.To
			} else {
				s.Followers[slices.Index(s.Followers, move.From)] = move.To
			}
		}
		replicas, leaders := Count(streams)
		for _, name := range all {
			share := 27 / len(stores)
			if slices.Contains(leaving, name) && replicas[name] > 0 || slices.Contains(stores, name) && (replicas[name] < share || replicas[name] > share+1) {
				t.Fatalf("the replicas are %v, with %v leaving", replicas, leaving)
			}
			if len(all) == 3 && leaders[name] != 3 {
				t.Fatalf("the leaders are %v", leaders)
			}
		}
	})
}

func TestNothingMovesWhileAStreamIsUnhealthy(t *testing.T) {
	streams := slices.Repeat([]Stream{{Leader: "a", Followers: []string{"b", "c"}, Healthy: true}}, 9)
	streams[8].Healthy = false
	if move, ok := NextMove(streams, []string{"a", "b", "d"}, []string{"c"}, nil); ok {
		t.Errorf("got %+v", move)
	}
}

func TestBetterConnected(t *testing.T) {
	for name, test := range map[string]struct {
		routes map[string][]string
		want   []string
	}{
		"all connected":          {map[string][]string{"a": {"b", "c"}, "b": {"a", "c"}, "c": {"a", "b"}}, nil},
		"b is down":              {map[string][]string{"a": {"c"}, "c": {"a"}}, nil},
		"a is cut off":           {map[string][]string{"a": nil, "b": {"c"}, "c": {"b"}}, nil},
		"a and b lose the other": {map[string][]string{"a": {"c"}, "b": {"c"}, "c": {"a", "b"}}, []string{"c"}},
		"b and c lose the other": {map[string][]string{"a": {"b", "c"}, "b": {"a"}, "c": {"a"}}, nil},
	} {
		if got := BetterConnected("a", test.routes); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestLeadershipDoesNotMoveToAReplicaThatIsCatchingUp(t *testing.T) {
	for _, isCurrent := range []bool{true, false} {
		stream := newStream("files", 3, server.StreamState{}, &server.ClusterInfo{Leader: "a", Replicas: []*server.PeerInfo{
			{Name: "b", Current: true, Active: time.Millisecond},
			{Name: "c", Current: isCurrent, Lag: 90, Active: time.Millisecond},
		}})
		ledByB := Stream{Name: "rooms", Leader: "b", Followers: []string{"a", "c"}, Healthy: true}
		move, ok := NextMove([]Stream{stream, stream, ledByB}, []string{"a", "b", "c"}, nil, nil)
		if ok != isCurrent {
			t.Errorf("current: %v; got the move %+v, %v", isCurrent, move, ok)
		}
	}
}

func TestStreamWaitsForAStoreUntilItsLeaderReportsItAsCurrent(t *testing.T) {
	for name, test := range map[string]struct {
		third []*server.PeerInfo
		want  bool
	}{
		"current":          {[]*server.PeerInfo{{Name: "c", Current: true}}, false},
		"behind":           {[]*server.PeerInfo{{Name: "c", Lag: maxLag, Active: 1}}, true},
		"not yet a voter":  {[]*server.PeerInfo{{Name: "c", Pending: true}}, true},
		"not yet assigned": {nil, true},
		"placed elsewhere": {[]*server.PeerInfo{{Name: "d", Offline: true}}, false},
	} {
		stream := newStream("files", 3, server.StreamState{}, &server.ClusterInfo{
			Leader: "a", Replicas: append(test.third, &server.PeerInfo{Name: "b"}),
		})
		if got := stream.waitsFor("c"); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestStreamShrinksOnlyOnceNATSWouldDropTheDeadReplica(t *testing.T) {
	live := &server.PeerInfo{Current: true, Active: time.Millisecond}
	for dead, want := range map[*server.PeerInfo]bool{
		{Active: time.Minute, Current: true}: false,
		{Active: time.Minute, Lag: 1}:        false,
		{Active: time.Minute, Lag: maxLag}:   true,
		{Active: time.Minute, Offline: true}: true,
	} {
		stream := newStream("s", 5, server.StreamState{}, &server.ClusterInfo{Leader: "a", Replicas: []*server.PeerInfo{live, live, live, dead}})
		if _, got := NextResize([]Stream{stream}, 3); got != want {
			t.Errorf("%+v: got %t, want %t", dead, got, want)
		}
	}
}

func TestNextResize(t *testing.T) {
	stream := func(name string, replicas, current int) Stream {
		return Stream{Name: name, Replicas: replicas, Current: make([]string, current), Healthy: current == replicas}
	}
	for name, test := range map[string]struct {
		a, b   Stream
		wanted int
		want   string
	}{
		"grow":                       {stream("a", 5, 5), stream("b", 3, 3), 5, "b"},
		"one copy at a time":         {stream("a", 5, 4), stream("b", 3, 3), 5, ""},
		"done":                       {stream("a", 5, 5), stream("b", 5, 5), 5, ""},
		"shrink to current replicas": {stream("a", 5, 2), stream("b", 5, 3), 3, "b"},
	} {
		if got, _ := NextResize([]Stream{test.a, test.b}, test.wanted); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestReplicaMovesOnlyWhereItFits(t *testing.T) {
	streams := []Stream{{Name: "files", Leader: "a", Followers: []string{"b", "c"}, Bytes: 1000, Healthy: true}}
	for room, want := range map[int64]string{500: "", 1100: "", 2000: "e"} {
		move, _ := NextMove(streams, []string{"a", "b", "d", "e"}, []string{"c"}, DiskRoom{"d": 900, "e": room})
		if move.To != want {
			t.Errorf("with room for %d bytes, the replica moves to %q, want %q", room, move.To, want)
		}
	}
}

func TestReplicaThatLacksMegabytesIsNotCurrent(t *testing.T) {
	for bytes, want := range map[uint64]bool{45 << 10: true, 45 << 20: false} {
		followers := []*server.PeerInfo{{Name: "b", Current: true}, {Name: "c", Lag: 92, Active: 1}}
		stream := newStream("s", 3, server.StreamState{Msgs: 180, Bytes: bytes}, &server.ClusterInfo{Leader: "a", Replicas: followers})
		if stream.Healthy != want {
			t.Errorf("a replica lacks half of %d bytes: healthy is %t, want %t", bytes, stream.Healthy, want)
		}
	}
}

func TestUploadsMoveOnlyOffALeavingStore(t *testing.T) {
	files := Stream{Name: "px-files", Leader: "a", Followers: []string{"b", "c"}, Bytes: 1 << 30, Healthy: true}
	records := files
	records.Name = "px-records-0"
	if move, _ := NextMove([]Stream{files, records}, []string{"a", "b", "c", "d"}, nil, nil); move.Stream != records.Name {
		t.Errorf("a new store gets %q, want the records", move.Stream)
	}
	if _, ok := NextMove([]Stream{files}, []string{"a", "b", "d"}, []string{"c"}, nil); !ok {
		t.Error("the files stay on a leaving store")
	}
}
