package jetstreamlog

import (
	"strings"
	"testing"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// One server's address is enough to create and open a log with three replicas. An explicit
// replica count must match, and the error must not advise removing replicas.
func TestOneServersAddressGivesThreeReplicas(t *testing.T) {
	t.Parallel()
	servers := natstest.StartCluster(t, 3)
	l := mustOpen(t, Options{URL: servers[0].URL(), Cluster: "px", Partitions: 3})
	if err := l.js.DeleteStream(t.Context(), "px-records-1"); err != nil { // as if its creation had been interrupted
		t.Fatal(err)
	}
	mustOpen(t, Options{URL: servers[0].URL(), Cluster: "px", Partitions: 3})
	mustOpen(t, Options{URL: servers[0].URL(), Cluster: "old", Partitions: 1, Replicas: 1})
	mustOpen(t, Options{URL: natstest.URLs(servers), Cluster: "old", Partitions: 1})
	if s, err := l.js.Stream(t.Context(), "old-records-0"); err != nil || s.CachedInfo().Config.Replicas != 1 {
		t.Errorf("an existing stream has not kept its one replica: %v, %+v", err, s)
	}
	for _, stream := range []string{"px-roll", "px-records-0", "px-records-1"} {
		s, err := l.js.Stream(t.Context(), stream)
		if err != nil || s.CachedInfo().Config.Replicas != 3 {
			t.Errorf("%s: %v, %+v", stream, err, s)
		}
	}
	var err error
	retryIfStalled(openTimeout, func() {
		_, err = openUnsynced(Options{URL: servers[0].URL(), Cluster: "px", Partitions: 3, Replicas: 1})
	})
	if err == nil || !strings.Contains(err.Error(), "replicas is 3, but must be 1 (to keep the current replica count, pass --nats-replicas 3") {
		t.Errorf("with Replicas 1: %v", err)
	}
}
