package jetstreamlog

import (
	"testing"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// The limit is 5 minutes because servers compact their files only every two minutes.
func TestSoakTruncateLargeRoom(t *testing.T) {
	testlevel.Soak(t)
	server := natstest.Start(t, natstest.Config{})
	l := mustOpen(t, Options{URL: server.URL(), Cluster: "px", Partitions: membership.Partitions})
	roomlogtest.TruncateLargeRoom(t, l, 5*time.Minute, server.Config.Dir)
}
