package main

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// splitRemoteCommand splits a command received over SSH into arguments. SSH transmits one string, and no shell
// interprets it here, so quotes have no meaning.
//
// The text of send is the rest of the line, unchanged. It starts after the room, any flags of send that follow it, an
// optional "--", and one separator.
func splitRemoteCommand(line string) []string {
	name, rest := cutWord(line)
	if name != "send" {
		return strings.Fields(line)
	}
	command, args, hasTarget := cmdline.Flatten([]*cli.Command{sendCommand()})[0], []string{name}, false
	for {
		word, after := cutWord(rest)
		known, takesValue := cmdline.KnownFlag(command, word)
		isLast := strings.TrimSpace(after) == ""
		switch {
		case word == "":
			return args
		case known:
			args = append(args, word)
			hasTarget = hasTarget || slices.Contains([]string{"room", "to"}, cmdline.FlagName(word))
			if takesValue && !isLast {
				word, after = cutWord(after)
				args = append(args, word)
			}
		case !hasTarget:
			args, hasTarget = append(args, word), !strings.HasPrefix(word, "-")
		case word == "--" && isLast:
			return args
		case word == "--":
			return append(args, "--", after)
		case isLast && (word == "-" || cmdline.IsHelp(word)):
			return append(args, word)
		default:
			return append(args, "--", rest)
		}
		rest = after
	}
}

// cutWord returns the first word of text, and what follows the single separator after it.
func cutWord(text string) (word, rest string) {
	text = strings.TrimLeftFunc(text, unicode.IsSpace)
	end := strings.IndexFunc(text, unicode.IsSpace)
	if end < 0 {
		return text, ""
	}
	_, size := utf8.DecodeRuneInString(text[end:])
	return text[:end], text[end+size:]
}
