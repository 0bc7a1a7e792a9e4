package cmdline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// FlagsFirst moves a command's flags in front of its arguments, because the library stops parsing flags at the first
// argument. Unknown flags move too, so that the library rejects them, unless they are part of free text (see
// isFreeText). A known flag in the text of a message is an error, since the user may have meant it as a flag or as
// text.
//
// A request for help prints the command's help, whatever else is on the line; the library would take the first argument
// for the name of a command. A shell comment (# ...) is dropped unless the command takes text: zsh, the shell of macOS,
// passes on comments that are typed or pasted.
func FlagsFirst(app *cli.App, args []string) ([]string, error) {
	if len(args) < 3 {
		return args, nil
	}
	if args[1] == "help" || args[1] == "h" { // The library's help command has its own error and exit code for unknown commands.
		return []string{args[0], args[2], "--help"}, nil
	}
	if looksLikeFlag(args[1]) { // A flag of px itself, none of which takes a value, may precede the command.
		rest, err := FlagsFirst(app, args[1:])
		return append(args[:1:1], rest...), err
	}
	command := app.Command(args[1])
	if command == nil {
		return args, nil
	}
	head, flags, rest := args[:2:2], []string{}, []string{}
	takesText := slices.Contains([]string{"send", "edit", "search"}, command.Name)
	for i := 2; i < len(args); i++ {
		known, takesValue := KnownFlag(command, args[i])
		text := command.Name == "send" && len(rest) > 0 || command.Name == "edit" && len(rest) > 2
		switch {
		case args[i] == "#" && i+1 < len(args) && !takesText:
			i = len(args)
		case args[i] == "--":
			if len(rest) > 0 && (!takesText || !isFreeText(command, len(rest))) {
				i++ // Drop the "--": after an argument, the cli library would treat it as another argument.
			}
			rest = append(rest, args[i:]...)
			i = len(args)
		case text && known && FlagName(args[i]) == "id": // For compatibility with existing scripts, --id inside a message is sent as text.
			fmt.Fprintf(app.ErrWriter, "px: %s is sent as text: to give the message an id, put it before the text\n", args[i])
			rest = append(rest, args[i])
		case text && known:
			return nil, Usagef("%s stands in the text of the message: flags go before it; a text that has one goes behind a --", args[i])
		case text:
			rest = append(rest, args[i])
		case IsHelp(args[i]):
			return append(head, "--help"), nil
		case takesValue && (i+1 == len(args) || args[i+1] == "--dry-run"): // In "--flag $EMPTY --dry-run", the flag must not consume --dry-run as its value.
			return nil, Usagef("%s requires a value; px %s --help lists the flags", args[i], command.Name)
		case known || looksLikeFlag(args[i]) && !isFreeText(command, len(rest)):
			flags = append(flags, args[i])
			if takesValue {
				i++
				flags = append(flags, args[i])
			}
		default:
			rest = append(rest, args[i])
		}
	}
	if command.Name == "send" && slices.Equal(rest, []string{"-"}) {
		rest = nil // "px send -" reads standard input, like "px send". "px send -- -" sends a dash.
	}
	return slices.Concat(head, flags, rest), nil
}

// looksLikeFlag reports whether arg begins with a dash. A single dash is an argument: it names a standard stream.
func looksLikeFlag(arg string) bool { return strings.HasPrefix(arg, "-") && arg != "-" }

// isFreeText reports whether the command's argument at index is text, which may begin with a dash: a message, search
// text, or an emoji name such as -1. The first argument of a command is never such text.
func isFreeText(command *cli.Command, index int) bool {
	switch command.Name {
	case "send", "search":
		return index >= 1
	case "edit", "react":
		return index >= 2
	}
	return false
}

// KnownFlag reports whether arg is a flag of the command, and whether the next argument is its value.
func KnownFlag(command *cli.Command, arg string) (known, takesValue bool) {
	if !strings.HasPrefix(arg, "-") {
		return false, false
	}
	for _, f := range command.Flags {
		if slices.Contains(f.Names(), FlagName(arg)) {
			_, isBool := f.(*cli.BoolFlag)
			return true, !isBool && !strings.Contains(arg, "=")
		}
	}
	return false, false
}

// FlagName returns the name in an argument such as --name or -name=value.
func FlagName(arg string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(arg, "-"), "-"), "=")
	return name
}

// IsHelp reports whether arg is the help flag.
func IsHelp(arg string) bool {
	name, ok := strings.CutPrefix(arg, "-")
	return ok && slices.Contains(cli.HelpFlag.Names(), strings.TrimPrefix(name, "-"))
}
