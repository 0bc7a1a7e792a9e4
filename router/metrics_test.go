package router

import (
	"context"
	"log/slog"
	"net"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/metrics"
	"positivity-exchange/comms/server/peer"
)

// scrapeOwnMetrics returns the lines of /metrics that describe px_ metrics.
func scrapeOwnMetrics(add func(metrics.Scrape)) string {
	w := httptest.NewRecorder()
	handler := metrics.Handler(slog.New(slog.DiscardHandler), func(_ context.Context, s metrics.Scrape) { add(s) })
	handler.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	return strings.Join(regexp.MustCompile(`(?m)^(# \w+ )?px_.*\n`).FindAllString(w.Body.String(), -1), "")
}

func TestMetrics(t *testing.T) {
	ends := time.Now().Add(30*24*time.Hour + time.Hour).UnixMilli()
	report := comms.StatusReport{Members: []comms.MemberStatus{
		{Name: "r1", Role: "router", State: "active", Boot: "a", Sessions: 7, Version: "v1.2.3"},
		{Name: `s"1\`, Role: "shard", State: "draining", Boot: "b", Owned: 1, Rooms: 2, Sessions: 3, Stored: 1 << 60, Cut: true, Refused: 4, Slowed: 6, TurnedAway: 8, MissingReplicas: 1, DiskFree: 0, DiskSize: 5, CertificateEnds: ends,
			BytesIn: 9, BytesOut: 90, Load: 1_500_000, Memory: 4096, Delays: comms.Delays{Counts: [15]uint64{1: 2, 3: 1, 14: 1}, Micros: 6_002_500}},
		{Name: "s2", Role: "shard", State: "active", Boot: "c", Unknown: true},
	}, Faults: []comms.Fault{{What: "partition 3"}, {Kind: comms.FaultStoreFull, What: "the disk is full", Remedy: "make\nroom", Members: []string{"s1", "s2"}}}}
	got := scrapeOwnMetrics(func(s metrics.Scrape) { addClusterMetrics(s, report, []string{"s3"}, true) })
	want := `# HELP px_auto_rebalance 1 if automatic rebalancing is on, otherwise 0.
# TYPE px_auto_rebalance gauge
px_auto_rebalance 0
# HELP px_build_info One series for each node. The value is always 1. The version label has the node's px version.
# TYPE px_build_info gauge
px_build_info{boot="a",name="r1",role="router",version="v1.2.3"} 1
# HELP px_certificate_days Days until the node's TLS certificate expires. The value is negative if the certificate has expired.
# TYPE px_certificate_days gauge
px_certificate_days{boot="b",name="s\"1\\",role="shard"} 30
# HELP px_contained_panics_total Sessions and calls in the node's process that failed because of a bug in px (a panic). Separate web and SSH gateways serve this metric too.
# TYPE px_contained_panics_total counter
px_contained_panics_total{boot="a",name="r1",role="router"} 0
px_contained_panics_total{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_cut 1 if the shard cannot write to storage, otherwise 0.
# TYPE px_cut gauge
px_cut{boot="b",name="s\"1\\",role="shard"} 1
px_cut{boot="c",name="s2",role="shard"} 0
# HELP px_disk_free_bytes Free bytes on the disk that stores the rooms.
# TYPE px_disk_free_bytes gauge
px_disk_free_bytes{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_disk_size_bytes Size in bytes of the disk that stores the rooms.
# TYPE px_disk_size_bytes gauge
px_disk_size_bytes{boot="b",name="s\"1\\",role="shard"} 5
# HELP px_erasure_backlog Estimated number of edited or deleted messages, and of 256 KiB chunks of deleted files, that the shard has yet to erase from storage.
# TYPE px_erasure_backlog gauge
px_erasure_backlog{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_erasure_backlog_age_seconds Age of the shard's erasure backlog. px reports a fault if it exceeds a day.
# TYPE px_erasure_backlog_age_seconds gauge
px_erasure_backlog_age_seconds{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_fault One series for each current health problem, with the value 1. If several nodes report the same problem, each node has its own series. In alert rules, select problems by the kind label.
# TYPE px_fault gauge
px_fault{fault="partition 3",kind="other",name="",remedy=""} 1
px_fault{fault="the disk is full",kind="store-full",name="s1",remedy="make\nroom"} 1
px_fault{fault="the disk is full",kind="store-full",name="s2",remedy="make\nroom"} 1
# HELP px_file_bytes Bytes that uploaded files take in storage. Replicas are not counted.
# TYPE px_file_bytes gauge
px_file_bytes 0
# HELP px_file_space_bytes The router's limit on px_file_bytes, set with --file-space. 0 if uploads are off.
# TYPE px_file_space_bytes gauge
px_file_space_bytes 0
# HELP px_index_memory_bytes Bytes of memory that the shard's search index uses.
# TYPE px_index_memory_bytes gauge
px_index_memory_bytes{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_load_seconds_total Estimated CPU time of the messages that the shard has stored and delivered. Its rate, divided by the sum over all shards, is the shard's share of the load.
# TYPE px_load_seconds_total counter
px_load_seconds_total{boot="b",name="s\"1\\",role="shard"} 1.5
# HELP px_member One series for each node that the router knows through gossip. The value is always 1. The state label has the node's state, such as active or draining.
# TYPE px_member gauge
px_member{boot="a",name="r1",role="router",state="active"} 1
px_member{boot="b",name="s\"1\\",role="shard",state="draining"} 1
px_member{boot="c",name="s2",role="shard",state="active"} 1
# HELP px_memory_bytes Bytes of memory that the node's process uses.
# TYPE px_memory_bytes gauge
px_memory_bytes{boot="b",name="s\"1\\",role="shard"} 4096
# HELP px_missing One series for each shard that stopped without a clean shutdown. The value is always 1. The series disappears when the shard runs again.
# TYPE px_missing gauge
px_missing{name="s3",role="shard"} 1
# HELP px_missing_replicas Number of offline replicas of the NATS streams in which px stores its data.
# TYPE px_missing_replicas gauge
px_missing_replicas{boot="b",name="s\"1\\",role="shard"} 1
# HELP px_partitions_owned Number of partitions (groups of rooms) that the shard serves.
# TYPE px_partitions_owned gauge
px_partitions_owned{boot="b",name="s\"1\\",role="shard"} 1
# HELP px_partitions_unindexed Number of partitions whose search index the shard is still building. Searches of their rooms are slower.
# TYPE px_partitions_unindexed gauge
px_partitions_unindexed{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_push_accepted_total Push notifications that ntfy servers and browsers' push services have accepted from the shard.
# TYPE px_push_accepted_total counter
px_push_accepted_total{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_push_failed_total Failed attempts to post a push notification. Expired subscriptions are not counted.
# TYPE px_push_failed_total counter
px_push_failed_total{boot="b",name="s\"1\\",role="shard"} 0
# HELP px_ready 1 if the router is ready, which means that its /readyz endpoint returns status 200. Otherwise 0.
# TYPE px_ready gauge
px_ready 1
# HELP px_refused_total Messages and topic changes rejected because of storage errors.
# TYPE px_refused_total counter
px_refused_total{boot="b",name="s\"1\\",role="shard"} 4
# HELP px_rooms_open Rooms that the shard has loaded in memory.
# TYPE px_rooms_open gauge
px_rooms_open{boot="b",name="s\"1\\",role="shard"} 2
# HELP px_sent_bytes_total Bytes of messages and topic changes that the shard has sent, summed over all recipients.
# TYPE px_sent_bytes_total counter
px_sent_bytes_total{boot="b",name="s\"1\\",role="shard"} 90
# HELP px_sessions On a shard, the number of client sessions. On a router, the number of open connections.
# TYPE px_sessions gauge
px_sessions{boot="a",name="r1",role="router"} 7
px_sessions{boot="b",name="s\"1\\",role="shard"} 3
# HELP px_slowed_total Messages and topic changes delayed by a rate limit.
# TYPE px_slowed_total counter
px_slowed_total{boot="b",name="s\"1\\",role="shard"} 6
# HELP px_store_seconds Time in seconds from when a shard accepts a message or topic change until the shard has stored it.
# TYPE px_store_seconds histogram
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.0002"} 0
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.0005"} 2
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.001"} 2
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.002"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.005"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.01"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.02"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.05"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.1"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.2"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="0.5"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="1"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="2"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="5"} 3
px_store_seconds_bucket{boot="b",name="s\"1\\",role="shard",le="+Inf"} 4
px_store_seconds_sum{boot="b",name="s\"1\\",role="shard"} 6.0025
px_store_seconds_count{boot="b",name="s\"1\\",role="shard"} 4
# HELP px_stored_bytes_total Bytes of messages and topic changes that the shard has stored.
# TYPE px_stored_bytes_total counter
px_stored_bytes_total{boot="b",name="s\"1\\",role="shard"} 9
# HELP px_stored_total Messages and topic changes that the shard has stored since it was started.
# TYPE px_stored_total counter
px_stored_total{boot="b",name="s\"1\\",role="shard"} 1.152921504606847e+18
# HELP px_turned_away_total Connections rejected or closed because of connection limits.
# TYPE px_turned_away_total counter
px_turned_away_total{boot="a",name="r1",role="router"} 0
px_turned_away_total{boot="b",name="s\"1\\",role="shard"} 8
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}

// TestStatusIncludesAllShardCounters matters because the metrics are derived from the status.
func TestStatusIncludesAllShardCounters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		want := comms.MemberStatus{Name: "s1", Role: "shard", State: "active", Client: "s1", Boot: "s1-boot", Owned: 1, Rooms: 2, Sessions: 3, Stored: 4}
		r.opts.Peers = peer.NewPool(r.opts.Keys, "r1", "rb", func(context.Context, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			r.wg.Go(func() {
				conn := comms.NewServerConn(theirs, 0)
				defer conn.Close()
				conn.ReadCommand() //nolint:errcheck // hello
				conn.WriteEvent(comms.Welcome{Version: 1, Name: "s1", Boot: "s1-boot"})
				conn.ReadCommand() //nolint:errcheck // status
				conn.WriteEvent(comms.StatusReport{Members: []comms.MemberStatus{want}})
			})
			return ours, nil
		})
		defer r.opts.Peers.Close()
		if got := r.Status(t.Context()).Members[0]; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
