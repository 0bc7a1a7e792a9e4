package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/resources/testkit/testlevel"
)

// flagsOf lists every name and environment variable of the flags, also of hidden ones. The name of a flag that takes
// a value ends with "=".
func flagsOf(flags []cli.Flag) (list []string) {
	for _, f := range flags {
		details, suffix := f.(cli.DocGenerationFlag), ""
		if details.TakesValue() {
			suffix = "="
		}
		for _, name := range f.Names() {
			list = append(list, "--"+name+suffix)
		}
		list = append(list, details.GetEnvVars()...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// acceptedFlags returns the flags that px accepts when the user types a command's name.
func acceptedFlags(name string) ([]string, error) {
	app, typed := newApp(), strings.Fields(cmdline.Spelling(name))
	args, err := cmdline.FlagsFirst(app, typed)
	if err != nil {
		return nil, err
	}
	if last := typed[len(typed)-1]; slices.Contains(args[2:], last) {
		return nil, fmt.Errorf("%s is an argument, not a subcommand", last)
	}
	return flagsOf(app.Command(args[1]).Flags), nil
}

// flagTable returns a line for each name of each command, with the command's flags.
func flagTable(t *testing.T) string {
	var table strings.Builder
	for _, command := range newApp().Commands {
		for _, name := range command.Names() {
			flags, err := acceptedFlags(name)
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprintln(&table, strings.Join(append([]string{name + ":"}, flags...), " "))
		}
	}
	return table.String()
}

// TestReleasedFlagsAreAccepted requires the commands, flags and variables of the newest release. With -update, it first
// writes that release's table from the current code, if the table is missing.
func TestReleasedFlagsAreAccepted(t *testing.T) {
	testlevel.Sequential(t)
	t.Parallel()
	path := filepath.Join("testdata", released.Newest().Commit+"-flags.txt")
	if _, err := os.Stat(path); err != nil && *updateReferences {
		if err := os.WriteFile(path, []byte(flagTable(t)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	table, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		name, flags, _ := strings.Cut(line, ":")
		accepted, err := acceptedFlags(name)
		if err != nil {
			t.Errorf("px %s is missing: %v", name, err)
			continue
		}
		for flag := range strings.FieldsSeq(flags) {
			if !slices.Contains(accepted, flag) {
				t.Errorf("px %s must accept %s", name, flag)
			}
		}
	}
}
