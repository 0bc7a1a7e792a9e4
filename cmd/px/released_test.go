package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms/setting"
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

// acceptedFlags returns the flags that px accepts when the user types a command's name, which may be an old spelling.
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

// TestReleasedFlagsAreAccepted requires the commands, flags and variables of every release. With -update, it first
// writes the table of the newest release from the current code, if that table is missing.
func TestReleasedFlagsAreAccepted(t *testing.T) {
	testlevel.Sequential(t)
	t.Parallel()
	all := released.All()
	for _, release := range testlevel.Size(t, all[len(all)-1:], all) {
		path := filepath.Join("testdata", release.Commit+"-flags.txt")
		if _, err := os.Stat(path); err != nil && *updateReferences && release == released.Newest() {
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
				t.Errorf("px %s of release %s is missing: %v", name, release.Number, err)
				continue
			}
			for flag := range strings.FieldsSeq(flags) {
				if !slices.Contains(accepted, flag) {
					t.Errorf("px %s must accept %s, as in release %s", name, flag, release.Number)
				}
			}
		}
	}
}

// TestOldWordingsMatchTheirCalls guards the tables that are keyed by the current text. A message that is reworded only
// at its call would lose the wording that scripts read.
func TestOldWordingsMatchTheirCalls(t *testing.T) {
	t.Parallel()
	for function, table := range map[string]map[string]string{
		"outputText":   oldSpellingOutput,
		"terminalText": scriptOutput,
	} {
		direct, indirect := textsPassedTo(t, function)
		for _, s := range setting.All() { // px room passes these.
			indirect = append(indirect, s.Label)
			for _, choice := range s.Choices {
				indirect = append(indirect, choice.Shown)
			}
		}
		for _, text := range direct {
			if table[text] == "" {
				t.Errorf("%s is called with %q, which its table lacks", function, text)
			}
		}
		for text := range table {
			if !slices.Contains(direct, text) && !slices.Contains(indirect, text) {
				t.Errorf("%s is never called with %q; change the key in its table together with the message", function, text)
			}
		}
	}
}

// textsPassedTo returns the string literals that are the last argument of a function of this package. If a file
// passes it a variable, or passes the function itself as an argument, indirect has all string literals of that file.
func textsPassedTo(t *testing.T, function string) (direct, indirect []string) {
	t.Helper()
	literal := func(node ast.Node) (string, bool) {
		l, ok := node.(*ast.BasicLit)
		if !ok {
			return "", false
		}
		text, err := strconv.Unquote(l.Value)
		return text, err == nil
	}
	paths, _ := filepath.Glob("*.go") // The pattern is valid.
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		var all []string
		passesVariable := false
		for node := range ast.Preorder(file) {
			if text, ok := literal(node); ok {
				all = append(all, text)
			}
			call, ok := node.(*ast.CallExpr)
			if ok && slices.ContainsFunc(call.Args, func(arg ast.Expr) bool { return fmt.Sprint(arg) == function }) {
				passesVariable = true
			}
			if !ok || fmt.Sprint(call.Fun) != function {
				continue
			}
			if text, ok := literal(call.Args[len(call.Args)-1]); ok {
				direct = append(direct, text)
			} else {
				passesVariable = true
			}
		}
		if passesVariable {
			indirect = append(indirect, all...)
		}
	}
	return direct, indirect
}
