package chat

import (
	"strings"

	"positivity-exchange/client/command/syntax"
)

// A command's synopsis is too short to teach it. This file has what the help of both screens adds for one command.

// HelpExamples returns the examples and subcommands of the command that a query such as "/ban" names, if any. Only their
// fields Name, Args and Does are set.
func HelpExamples(query string) (examples []syntax.Command) {
	word, hasSlash := strings.CutPrefix(strings.ToLower(strings.TrimSpace(query)), "/")
	command, isCommand := syntax.Lookup(word)
	if !hasSlash || !isCommand {
		return nil
	}
	if command.Name == "admin" {
		for _, c := range adminCommands() {
			examples = append(examples, syntax.Command{Name: "admin", Args: c.name + " " + c.args, Does: c.does})
		}
		return examples
	}
	return command.Examples()
}
