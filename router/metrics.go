package router

import (
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// labelEscaper escapes a label value for the Prometheus text format.
var labelEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// metrics are exported for each node that responded to the status request.
var metrics = []struct {
	name, kind, help string
	shards           bool                            // only shards report this metric
	value            func(m *comms.MemberStatus) any // returns a number, or nil if the node has no value
}{
	{"px_sessions", "gauge", "On a shard, the number of client sessions. On a router, the number of open connections.", false, func(m *comms.MemberStatus) any { return m.Sessions }},
	{"px_partitions_owned", "gauge", "Number of partitions (groups of rooms) that the shard serves.", true, func(m *comms.MemberStatus) any { return m.Owned }},
	{"px_rooms_open", "gauge", "Rooms that the shard has loaded in memory.", true, func(m *comms.MemberStatus) any { return m.Rooms }},
	{"px_stored_total", "counter", "Messages and topic changes that the shard has stored since it was started.", true, func(m *comms.MemberStatus) any { return m.Stored }},
	{"px_stored_bytes_total", "counter", "Bytes of messages and topic changes that the shard has stored.", true, func(m *comms.MemberStatus) any { return m.BytesIn }},
	{"px_sent_bytes_total", "counter", "Bytes of messages and topic changes that the shard has sent, summed over all recipients.", true, func(m *comms.MemberStatus) any { return m.BytesOut }},
	{"px_load_seconds_total", "counter", "Estimated CPU time of the messages that the shard has stored and delivered. " +
		"Its rate, divided by the sum over all shards, is the shard's share of the load.", true,
		func(m *comms.MemberStatus) any { return float64(m.Load) / 1e6 }},
	{"px_refused_total", "counter", "Messages and topic changes rejected because of storage errors.", true, func(m *comms.MemberStatus) any { return m.Refused }},
	{"px_slowed_total", "counter", "Messages and topic changes delayed by a rate limit.", true, func(m *comms.MemberStatus) any { return m.Slowed }},
	{"px_turned_away_total", "counter", "Connections rejected or closed because of connection limits.", false, func(m *comms.MemberStatus) any { return m.TurnedAway }},
	{"px_contained_panics_total", "counter", "Sessions and calls in the node's process that failed because of a bug in px (a panic). " +
		"Separate web and SSH gateways serve this metric too.", false, func(m *comms.MemberStatus) any { return m.Panics }},
	{"px_push_accepted_total", "counter", "Push notifications that ntfy servers and browsers' push services have accepted from the shard.", true, func(m *comms.MemberStatus) any { return m.PushAccepted }},
	{"px_push_failed_total", "counter", "Failed attempts to post a push notification. Expired subscriptions are not counted.", true, func(m *comms.MemberStatus) any { return m.PushFailed }},
	{"px_partitions_unindexed", "gauge", "Number of partitions whose search index the shard is still building. Searches of their rooms are slower.", true, func(m *comms.MemberStatus) any { return m.Unindexed }},
	{"px_index_memory_bytes", "gauge", "Bytes of memory that the shard's search index uses.", true, func(m *comms.MemberStatus) any { return m.IndexMemory }},
	{"px_erasure_backlog", "gauge", "Estimated number of edited or deleted messages, and of 256 KiB chunks of deleted files, that the shard " +
		"has yet to erase from storage.", true, func(m *comms.MemberStatus) any { return m.Unerased }},
	{"px_erasure_backlog_age_seconds", "gauge", "Age of the shard's erasure backlog. px reports a fault if it exceeds a day.", true,
		func(m *comms.MemberStatus) any { return m.UnerasedSeconds }},
	{"px_missing_replicas", "gauge", "Number of offline replicas of the NATS streams in which px stores its data.", true, func(m *comms.MemberStatus) any { return m.MissingReplicas }},
	{"px_disk_free_bytes", "gauge", "Free bytes on the disk that stores the rooms.", true, func(m *comms.MemberStatus) any { return diskValue(m, m.DiskFree) }},
	{"px_disk_size_bytes", "gauge", "Size in bytes of the disk that stores the rooms.", true, func(m *comms.MemberStatus) any { return diskValue(m, m.DiskSize) }},
	{"px_memory_bytes", "gauge", "Bytes of memory that the node's process uses.", false, func(m *comms.MemberStatus) any {
		if m.Memory == 0 { // The node has not reported it.
			return nil
		}
		return m.Memory
	}},
	{"px_certificate_days", "gauge", "Days until the node's TLS certificate expires. The value is negative if the certificate has expired.", false, func(m *comms.MemberStatus) any {
		if m.CertificateEnds == 0 {
			return nil
		}
		return math.Floor(time.Until(time.UnixMilli(m.CertificateEnds)).Hours()/24*10) / 10
	}},
}

// diskValue returns bytes, or nil if the shard has no information about the storage disk.
func diskValue(m *comms.MemberStatus, bytes uint64) any {
	if m.DiskSize == 0 {
		return nil
	}
	return bytes
}

// writeMetrics writes the cluster's state in the Prometheus text format, version 0.0.4. A node that did not respond
// has only the values known from gossip. The boot ID is a label because two nodes can briefly have the same name.
// missing lists the shards that stopped without a clean shutdown.
func writeMetrics(w io.Writer, report comms.StatusReport, missing []string, ready bool) {
	beginMetric(w, "px_ready", "gauge", "1 if the router is ready, which means that its /readyz endpoint returns status 200. Otherwise 0.")
	fmt.Fprintln(w, "px_ready", boolValue(ready))
	beginMetric(w, "px_member", "gauge", "One series for each node that the router knows through gossip. The value is always 1. The state label has the node's state, such as active or draining.")
	for i := range report.Members {
		m := &report.Members[i]
		writeSample(w, "px_member", m, `,state="`+m.State+`"`, 1)
	}
	beginMetric(w, "px_missing", "gauge", "One series for each shard that stopped without a clean shutdown. The value is always 1. The series disappears when the shard runs again.")
	for _, name := range missing {
		fmt.Fprintf(w, "px_missing{name=\"%s\",role=\"%s\"} 1\n", labelEscaper.Replace(name), membership.RoleShard)
	}
	writeNodeMetrics(w, report)
	beginMetric(w, "px_auto_rebalance", "gauge", "1 if automatic rebalancing is on, otherwise 0.")
	fmt.Fprintln(w, "px_auto_rebalance", boolValue(report.AutoRebalance))
	beginMetric(w, "px_partition_placed", "gauge", "One series for each partition that is assigned to a shard regardless of the hash ring, "+
		"with the value 1. The reason label is pin for an operator's pin, and load for an exception of px rebalance.")
	for _, pin := range report.Pins {
		reason := "pin"
		if pin.Exception {
			reason = "load"
		}
		fmt.Fprintf(w, "px_partition_placed{name=%q,partition=\"%d\",reason=%q} 1\n", pin.Shard, pin.Partition, reason)
	}
	beginMetric(w, "px_file_bytes", "gauge", "Bytes that uploaded files take in storage. Replicas are not counted.")
	fmt.Fprintln(w, "px_file_bytes", report.FileBytes)
	beginMetric(w, "px_file_space_bytes", "gauge", "The router's limit on px_file_bytes, set with --file-space. 0 if uploads are off.")
	fmt.Fprintln(w, "px_file_space_bytes", report.FileSpace)
	if last := report.LastBackup(); last != 0 {
		beginMetric(w, "px_backup_age_seconds", "gauge", "Seconds since the last complete export. Omitted before the first export.")
		fmt.Fprintln(w, "px_backup_age_seconds", max(0, time.Now().UnixMilli()-last)/1000)
	}
	writeStoreDelays(w, report)
}

// writeNodeMetrics writes what the nodes report about themselves.
func writeNodeMetrics(w io.Writer, report comms.StatusReport) {
	beginMetric(w, "px_fault", "gauge", "One series for each current health problem, with the value 1. If several nodes report the same problem, each node has its own series. In alert rules, select problems by the kind label.")
	for _, f := range report.Faults {
		for _, name := range append(f.Members, "")[:max(1, len(f.Members))] {
			// A fault that no node reported gets one series with an empty node name.
			fmt.Fprintf(w, "px_fault{name=\"%s\",fault=\"%s\",remedy=\"%s\",kind=\"%s\"} 1\n", labelEscaper.Replace(name), labelEscaper.Replace(f.What), labelEscaper.Replace(f.Remedy), faultKind(f.What))
		}
	}
	beginMetric(w, "px_build_info", "gauge", "One series for each node. The value is always 1. The version label has the node's px version.")
	for i := range report.Members {
		if m := &report.Members[i]; m.Version != "" {
			writeSample(w, "px_build_info", m, `,version="`+labelEscaper.Replace(m.Version)+`"`, 1)
		}
	}
	beginMetric(w, "px_cut", "gauge", "1 if the shard cannot write to storage, otherwise 0.")
	for i := range report.Members {
		if m := &report.Members[i]; isShard(m) {
			writeSample(w, "px_cut", m, "", boolValue(m.Cut))
		}
	}
	for _, metric := range metrics {
		beginMetric(w, metric.name, metric.kind, metric.help)
		for i := range report.Members {
			m := &report.Members[i]
			if m.Unknown || metric.shards && !isShard(m) {
				continue
			}
			if value := metric.value(m); value != nil {
				writeSample(w, metric.name, m, "", value)
			}
		}
	}
}

func writeStoreDelays(w io.Writer, report comms.StatusReport) {
	beginMetric(w, "px_store_seconds", "histogram", "Time in seconds from when a shard accepts a message or topic change until the shard has stored it.")
	for i := range report.Members {
		m := &report.Members[i]
		if m.Unknown || !isShard(m) {
			continue
		}
		upTo := uint64(0)
		for class, n := range m.Delays.Counts[:len(m.Delays.Counts)-1] {
			upTo += n
			writeSample(w, "px_store_seconds_bucket", m, fmt.Sprintf(`,le="%v"`, comms.DelayLimit(class).Seconds()), upTo)
		}
		writeSample(w, "px_store_seconds_bucket", m, `,le="+Inf"`, m.Delays.Count())
		writeSample(w, "px_store_seconds_sum", m, "", float64(m.Delays.Micros)/1e6)
		writeSample(w, "px_store_seconds_count", m, "", m.Delays.Count())
	}
}

func beginMetric(w io.Writer, name, kind, help string) {
	fmt.Fprintf(w, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, kind)
}

// writeSample writes a node's value. more has further labels, each after a comma.
func writeSample(w io.Writer, name string, m *comms.MemberStatus, more string, value any) {
	fmt.Fprintf(w, "%s{name=\"%s\",role=\"%s\",boot=\"%s\"%s} %v\n", name, labelEscaper.Replace(m.Name), m.Role, m.Boot, more, value)
}

// writeTolerance writes the metric that only the routers of px up --machine have.
func writeTolerance(w io.Writer, machines int) {
	const help = "Number of further machines that may fail now without stopping any room; 0 during an election. " +
		"Only the routers of px up on several machines report it."
	fmt.Fprintf(w, "# HELP %[1]s %[2]s\n# TYPE %[1]s gauge\n%[1]s %[3]d\n", "px_machine_failures_tolerated", help, machines)
}

func isShard(m *comms.MemberStatus) bool { return m.Role == string(membership.RoleShard) }

func boolValue(is bool) int {
	if is {
		return 1
	}
	return 0
}
