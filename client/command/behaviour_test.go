package command

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state/pending"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// The golden file shows in a review what a change to the command table does.
func TestCommandBehaviourMatchesGoldenFile(t *testing.T) {
	var got strings.Builder
	s, sight := office(t), pending.Sight{OnScreen: []uint64{3, 4, 5, 6}, Newest: 6, Previous: wrote("ada5")}
	for _, c := range syntax.Commands() {
		for _, args := range []string{"", " bob", " bob 1h", " 4", " #4 bob", " #go x"} {
			typed := "/" + c.Name + args
			got.WriteString(typed + ":")
			note := func(isTrue bool, what string) {
				if isTrue {
					got.WriteString(" " + what)
				}
			}
			note(NeedsDestination(typed), "waits")
			note(NeedsDestination(typed) && c.Runs == syntax.InRoom, "background")
			note(Opens(typed) != "", "opens")
			note(c.Repeats, "repeats")
			note(s.WithNotSent("", typed).Pending.NotSent() != nil, "kept")
			note(isUserArgument(typed+" "), "completes-user")
			does := outcome(resolved(t, s, typed, sight))
			note(does != typed+" | ", "=> "+strings.TrimSpace(does))
			fmt.Fprintln(&got)
		}
	}
	const path = "testdata/behaviour.golden"
	if *update {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); err != nil || got.String() != string(want) {
		t.Errorf("%s differs (%v); run the test with -update, and review the change", path, err)
	}
}
