package jetstreamlog

import (
	"strings"
	"testing"
)

func TestWhenCacheIsRebuilt(t *testing.T) {
	type layout []replica // the leader first
	a, b, c, d := replica{Name: "a"}, replica{Name: "b"}, replica{Name: "c"}, replica{Name: "d"}
	unnamed := replica{Name: "unknown", Offline: true}
	for _, tc := range []struct {
		name    string
		polls   []layout // after a and b
		damaged string   // the servers that are not known to be intact
		topics  int      // of 1 MiB each
		want    bool
	}{
		{"election", []layout{{b, a}}, "ab", 2, false},
		{"replacement", []layout{{a, c}}, "b", 0, true},
		{"replacement leads", []layout{{c, a}}, "b", 0, true},
		{"replacement is missing", []layout{{a}}, "b", 0, false},
		{"replacement is still copying", []layout{{a, {Name: "c", Lag: 5000}}}, "b", 0, false},
		{"replacement has copied", []layout{{a}, {a, {Name: "c", Lag: 5000}}, {a, c}}, "b", 0, true},
		{"leader lacks the name of a stopped server", []layout{{a, unnamed}, {a, b}}, "b unknown", 0, false},
		{"stopped server without a name is replaced", []layout{{a, unnamed}, {a, c}}, "b", 0, true},
		{"planned move", []layout{{a, b, c}, {a, c}}, "", 0, false},
		{"planned move between two polls", []layout{{a, c}}, "", 0, false},
		{"target of a move is replaced", []layout{{a, c}, {a, d}}, "c", 0, true},
		{"replica that never caught up is replaced", []layout{{a, {Name: "c", Lag: 5000}}, {a, d}}, "c", 0, true},
		{"damaged replica is dropped", []layout{{a, b, c}, {a, c}}, "b", 0, true},
		{"garbage", []layout{{a, b}}, "", 18, true},
	} {
		f := &follower{log: &Log{}, cache: newTestCache(t), replicas: []string{"a", "b"}}
		f.log.caches.log = f.log
		f.log.caches.opts.IsIntact = func(server string) bool { return !strings.Contains(tc.damaged, server) }
		for range tc.topics {
			cacheMessage(f.cache, message{subject: "px.0.go.topic", data: make([]byte, 1<<20)})
			mustSucceed(t, f.cache.Flush())
		}
		var got bool
		for _, servers := range tc.polls {
			var info streamInfo
			info.Config.Replicas, info.Cluster.Leader, info.Cluster.Replicas = 2, servers[0].Name, servers[1:]
			got = got || f.needsRebuild(info)
			f.trackReplicas(info)
		}
		if got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestCostOfSnapshotsIsProportionalToMessages(t *testing.T) {
	const messages, indexBytesPerMessage = 100_000_000, 8
	var written uint64
	for applied := uint64(0); applied < messages; applied += snapshotInterval(int(applied * indexBytesPerMessage)) {
		written += applied * indexBytesPerMessage
	}
	if got := written / messages; got > 300 {
		t.Errorf("the snapshots have taken %d bytes per message, want at most 300", got)
	}
}
