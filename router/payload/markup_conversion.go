package payload

import (
	"cmp"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/client/markup"
)

// placeholder stands for a piece of code while the text around it is converted. Conversions must neither drop nor
// reorder placeholders, so the expressions below exclude it from URLs and identifiers.
const placeholder = "\x00"

// maxEmojiWord is the length of the longest word in which emoji names are replaced. markup.Emoji takes quadratic time.
const maxEmojiWord = 256

var (
	slackLinks    = regexp.MustCompile(`<((?:https?|mailto):[^|<>\s\x00]+)(?:\|([^>]*))?>`)
	slackMentions = regexp.MustCompile(`<(?:[@#]([^|<>\s\x00]+)|!(here|channel|everyone|(?:subteam|date)\^[^|<>\n\x00]+))(?:\|([^>]*))?>`)
	slackEscapes  = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")
	discordTimes  = regexp.MustCompile(`<t:(\d{1,11})(?::\w)?>`)
	boldWords     = regexp.MustCompile(`\*\*([^*\s](?:[^*\n]*[^*\s])?)\*\*`)
	links         = regexp.MustCompile(`!?\[([^\[\]\n]+)\]\((https?://(?:[^()\s\x00]|\([^()\s\x00]*\))+)\)`)

	// Other chats also accept fences that begin within a line, and backticks that touch a word.
	otherChatCode = regexp.MustCompile("(?s)````.*?````+|```.*?```+|~~~.*?~~~+|``[^\n]+?``|`[^`\n]+`")
	// CommonMark and Discord let inline code continue on the next line. This is a separate expression, so that a stray
	// backtick cannot hide code that otherChatCode finds.
	multilineCode = regexp.MustCompile("`+[^`\n]+(?:\n[^`\n]+)*`+")
)

// convertChatMarkup converts the links, mentions, times and Markdown of other chats to px's markup. Code is unchanged.
func convertChatMarkup(text string, slack bool) string {
	return convertOutsideCode(text, func(text string) string {
		if strings.Contains(text, "<") {
			text = replace(text, slackLinks, false, func(m []string) string { return textWithLink(m[2], m[1]) })
			text = replace(text, slackMentions, false, func(m []string) string { return cmp.Or(m[3], m[2], m[1]) })
			text = replace(text, discordTimes, false, func(m []string) string { return cmp.Or(formatTimestamp(m[1]), m[0]) })
		}
		if slack {
			text = slackEscapes.Replace(text)
		}
		return convertMarkdown(text)
	})
}

// markdownToMarkup converts the Markdown that is usual in comments. Code is unchanged.
func markdownToMarkup(text string) string { return convertOutsideCode(text, convertMarkdown) }

func convertMarkdown(text string) string {
	text = replace(text, boldWords, true, func(m []string) string { return withBoldMarkers(m[1]) })
	if strings.Contains(text, "](") {
		text = replace(text, links, true, func(m []string) string { return textWithLink(m[1], m[2]) })
	}
	return expandEmojiNames(text)
}

// replace replaces each match of pattern with the result of calling with. If separate is true, it skips matches that
// touch a word or a path: x**2+y**2 and src/**/a/** are not bold, although the sender has not marked them as code.
func replace(text string, pattern *regexp.Regexp, separate bool, with func(match []string) string) string {
	touches := func(r rune, _ int) bool {
		return r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/*_", r))
	}
	var b strings.Builder
	done := 0
	for _, at := range pattern.FindAllStringSubmatchIndex(text, -1) {
		if separate && (touches(utf8.DecodeLastRuneInString(text[:at[0]])) || touches(utf8.DecodeRuneInString(text[at[1]:]))) {
			continue
		}
		match := make([]string, len(at)/2)
		for i := range match {
			if at[2*i] >= 0 {
				match[i] = text[at[2*i]:at[2*i+1]]
			}
		}
		b.WriteString(text[done:at[0]] + with(match))
		done = at[1]
	}
	return b.String() + text[done:]
}

// expandEmojiNames replaces :names: with their emoji.
func expandEmojiNames(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		for word := range strings.SplitAfterSeq(line, " ") {
			if len(word) <= maxEmojiWord && strings.Count(word, ":") > 1 {
				word = markup.Emoji(word)
			}
			b.WriteString(word)
		}
	}
	return b.String()
}

// findCode reports, for each byte of text, whether it is displayed as code by px or by the chat service that the text
// was written for.
func findCode(text string) []bool {
	isCode := make([]bool, len(text))
	if strings.Contains(text, fence) {
		isCode = markup.Parse(text).Block
	}
	mark := func(at []int) {
		for i := at[0]; i < at[1]; i++ {
			isCode[i] = true
		}
	}
	for _, at := range otherChatCode.FindAllStringIndex(text, -1) {
		mark(at)
	}
	for _, at := range multilineCode.FindAllStringIndex(text, -1) {
		if !isCode[at[0]] && !isCode[at[1]-1] {
			mark(at)
		}
	}
	return isCode
}

// convertOutsideCode applies a conversion to a text, except to its code.
func convertOutsideCode(text string, convert func(string) string) string {
	text = strings.ReplaceAll(text, placeholder, "")
	if !strings.Contains(text, "`") && !strings.Contains(text, "~~~") {
		return convert(text)
	}
	isCode := findCode(text)
	var code []string
	var prose, result strings.Builder
	for start, end := 0, 0; start < len(text); start = end {
		for end < len(text) && isCode[end] == isCode[start] {
			end++
		}
		if isCode[start] {
			piece := strings.TrimSuffix(text[start:end], "\n") // keep the newline outside the code, so that the next text still begins a line
			code = append(code, piece)
			prose.WriteString(placeholder + text[start+len(piece):end])
		} else {
			prose.WriteString(text[start:end])
		}
	}
	rest := convert(prose.String())
	for _, piece := range code {
		before, after, _ := strings.Cut(rest, placeholder)
		result.WriteString(before + piece)
		rest = after
	}
	return result.String() + rest
}

// textWithLink returns a text with the URL that it links to. Either may be empty.
func textWithLink(text, url string) string {
	if url == "" || url == text {
		return text
	}
	if text == "" {
		return url
	}
	return text + " (" + url + ")"
}
