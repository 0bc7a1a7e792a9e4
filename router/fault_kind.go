package router

import (
	"cmp"
	"regexp"
	"slices"

	"positivity-exchange/comms"
)

// faultKinds maps fault descriptions to the kind label of px_fault. The first match wins. Alert rules match the kinds:
// add new ones, but never rename one.
var faultKinds = []struct {
	kind        string
	description *regexp.Regexp
}{
	// Causes of storage failures. The alert rules select these by the prefix "store-".
	{"store-read-only", faultPattern(`\d+ of the room files cannot be written|px cannot create room files in `)},
	{"store-missing", faultPattern(`the storage directory .* is missing$|\d+ of the room files are missing`)},
	{"store-full", faultPattern(`the disk of .* is full|.*max_file_store`)},
	{"store-sqlite", faultPattern(`SQLite does not work in `)},
	{"store-away", faultPattern(`px cannot connect to any NATS server`)},
	{"store-no-majority", faultPattern(`too few replicas respond`)},
	{"store-limit", faultPattern(`these streams have reached their size limit`)},

	// Partition 233 holds the accounts, so the advice for a damaged partition does not apply to it.
	{"names", faultPattern(`the accounts cannot be read|the rooms of partition 233 cannot be listed|partition 233 has unreadable`)},
	{"damaged", faultPattern(`the rooms of partition \d+ cannot be listed|partition \d+ has unreadable`)},
	{"failing", faultPattern(`storage has not responded|the shard cannot write its heartbeats|rooms cannot be|messages to the rooms of`)},

	{"replica", faultPattern(`NATS server .* does not respond`)},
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

// effectKinds lists the kinds of faults that other faults can cause, from degraded storage to failing operations.
var effectKinds = []string{"store-no-majority", "replica", "names", "damaged", "failing"}

// sortCausesFirst orders faults so that each precedes those that it may have caused.
func sortCausesFirst(faults []comms.Fault) {
	stage := func(f comms.Fault) int { return slices.Index(effectKinds, faultKind(f.What)) }
	slices.SortStableFunc(faults, func(a, b comms.Fault) int { return cmp.Compare(stage(a), stage(b)) })
}
