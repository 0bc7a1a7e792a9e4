package demo

import (
	"regexp"
	"slices"
	"strings"
)

// verb is the action of a command.
type verb string

// The verbs. The last two are internal and cannot be typed by users.
const (
	kill   verb = "kill"
	freeze verb = "freeze"
	thaw   verb = "thaw"
	drain  verb = "drain"
	add    verb = "add"
	heat   verb = "heat"
	status verb = "status"
	help   verb = "help"
	ended  verb = "ended" // a shard has exited without a command
	check  verb = "check" // the periodic verification of all rooms is due
)

// command is an action requested by a user or by the host bot itself.
type command struct {
	Who   string `json:"who,omitempty"` // the user who posted the command; empty if the host bot issued it
	Verb  verb   `json:"verb"`
	Shard string `json:"shard,omitempty"` // the target shard; empty if the user named none
}

// maxCommandLen is the maximum length in bytes of a message that is parsed as a command.
const maxCommandLen = 60

// parse parses a message as a command. A message with other words, such as "kill me now", is not a command.
func parse(who, text string) (c command, ok bool) {
	if len(text) > maxCommandLen {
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
	case kill, freeze, thaw, drain, add, heat:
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

// shardNamed returns the shard name for a word such as "s2" or "2". It also accepts "all" and "router", so that users
// who try them get a reply.
func shardNamed(word string) (name string, ok bool) {
	if word == "all" || word == "router" {
		return word, true
	}
	number := strings.TrimPrefix(word, "s")
	return "s" + number, regexp.MustCompile(`^[0-9]{1,3}$`).MatchString(number)
}
