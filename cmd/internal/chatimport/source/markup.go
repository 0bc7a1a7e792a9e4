package source

import (
	"cmp"
	"regexp"
	"strings"

	"positivity-exchange/router/payload"
)

// px names are unknown while an export is read, so a mention is kept as its sign, ID and original text between these
// marks. Unicode reserves the characters for internal use.
const (
	mentionStart  = "\uFDD0"
	mentionMiddle = "\uFDD1"
	mentionEnd    = "\uFDD2"
)

var (
	mentionMarks = strings.NewReplacer(mentionStart, "", mentionMiddle, "", mentionEnd, "")

	codeSpan     = regexp.MustCompile("(?s)````.*?````+|```.+?```+|``[^\n]+?``|`[^`\n]+`")
	codeLanguage = regexp.MustCompile(`^[\w+#.-]*\n`)
	starItalics  = regexp.MustCompile(`(^|[\s(])\*([\pL\pN](?:[^*_\n]*[^\s*_])?)\*($|[\s.,;:!?)])`)
)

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

// convertText converts the prose and the code of a text separately. It moves fences to lines of their own, as px
// requires. block gets the text between two fences, and returns it with its first line reserved for a language.
func convertText(text string, prose, inline, block func(string) string) string {
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	if strings.Contains(text, mentionStart[:2]) {
		text = mentionMarks.Replace(text)
	}
	if !strings.Contains(text, "`") {
		return prose(text)
	}
	var b strings.Builder
	done := 0
	for _, at := range codeSpan.FindAllStringIndex(text, -1) {
		b.WriteString(prose(text[done:at[0]]))
		code := text[at[0]:at[1]]
		done = at[1]
		if !strings.HasPrefix(code, "```") || strings.HasPrefix(code, "````") || len(code) < len("```.```") {
			b.WriteString(inline(code))
			continue
		}
		if b.Len() > 0 && !strings.HasSuffix(b.String(), "\n") {
			b.WriteByte('\n')
		}
		b.WriteString("```" + strings.TrimSuffix(block(code[3:len(code)-3]), "\n") + "\n```")
		if rest := strings.TrimLeft(text[done:], " "); rest != "" && rest[0] != '\n' {
			b.WriteByte('\n')
			done = len(text) - len(rest)
		}
	}
	return b.String() + prose(text[done:])
}

// convertMarkdown converts the Markdown of Discord and Mattermost. mentions marks the mentions in a piece of prose.
func convertMarkdown(text string, mentions func(string) string) string {
	prose := func(text string) string {
		if strings.Contains(text, "*") { // In px, single asterisks mean bold.
			text = starItalics.ReplaceAllString(text, "${1}_${2}_${3}")
		}
		return mentions(text)
	}
	block := func(code string) string {
		if codeLanguage.MatchString(code) {
			return code
		}
		return "\n" + code
	}
	return payload.Markdown(convertText(text, prose, func(code string) string { return code }, block))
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
	name, _, _ = strings.Cut(name, "::")
	return payload.ExpandEmoji(":" + name + ":")
}
