package comms

import "strings"

// Names of the message fields whose only value is true.
const (
	flagHere     = "here"
	flagEveryone = "everyone"
	flagInThread = "in_thread"
	flagBot      = "bot"
	flagLiteral  = "literal"
)

// Here reports whether the shard has accepted a message as an @here; see SendMessage.Here. An edit removes the field.
func (f Fields) Here() bool { return f.hasFlag(flagHere) }

// WithHere returns f with the field that marks an @here appended.
func (f Fields) WithHere() Fields { return f.withFlag(flagHere) }

// Everyone reports whether the shard has accepted a message as an @channel, which addresses all members of its room.
// The field remains after an edit as long as the text has @channel or @everyone.
func (f Fields) Everyone() bool { return f.hasFlag(flagEveryone) }

// WithEveryone returns f with the field that marks an @channel appended.
func (f Fields) WithEveryone() Fields { return f.withFlag(flagEveryone) }

// InThread reports whether a reply is displayed only in its thread, and not in the room.
func (f Fields) InThread() bool { return f.hasFlag(flagInThread) }

// WithInThread returns f with the field that keeps a reply in its thread appended.
func (f Fields) WithInThread() Fields { return f.withFlag(flagInThread) }

// Bot reports whether the author is a bot, or an account that exists only for webhooks. Shards add the field when they
// send a message, and do not store it.
func (f Fields) Bot() bool { return f.hasFlag(flagBot) }

// WithBot returns f with the field that marks a bot's message appended.
func (f Fields) WithBot() Fields { return f.withFlag(flagBot) }

// Literal reports whether a message is a program's output, which clients display without formatting. Edits keep the field.
func (f Fields) Literal() bool { return f == onlyLiteral || f.hasFlag(flagLiteral) }

// onlyLiteral is the fields of most piped lines. Comparing with it saves parsing them.
const onlyLiteral Fields = `"` + flagLiteral + `":true`

// WithLiteral returns f with the field that marks a program's output appended, or else removed.
func (f Fields) WithLiteral(isLiteral bool) Fields {
	if isLiteral {
		return f.withFlag(flagLiteral)
	}
	members, _ := f.members()
	return fieldsWithout(members, func(name string) bool { return name == flagLiteral })
}

func (f Fields) hasFlag(name string) bool {
	if !f.mayHave(name) {
		return false
	}
	members, err := f.members()
	raw, _ := findMember(members, name)
	return err == nil && string(raw) == "true"
}

func (f Fields) withFlag(name string) Fields {
	return Fields(strings.TrimPrefix(string(f)+`,"`+name+`":true`, ","))
}
