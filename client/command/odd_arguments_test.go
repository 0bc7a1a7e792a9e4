package command

import (
	"runtime/debug"
	"strings"
	"testing"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/resources/testkit/testlevel"
)

// A client resolves, describes and completes its draft at every key, so every unfinished line must be harmless. Fuzzing
// rarely combines a command's name with the punctuation that its grammar looks for.
func TestEveryCommandSurvivesOddArguments(t *testing.T) {
	testlevel.Sequential(t)
	tokens := []string{"", " ", ",", `"`, "@", "#", "\n", "@bob", "sam", "4", "İ"}
	thirdTokens := testlevel.Size(t, []string{""}, tokens)
	arguments := map[string]bool{}
	for _, a := range tokens {
		for _, b := range tokens {
			for _, c := range thirdTokens {
				arguments[a+b+c] = true
			}
		}
	}
	s := office(t)
	for _, command := range syntax.Commands() {
		for args := range arguments {
			checkDraft(t, s, "/"+command.Name+" "+args)
		}
	}
}

func checkDraft(t *testing.T, s state.State, typed string) {
	defer func() {
		if reason := recover(); reason != nil {
			t.Fatalf("%q panics: %v\n%s", typed, reason, debug.Stack())
		}
	}()
	sight := pending.Sight{OnScreen: []uint64{5, 6}, Newest: 6}
	intent := resolved(t, s, typed, sight)
	if intent.IsRefused && intent.Does == "" {
		t.Errorf("%q is refused without a reason", typed)
	}
	for _, option := range intent.Options {
		resolved(t, s, option.Line, sight)
	}
	if word, _ := Completions(s, typed); !strings.HasSuffix(typed, word) {
		t.Errorf("%q completes %q, which is not its end", typed, word)
	}
	if word := TypedUser(typed); !strings.HasSuffix(typed, word) {
		t.Errorf("%q looks up %q, which is not its end", typed, word)
	}
}
