package syntax

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// Slash commands have no flags, but users who know the shell's commands type them. As a name, "--private" would create a
// public room.

var (
	// flagPattern also matches the dash into which a phone turns two hyphens.
	flagPattern = regexp.MustCompile(`^(?:--?|[–—])([a-zA-Z][a-zA-Z-]*)`)
	quoted      = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
)

// CheckFlags returns an error if the command has a flag outside free text. A name that starts with a hyphen can follow # or @.
func (p Parsed) CheckFlags() error {
	for _, word := range p.names() {
		match := flagPattern.FindStringSubmatch(word)
		if match == nil {
			continue
		}
		meant := p.meantBy(strings.ToLower(match[1]))
		usage := strings.TrimSpace("/" + meant.Name + " " + meant.Args)
		return fmt.Errorf("/%s has no flag %s; use %s (%s)", p.Command, match[0], usage, meant.Does)
	}
	return nil
}

// names returns the arguments that are no free text. A new room's topic counts as names, because a flag may follow the room.
func (p Parsed) names() []string {
	_, args := CutNumber(p.Args)
	words := strings.Fields(quoted.ReplaceAllString(args, `""`))
	count, isListed := map[string]int{
		"search": 0, "find": 0, "files": 0, "people": 0, "help": 0,
		"section": 1, "set": 1,
		"admin": 2, "bot": 2, "device": 2, "profile": 2,
	}[p.Command]
	switch row := p.Row(); {
	case isListed:
	case row.Text == AllText:
		count = 0
	case row.Text == TextAfterFirst && row.Target != NewRoom:
		count = 1
	default:
		count = len(words)
	}
	return words[:min(count, len(words))]
}

// meantBy returns the command that does what a flag asks for, as /private does for --private, or else the line's own.
func (p Parsed) meantBy(flag string) Command {
	name := cmp.Or(map[string]string{"public": "create"}[flag], flag)
	if other, _ := Lookup(name); other.Name == name && p.Row().Opens == Room {
		return other
	}
	return p.Row()
}
