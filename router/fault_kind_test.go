package router

import (
	"reflect"
	"testing"

	"positivity-exchange/comms"
)

func TestFaultKind(t *testing.T) {
	for _, c := range []struct{ kind, description string }{
		{"store-read-only", "3 of the room files cannot be written, the first is /d/1.db: permission denied"},
		{"store-read-only", "px cannot create room files in /d: read-only file system"},
		{"store-missing", "the storage directory /d/partitions is missing"},
		{"store-missing", "2 of the room files are missing, the first is /d/1.db"},
		{"store-full", "the disk of /d is full, or px's user has no space left on it"},
		{"store-full", "the disk of machine m3f9a01 is full, so new messages and uploads are rejected"},
		{"other", "the disk of machine m3f9a01 is nearly full, so uploads are rejected, and px on that machine stops if the disk fills up"},
		{"damaged", "partition 17 has unreadable records: stored data is damaged: room go lacks record 5"},
		{"names", "partition 233 has unreadable records: stored data is damaged: room @people lacks record 5"},
		{"store-full", "NATS has reached its storage limit (max_file_store), so these streams store nothing: px-roll"},
		{"store-full", "messages to the rooms of partition 3 cannot be stored: JetStream is full, give it more (max_file_store, or the account's limit)"},
		{"store-sqlite", "SQLite does not work in /d: disk I/O error\nlocked"},
		{"store-away", "px cannot connect to any NATS server"},
		{"store-no-majority", "too few replicas respond, so these streams store nothing: px-records-1"},
		{"store-limit", "these streams have reached their size limit, so they reject messages: px-records-1"},
		{"names", "the accounts cannot be read, so users cannot log in: timeout"},
		{"names", "the rooms of partition 233 cannot be listed: stored data is damaged"},
		{"damaged", "the rooms of partition 23 cannot be listed: stored data is damaged"},
		{"failing", "storage has not responded for 5s"},
		{"failing", "rooms cannot be opened: storage error"},
		{"backup", "the daily backup has failed"},
		{"backup", "the daily backup is overdue"},
		{"replica", "NATS server n3 does not respond, so rooms lack a replica"},
		{"unreachable", "shard s2 cannot be reached at h:1: no answer"},
		{"tls-expired", "shard s2 cannot be reached at h:1: the certificate of h:1 expired on 2026-01-01"},
		{"tls-expired", "the TLS certificate has expired, so clients and other members refuse it"},
		{"clock", "the clock of machine m3c6929 at 10.0.0.3 differs from the majority"},
		{"cpu-slow", "machine m3c6929 is short of CPU time"},
		{"disk-slow", "the disk of machine m3c6929 is slow or hangs"},
		{"replica-damaged", "the replicas on machine m3c6929 are damaged"},
		{"replica-damaged", "the replicas on machine m3c6929 have diverged"},
		{"tls-unused", "the new TLS certificate is not used: it has no -----BEGIN line"},
		{"peers", "--peers lists machines of different clusters"},
		{"tls-untrusted", "clients may refuse the TLS certificate: unknown authority"},
		{"other", "the secret file is unreadable, so this node misses rotations: rooms cannot be read"},
		{"other", ""},
	} {
		if got := faultKind(c.description); got != c.kind {
			t.Errorf("faultKind(%q) = %q, want %q", c.description, got, c.kind)
		}
	}
}

func TestCausesPrecedeTheirEffects(t *testing.T) {
	want := []comms.Fault{
		{What: "the disk of /d is full"},
		{What: "the secret file was edited"},
		{What: "too few replicas respond, so these streams store nothing"},
		{What: "rooms cannot be opened"},
	}
	got := []comms.Fault{want[3], want[0], want[2], want[1]}
	if sortCausesFirst(got); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
