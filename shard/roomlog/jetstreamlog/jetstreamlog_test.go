package jetstreamlog

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// clusterCount numbers the test clusters, so that each has its own streams.
var clusterCount atomic.Int64

// implementationAt returns the implementation backed by the servers at url. Its specs have the form "URL|cluster".
func implementationAt(url string) roomlogtest.Implementation {
	return roomlogtest.Implementation{
		Fresh: func(*testing.T) string { return fmt.Sprintf("%s|t%d-%d", url, os.Getpid(), clusterCount.Add(1)) },
		Open: func(spec string) (roomlog.Log, error) {
			url, cluster, _ := strings.Cut(spec, "|")
			return openWithRetry(Options{URL: url, Cluster: cluster, Partitions: membership.Partitions})
		},
		Processes: true,
		Share:     envInt("PX_NATS_SHARE", 20),
	}
}

// TestMain runs more tests in parallel than there are CPUs, because they mostly wait for servers that are suspended,
// down or electing a leader.
func TestMain(m *testing.M) {
	natstest.Main()
	flag.Set("test.parallel", "8") //nolint:errcheck // a valid value; the command line overrides it
	roomlogtest.Main(m, implementationAt(""))
}

func TestConformance(t *testing.T) {
	t.Parallel()
	roomlogtest.Test(t, implementationAt(natstest.Start(t, natstest.Config{}).URL()))
}

func TestLongConformance(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	roomlogtest.TestLong(t, implementationAt(natstest.Start(t, natstest.Config{}).URL()))
}
