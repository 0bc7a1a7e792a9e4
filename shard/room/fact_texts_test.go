package room

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

var update = flag.Bool("update", false, "rewrite testdata/facts.golden")

// goldenKeys has every kind of key, with valid and invalid endings.
var goldenKeys = strings.Fields(`guests slow topics keeps page closed title archived reactions
	role.eve role. role.Eve until.eve until. status.eve pin.7 pin.07 pin. m.7 m.7,8 m.8,7 m.0 m.7+👍 m. add.eve typing
	in.board~k3f9q2x7 in.ada+bob in.go in.@ada room.board~k3f9q2x7 room.ada+bob room.go room.b~ ignore.eve ignore.
	unread.go unread. joined.go joined.ada+bob joined. notify.go notify. star.go star. inbox.go inbox. follow.go.7 follow.go
	read read.2 read.9 read.1 read.10 seen threads-since visit timezone dnd quiet order idle away hidden push topic-author
	unknown slow.x`)

// goldenValues has a valid value for every key, and those just outside the limits.
var goldenValues = []string{
	"", "yes", "no", "0", "30", "3600", "3601", "+172800000", "3153600000000", "3153600000001", "owners", "search",
	"known", "known:600000", "known:0", "members", "owner", "member", "muted", "banned", "unban", "unmute", "eve",
	"left", "3:17", "65536:17", "3:17x", "all", "mentions", "none", "name", "yes:4", "go:5", "17 go:5", "Europe/Berlin",
	"22:00-07:00 Europe/Berlin", "#Team", " ", "a\u202eb", strings.Repeat("x", comms.MaxTitle+1), strings.Repeat("x", comms.MaxContent+1),
}

// describeOutcome returns whether each kind of room accepts a fact, and the texts that are then stored.
func describeOutcome(fact comms.Fact) string {
	var accepting []string
	var refusal error
	for _, room := range []string{"go", "board~k3f9q2x7", "@ada"} {
		err := comms.CheckCommand(comms.SetFact{Room: room, Key: fact.Key, Value: fact.Value})
		if err == nil {
			accepting = append(accepting, room)
		} else {
			refusal = err
		}
	}
	var outcome string
	if accepting != nil {
		outcome = fmt.Sprintf("%s | %.80s | %s", accepting, describeFact("ada", fact), DescribeAction(fact, " in #go"))
	} else if comms.CheckFact(fact) != nil {
		outcome = comms.AsError(refusal).Code + ": " + refusal.Error()
	} else {
		outcome = "valid, but in no room"
	}
	for _, quoted := range []string{fact.Value, fact.Value[:min(40, len(fact.Value))] + "..."} {
		outcome = strings.ReplaceAll(outcome, fmt.Sprintf("not %q", quoted), "not VALUE")
		outcome = strings.ReplaceAll(outcome, fmt.Sprintf("be %q", quoted), "be VALUE")
		outcome = strings.ReplaceAll(outcome, fmt.Sprintf("%q is not", quoted), "VALUE is not")
	}
	return outcome
}

// TestFactsMatchGolden pins the validation of every key, and the texts that records and the audit log store.
func TestFactsMatchGolden(t *testing.T) {
	var got strings.Builder
	for _, key := range goldenKeys {
		var outcomes []string
		values := map[string][]string{}
		for _, value := range goldenValues {
			outcome := describeOutcome(comms.Fact{Key: key, Value: value})
			if values[outcome] == nil {
				outcomes = append(outcomes, outcome)
			}
			if len(value) > 30 {
				value = fmt.Sprint(len(value), " bytes")
			}
			values[outcome] = append(values[outcome], value)
		}
		fmt.Fprintln(&got, key)
		for _, outcome := range outcomes {
			if n := len(values[outcome]); n > len(goldenValues)/2 { // The other outcomes list the remaining values.
				fmt.Fprintf(&got, "\t%d values: %s\n", n, outcome)
			} else {
				fmt.Fprintf(&got, "\t%q: %s\n", values[outcome], outcome)
			}
		}
	}
	const path = "testdata/facts.golden"
	if *update {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the outcomes differ from %s; run the test with -update and review the difference", path)
	}
}
