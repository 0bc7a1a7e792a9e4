package jetstreamlog

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// fresh numbers the test clusters, so that each has its own streams.
var fresh atomic.Int64

// on returns the implementation backed by the servers at url. Its specs have the form "URL|cluster".
func on(url string) roomlogtest.Implementation {
	return roomlogtest.Implementation{
		Fresh: func(*testing.T) string { return fmt.Sprintf("%s|t%d-%d", url, os.Getpid(), fresh.Add(1)) },
		Open: func(spec string) (roomlog.Log, error) {
			url, cluster, _ := strings.Cut(spec, "|")
			return openPatiently(Options{URL: url, Cluster: cluster, Partitions: membership.Partitions})
		},
		Processes: true,
		Share:     setting("PX_NATS_SHARE", 20),
	}
}

// TestMain runs more tests in parallel than there are CPUs, because they mostly wait for servers that are suspended,
// down or electing a leader.
func TestMain(m *testing.M) {
	natstest.Main()
	flag.Set("test.parallel", "8") //nolint:errcheck // a valid value; the command line overrides it
	roomlogtest.Main(m, on(""))
}

func TestConformance(t *testing.T) {
	t.Parallel()
	roomlogtest.Test(t, on(natstest.Start(t, natstest.Config{}).URL()))
}
