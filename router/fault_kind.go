package router

import "regexp"

// faultKinds maps fault descriptions to the kind label of px_fault. The first match wins. The router derives the kind
// from the description, which never changes between versions, so faults of older shards get a kind too. Alert rules
// match the kinds: add new ones, but never rename one.
var faultKinds = []struct {
	kind        string
	description *regexp.Regexp
}{
	// Causes of storage failures. The alert rules select these by the prefix "store-".
	{"store-read-only", faultPattern(`\d+ of the room files cannot be written|room files cannot be made in `)},
	{"store-missing", faultPattern(`.*, which has its rooms, is missing$|\d+ of the room files are missing`)},
	{"store-full", faultPattern(`the disk of .* is full|.*max_file_store`)},
	{"store-sqlite", faultPattern(`SQLite does not work in `)},
	{"store-away", faultPattern(`there is no connection to any of the NATS servers`)},
	{"store-no-majority", faultPattern(`streams without a leader`)},
	{"store-limit", faultPattern(`streams at their limit`)},

	// Partition 233 holds the accounts, so the advice for a damaged partition does not apply to it.
	{"names", faultPattern(`.*, since the names cannot be read|the rooms of partition 233 cannot be listed|partition 233 has unreadable`)},
	{"damaged", faultPattern(`the rooms of partition \d+ cannot be listed|partition \d+ has unreadable`)},
	{"failing", faultPattern(`the store has not answered|the shard is cut off|rooms cannot be|messages to the rooms of`)},

	{"replica", faultPattern(`NATS server .* does not answer`)},
	{"replica-damaged", faultPattern(`the replicas on machine \S+ (are damaged|have diverged)`)},
	{"disk-slow", faultPattern(`the disk of machine \S+ is slow or hangs`)},
	{"cpu-slow", faultPattern(`machine \S+ is short of CPU time`)},
	{"clock", faultPattern(`the clock of .* differs from `)},
	{"tls-expired", faultPattern(`the TLS certificate has expired|.* cannot be reached at .*certificate of .* expired on `)},
	{"unreachable", faultPattern(`(shard|router) .* cannot be reached at `)},
	{"tls-unused", faultPattern(`the new TLS certificate is not used`)},
	{"backup", faultPattern(`the daily backup (is overdue|has failed)`)},
	{"peers", faultPattern(`--peers lists machines of different clusters`)},
	{"tls-untrusted", faultPattern(`clients may refuse the TLS certificate`)},
}

// faultPattern compiles a pattern that matches the beginning of a fault description.
func faultPattern(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`(?s)^(?:` + pattern + `)`)
}

// faultKind returns the kind label for a fault description, or "other" if the fault has no alert of its own.
func faultKind(description string) string {
	for _, k := range faultKinds {
		if k.description.MatchString(description) {
			return k.kind
		}
	}
	return "other"
}
