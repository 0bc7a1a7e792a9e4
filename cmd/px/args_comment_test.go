package main

import (
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
)

// TestCommentsAreLeftOut, which zsh passes on, but a text may have a # of its own.
func TestCommentsAreLeftOut(t *testing.T) {
	for line, want := range map[string]string{
		"px up # a router, and --no-client of course": "px up",
		"px where general # s2 has it":                "px where general",
		"px drain s2 --data d # it ends":              "px drain --data d s2",
		"px where #general":                           "px where #general",
		"px send --room go # 5 is alive":              "px send --room go # 5 is alive",
		"px search go # 5":                            "px search go # 5",
	} {
		if got, err := cmdline.FlagsFirst(newApp(), strings.Fields(line)); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, %v; want %s", line, got, err, want)
		}
	}
}
