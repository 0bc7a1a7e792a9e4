package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/testkit/testlevel"
)

var (
	codeBlock        = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```")
	shellPlaceholder = regexp.MustCompile(`\$|[a-z.]N\b`) // a variable, or N for a host's number
	inlineCode       = regexp.MustCompile("`([^`]+)`")
	shellToken       = regexp.MustCompile(`(?m)#(?: .*)?$|\d?[<>]+&?[ \t]*[^\s|;()]*|[|&;()\n]|(?:'[^'\n]*'|"(?:\\.|[^"\n])*"|[^\s|&;()<>])+`)
)

// pxCommandLines returns the arguments of every px command in a shell script.
func pxCommandLines(script string) (lines [][]string) {
	var words []string
	for _, token := range shellToken.FindAllString(strings.ReplaceAll(script, "\\\n", " ")+"\n", -1) {
		switch {
		case strings.Contains("|&;()\n", token):
			if args := pxArguments(words); len(args) > 0 {
				lines = append(lines, args)
			}
			words = nil
		case token == "#" || strings.HasPrefix(token, "# ") || strings.ContainsAny(strings.TrimLeft(token, "012")+" ", "<>") && !strings.ContainsAny(token, `'"`):
		default:
			words = append(words, strings.Trim(token, `'"`))
		}
	}
	return lines
}

// pxArguments returns the arguments of px if a simple command runs it, directly or through a wrapper such as sudo.
func pxArguments(words []string) []string {
	wrappers := []string{"sudo", "env", "go", "docker", "podman", "exec", "time", "do", "then", "if", "until", "while", "!", "$"}
	for i, word := range words {
		isValue := i > 0 && slices.Contains([]string{"-u", "-t", "-o", "--name", "install", "build", "test", "logs"}, words[i-1])
		if filepath.Base(word) == "px" && !strings.ContainsAny(word, "=:") && !isValue {
			return words[i+1:]
		}
		if !slices.Contains(wrappers, words[0]) && !strings.Contains(word, "=") {
			break
		}
	}
	return nil
}

// checkCommandLine parses a documented command line without running it. A fragment may omit flag values or have
// placeholders for them, so only its command and the names of its flags are checked.
func checkCommandLine(t *testing.T, args []string, isFragment bool) error {
	app := newApp()
	app.Writer, app.ErrWriter = io.Discard, io.Discard
	if i := slices.Index(args, "--env-file"); i >= 0 && i+1 < len(args) { // Do not read this machine's file.
		args[i+1] = os.DevNull
	}
	line := append([]string{"px"}, args...)
	if isFragment {
		line = append(line, "VALUE")
	}
	line, err := cmdline.FlagsFirst(app, line)
	if err != nil || len(line) < 2 || app.Command(line[1]) == nil {
		return err
	}
	command := app.Command(line[1])
	for _, arg := range args {
		if arg == "--" || line[1] == "help" {
			break
		}
		if f := cmdline.FindFlag(command, cmdline.FlagName(arg)); !strings.HasPrefix(arg, "--") {
			continue
		} else if f == nil {
			return fmt.Errorf("px %s has no flag %s", command.Name, arg)
		}
	}
	if isFragment || command.Name == "help" {
		return checkWords(app, command, slices.DeleteFunc(line[2:], func(word string) bool { return word != strings.ToLower(word) }), isFragment)
	}
	if command.Before = checkFlags; shellPlaceholder.MatchString(strings.Join(args, " ")) {
		command.Before = nil
		for i, arg := range args {
			if arg == "$seq" || arg == "$time" { // A flag for a number accepts no variable.
				args[i] = "1"
			}
		}
	}
	command.Action = func(c *cli.Context) error { return checkWords(app, command, c.Args().Slice(), false) }
	return cmdline.Run(t.Context(), app, append([]string{"px"}, args...))
}

// checkWords returns an error if the arguments of a command begin with an unknown subcommand or help topic.
func checkWords(app *cli.App, command *cli.Command, args []string, isFragment bool) error {
	if command.Name == "help" {
		_, err := helpText(app, strings.Fields(strings.Join(args, " ")))
		return err
	}
	if command.Name == "room" && len(args) > 0 && !isFragment {
		args = args[1:]
	}
	hasWord := len(args) > 0 && regexp.MustCompile(`^[a-z-]+$`).MatchString(args[0]) && args[0][0] != '-'
	if hasWord && len(cmdline.Subcommands(app, command.Name)) > 0 && (command.Name != "room" || !isFragment) {
		return cmdline.UnknownCommand(app, command.Name, args[0])
	}
	return nil
}

// TestDocumentedCommandLinesParse covers shell blocks and inline code. The command reference has the examples of the
// help, so it covers those too.
func TestDocumentedCommandLinesParse(t *testing.T) {
	testlevel.Sequential(t)
	t.Setenv("HOME", t.TempDir())
	checked := map[string]bool{}
	for path, text := range pages(t) {
		check := func(script string, isFragment bool) {
			for _, args := range pxCommandLines(script) {
				key := fmt.Sprint(args, isFragment)
				if checked[key] || isFragment && args[0] != strings.ToLower(args[0]) { // px COMMAND
					continue
				}
				checked[key] = true
				if err := checkCommandLine(t, args, isFragment); err != nil {
					t.Errorf("%s: px %s: %v", path, strings.Join(args, " "), err)
				}
			}
		}
		for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
			if block[1] == "sh" {
				check(block[2], false)
			}
		}
		for _, code := range inlineCode.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
			check(strings.NewReplacer("\n", " ", "[", "", "]", "", "...", "").Replace(code[1]), true)
		}
	}
	if len(checked) < 200 {
		t.Errorf("found only %d command lines", len(checked))
	}
}

func TestMistakesInDocumentedCommandLinesAreFound(t *testing.T) {
	t.Parallel()
	for _, script := range []string{
		"px fly", "sudo -u px px user fly ada", "PX_USER=a px status --fly # comment", "make | px send --room go \\\n --timeout x", "px help fly",
		"px room go fly eve", "x=$(px people claim ada)", "go run ./cmd/px up --talk-rate 1", "px shard --sync maybe >log 2>&1 &",
	} {
		if lines := pxCommandLines(script); len(lines) != 1 || checkCommandLine(t, lines[0], false) == nil {
			t.Errorf("%s: found %q and no mistake", script, lines)
		}
	}
}
