package demo

import (
	"regexp"
	"slices"
	"strings"
)

// verb is what is to be done.
type verb string

// Verbs. People cannot say the last two.
const (
	kill   verb = "kill"
	freeze verb = "freeze"
	thaw   verb = "thaw"
	drain  verb = "drain"
	add    verb = "add"
	status verb = "status"
	help   verb = "help"
	ended  verb = "ended" // a shard has ended without a command
	check  verb = "check" // it is time to read all rooms back
)

// command is what somebody wants done.
type command struct {
	Who   string `json:"who,omitempty"` // empty: the host itself
	Verb  verb   `json:"verb"`
	Shard string `json:"shard,omitempty"` // empty: none was named
}

// longestCommand is how many bytes a message may have that is a command.
const longestCommand = 60

// parse returns the command that a message is. A message with other words, such as "kill me now", is none.
func parse(who, text string) (c command, ok bool) {
	if len(text) > longestCommand {
		return command{}, false
	}
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(" \t\r\n.,:!`*@", r) })
	words = slices.DeleteFunc(words, func(word string) bool {
		return slices.Contains([]string{HostName, "please", "a", "the", "shard", "server", "-9"}, word)
	})
	if len(words) == 0 || len(words) > 2 {
		return command{}, false
	}
	c = command{Who: who, Verb: verb(words[0])}
	switch c.Verb {
	case kill, freeze, thaw, drain, add:
	case status, help:
		ok = len(words) == 1
		return c, ok
	default:
		return command{}, false
	}
	if len(words) == 1 {
		return c, true
	}
	c.Shard, ok = shardNamed(words[1])
	return c, ok
}

// shardNamed returns the name that a word such as "s2" or "2" stands for. What people try besides gets an answer, too.
func shardNamed(word string) (name string, ok bool) {
	if word == "all" || word == "router" {
		return word, true
	}
	number := strings.TrimPrefix(word, "s")
	return "s" + number, regexp.MustCompile(`^[0-9]{1,3}$`).MatchString(number)
}
