// Package faulttext words faults for people. A fault's description is also a metric label and part of the output for
// scripts, so it can never change. Terminals, logs and notices show the sentences of this package instead, also for faults
// from older nodes.
package faulttext

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// stage is a fault's place in the chain from cause to effect.
type stage int

const (
	cause     stage = iota // a machine, disk or setting needs attention; the default
	storage                // storage is degraded, perhaps by such a cause
	operation              // an operation fails, usually because storage is degraded
)

// rule replaces the beginning of a description. Of several rules that match, the first applies.
type rule struct {
	stage     stage
	beginning *regexp.Regexp
	sentence  string // a template for Regexp.Expand
}

func newRule(s stage, beginning, sentence string) rule {
	return rule{s, regexp.MustCompile(`(?s)^(?:` + beginning + `)`), sentence}
}

var rules = []rule{
	newRule(cause, `(.*), which has its rooms, is missing`, "the storage directory $1 is missing"),
	newRule(cause, `room files cannot be made in`, "px cannot create room files in"),
	newRule(cause, `there is no connection to any of the NATS servers, which have the rooms`, "px cannot connect to any NATS server"),
	newRule(cause, `streams at their limit, which take no messages`, "these streams have reached their size limit, so they reject messages"),
	newRule(cause, `changes of the secret are not known`, "the secret file is unreadable, so this node misses rotations"),
	newRule(cause, `the secret was changed by hand.*`, "the secret file was edited, but px uses the old secret until it restarts"),
	newRule(cause, `the new authorities of TLS are not used`, "the new CA certificates cannot be loaded"),
	newRule(cause, `(the TLS certificate has expired), so .*? ended on`, "$1, so clients and nodes reject it: it or its issuer was valid until"),

	newRule(storage, `streams without a leader, or whose leader has no majority`, "too few replicas respond, so these streams store nothing"),
	newRule(storage, `(NATS server \S+) does not answer.*`,
		"$1 does not respond, so rooms lack a replica, deleted text is not erased, and another failure may stop the chat"),
	newRule(storage, `the store has not answered`, "storage has not responded"),

	newRule(operation, `changes of names are not known, since the names cannot be read`,
		"the accounts cannot be read, so blocks and other account changes are delayed"),
	newRule(operation, `nobody can use a name, since the names cannot be read`, "the accounts cannot be read, so users cannot log in"),
	newRule(operation, `the shard is cut off from the room log`, "the shard cannot write its heartbeats"),
	newRule(operation, `(messages to the rooms of partition \d+) are refused`, "$1 cannot be stored"),
	newRule(operation, `rooms cannot be|the rooms of partition \d+ cannot be listed`, "$0"),
}

// storageErrors rewords the errors of package roomlog, which are part of many descriptions.
var storageErrors = strings.NewReplacer(
	"refused by the room log: ", "",
	"refused by the room log", "storage rejected the request",
	"the room log did not answer: outcome unknown", "a write is unconfirmed",
	"the room log has lost its end", "storage has lost its newest records",
	"no answer in time", "storage did not respond in time",
	"what is stored is damaged", "stored data is damaged",
	"its leader hears from no majority", "too few replicas respond",
	": roll: ", ": ",
)

// Error rewords the storage errors in the text of an error.
func Error(text string) string {
	if strings.Contains(text, "no answer in time") {
		text = strings.TrimSuffix(text, ": context deadline exceeded")
	}
	return storageErrors.Replace(strings.TrimPrefix(text, "roll: "))
}

// Plain returns a copy of faults with reworded descriptions, in which causes precede their effects.
func Plain(faults []comms.Fault) []comms.Fault {
	plain := slices.SortedStableFunc(slices.Values(faults), func(a, b comms.Fault) int {
		return cmp.Compare(ruleFor(a).stage, ruleFor(b).stage)
	})
	for i, f := range plain {
		if r := ruleFor(f); r.beginning != nil {
			f.What = r.beginning.ReplaceAllString(f.What, r.sentence)
		}
		plain[i].What = Error(f.What)
	}
	return plain
}

// ruleFor returns the zero rule for a description that is clear as it is.
func ruleFor(f comms.Fault) rule {
	for _, r := range rules {
		if r.beginning.MatchString(f.What) {
			return r
		}
	}
	return rule{}
}
