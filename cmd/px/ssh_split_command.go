package main

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// splitRemoteCommand splits a command received over SSH into arguments. SSH transmits one string, and no shell
// interprets it here, so quotes have a meaning only around the name of a file.
//
// The text of send is the rest of the line, unchanged. It starts after the room, any flags of send that follow it, an
// optional "--", and one separator.
func splitRemoteCommand(line string) ([]string, error) {
	name, rest := cutWord(line)
	if name != "send" {
		return strings.Fields(line), nil
	}
	command, args, hasTarget := cmdline.Flatten([]*cli.Command{sendCommand()})[0], []string{name}, false
	var fileName remoteFileName
	for {
		word, after := cutWord(rest)
		known, takesValue := cmdline.KnownFlag(command, word)
		isLast := strings.TrimSpace(after) == ""
		switch {
		case word == "":
			return args, nil
		case known && (takesValue && !isLast || strings.Contains(word, "=")) && strings.HasPrefix(cmdline.FlagName(word), "file"):
			if !takesValue {
				word, after, _ = strings.Cut(strings.TrimLeftFunc(rest, unicode.IsSpace), "=")
			}
			var err error
			if fileName, after, err = cutFileName(after); err != nil {
				return nil, err
			}
			args = append(args, word, fileName.text)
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
			return args, nil
		case word == "--":
			return append(args, "--", after), nil
		case isLast && (word == "-" || cmdline.IsHelp(word)):
			return append(args, word), nil
		case fileName.mayContinueIn(rest):
			whole := fileName.text + " " + strings.TrimSpace(rest)
			return nil, cmdline.Usagef("the file's name may be %q or %q. Quote it twice, because your shell removes one pair "+
				"of quotes, as in --file \"'%s'\"; or put -- before the caption", fileName.text, whole, whole)
		default:
			return append(args, "--", rest), nil
		}
		rest = after
	}
}

// remoteFileName is the value of --file or --file-name in a command received over SSH.
type remoteFileName struct {
	text   string
	quoted bool
}

// fileExtension matches the end of a typical file name.
var fileExtension = regexp.MustCompile(`\S\.[A-Za-z0-9]?[A-Za-z][A-Za-z0-9]{0,3}$`)

// mayContinueIn reports whether a caption looks like the rest of the name, whose quotes the user's shell has removed.
func (n remoteFileName) mayContinueIn(caption string) bool {
	return n.text != "" && !n.quoted && !fileExtension.MatchString(n.text) && fileExtension.MatchString(strings.TrimSpace(caption))
}

// cutFileName is like cutWord, but accepts a name in single or double quotes, or with a backslash before each space.
func cutFileName(text string) (name remoteFileName, rest string, err error) {
	text = strings.TrimLeftFunc(text, unicode.IsSpace)
	if !strings.HasPrefix(text, `"`) && !strings.HasPrefix(text, "'") {
		word, rest := cutWord(text)
		for strings.HasSuffix(word, `\`) && rest != "" { // A file's name has no backslash.
			var next string
			next, rest = cutWord(rest)
			word = strings.TrimSuffix(word, `\`) + " " + next
		}
		return remoteFileName{text: word}, rest, nil
	}
	// The name ends at a matching quote that ends a word.
	end := regexp.MustCompile(text[:1] + `(\s|$)`).FindStringIndex(text[1:])
	if end == nil {
		return name, "", cmdline.Usagef("the name of the file lacks its closing quote")
	}
	return remoteFileName{text: text[1 : 1+end[0]], quoted: true}, text[1+end[1]:], nil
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
