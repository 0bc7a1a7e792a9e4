package main

import (
	"errors"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestFlagsMayFollowArguments(t *testing.T) {
	for in, want := range map[string]string{
		"px":                                         "px",
		"px where tea --json":                        "px where --json tea",
		"px where tea --router a:1 --json":           "px where --router a:1 --json tea",
		"px create tea --topic=quiet":                "px create --topic=quiet tea",
		"px drain s1 --data /d":                      "px drain --data /d s1",
		"px export - --data /d":                      "px export --data /d -",
		"px send --room go use the -v flag":          "px send --room go use the -v flag",
		"px send --room go where is -h":              "px send --room go where is -h",
		"px send --room go -- --json is a flag":      "px send --room go -- --json is a flag",
		"px where tea --help":                        "px help where",
		"px stress -h fanout --json":                 "px help stress",
		"px help stress fanout":                      "px help stress fanout",
		"px where --router -h tea":                   "px where --router -h tea",
		"px where --room tea --json":                 "px where --json tea",
		"px edit 5 hi --room=tea":                    "px edit tea 5 hi",
		"px --env-file f where tea":                  "px where --env-file f tea",
		"px room tea ban eve --reason=x":             "px room ban --reason=x tea eve",
		"px room --room tea ban eve":                 "px room ban tea eve",
		"px room --user ban ban ban eve":             "px room ban --user ban ban eve",
		"px room ban --help":                         "px help room ban",
		"px user --reason list block list":           "px user block --reason list list",
		"px where --fly tea":                         "px where --fly tea",
		"px send --room go a -- --room rust --fly b": "px send --room go a -- --room rust --fly b",
	} {
		if got, err := cmdline.FlagsFirst(newApp(), strings.Fields(in)); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s became %s, %v", in, strings.Join(got, " "), err)
		}
	}
	// These flags must be neither dropped silently nor sent as text.
	for _, in := range []string{
		"px send --room go try px tail --room rust", "px send --room go hello --router=a:1", "px send --room go job --id 7",
		"px send --room ci ran tar --file x.tar", "px edit tea 5 use --room x",
	} {
		if got, err := cmdline.FlagsFirst(newApp(), strings.Fields(in)); !errors.Is(err, cmdline.ErrUsage) {
			t.Errorf("%s became %s, %v", in, strings.Join(got, " "), err)
		}
	}
}

// TestShellCommentsAreDropped covers comments that zsh passes on as arguments. Free text may contain a #.
func TestShellCommentsAreDropped(t *testing.T) {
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

func TestRepeatedFlagDropsNoValueSilently(t *testing.T) {
	for line, want := range map[string]string{
		"px send --room a --room b hi":          "--room accepts one value",
		"px send --to a --to=b hi":              "--to accepts one value",
		"px create --invite a team --invite b":  "--invite accepts one value",
		"px search --room a --room b lunch":     "--room can be given only once",
		"px send --room a --room a hi":          "",
		"px send --room a -- --room b":          "",
		"px tail --room a --room b":             "",
		"px tail --json --json=false --count 1": "",
	} {
		app, output := newApp(), &strings.Builder{}
		app.ErrWriter = output
		if _, err := cmdline.FlagsFirst(app, strings.Fields(line)); err != nil {
			output.WriteString(err.Error())
		}
		if got := output.String(); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
