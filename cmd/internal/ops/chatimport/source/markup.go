package source

import (
	"cmp"
	"strings"

	"positivity-exchange/resources/emojiname"
	"positivity-exchange/router/payload"
)

// px names are unknown while an export is read, so a mention is kept as its sign, ID and original text between these
// marks. Unicode reserves the characters for internal use.
const (
	mentionStart  = "\uFDD0"
	mentionMiddle = "\uFDD1"
	mentionEnd    = "\uFDD2"
)

// normalizer removes the marks from a user's text, and converts its line endings.
var normalizer = strings.NewReplacer(mentionStart, "", mentionMiddle, "", mentionEnd, "", "\r\n", "\n", "\r", "\n")

// mention marks a mention of the user or channel with an ID. sign is "@" or "#".
func mention(sign, id, label string) string {
	return mentionStart + sign + id + mentionMiddle + label + mentionEnd
}

// ReplaceMentions completes the text of a Message or a topic. The functions return the px name of a user and of a
// channel, or "" to keep the name that the original text had.
func ReplaceMentions(text string, user, channel func(id string) string) string {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(text, mentionStart)
		if !found && b.Len() == 0 {
			return text
		}
		b.WriteString(before)
		if !found || rest == "" {
			return b.String()
		}
		var marked string
		marked, text, _ = strings.Cut(rest[1:], mentionEnd)
		id, label, _ := strings.Cut(marked, mentionMiddle)
		lookUp := user
		if rest[0] == '#' {
			lookUp = channel
		}
		b.WriteString(rest[:1] + cmp.Or(lookUp(id), label))
	}
}

// convertMarkdown converts the Markdown of Discord and Mattermost. mentions marks the mentions in the text outside code.
func convertMarkdown(text string, mentions func(string) string) string {
	return payload.Markdown(normalizer.Replace(text), mentions)
}

// joinLines joins the texts that are not empty.
func joinLines(first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return first + "\n" + second
}

// withFlattened appends the text of blocks, attachments or embeds to a converted text.
func withFlattened(text string, objects [][]byte, convert func(string) string) (string, error) {
	if len(objects) == 0 {
		return text, nil
	}
	more, err := payload.Flatten(objects, text, convert)
	return joinLines(text, more), err
}

// emojiNamed returns the emoji with a name such as "+1::skin-tone-2". For a custom emoji, it returns ":name:".
func emojiNamed(name string) string {
	if emoji := emojiname.Emoji(name); emoji != "" {
		return emoji
	}
	name, _, _ = strings.Cut(name, "::") // px's own names may include emoji that are newer than the list.
	return payload.ExpandEmoji(":" + name + ":")
}
