package payload

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// placeholder stands for a piece of code while the text around it is converted. Conversions must neither drop nor
// reorder placeholders, so the expressions below exclude it from URLs and identifiers.
const placeholder = "\x00"

// maxEmojiWord is the length of the longest word in which emoji names are replaced. markup.Emoji takes quadratic time.
const maxEmojiWord = 256

var (
	// slackTags matches a mention or a link, and its label. Bots do not always escape angle brackets, so anything else
	// between them is ordinary text.
	slackTags = regexp.MustCompile(`<([@#][^|<>\s\x00]+|!(?:here|channel|group|everyone|(?:subteam|date)\^[^|<>\n\x00]+)|` +
		`(?:[a-zA-Z][\w+.-]*://|mailto:|tel:)[^|<>\s\x00]+)(?:\|([^>]*))?>`)
	// A tag may touch other text, which would become a part of an @name.
	beforeMention = regexp.MustCompile(`([\p{Latin}\d>=&#\\])(<(?:@|!here|!channel|!everyone|!group|!subteam))`)
	afterMention  = regexp.MustCompile(`(<(?:@|!here|!channel|!everyone|!group|!subteam)[^<>\n]*>)([\p{Latin}\d])`)
	// foreignID matches the ID of a user or a group in Slack or Discord, which means nothing in px.
	foreignID = regexp.MustCompile(`^(?:[BSUW][A-Z]*\d[A-Z\d]*|[!&]?\d+)$`)
	// broadcastTag matches a tag with which a sender asks to notify the room.
	broadcastTag = regexp.MustCompile(`<!(?:here|channel|everyone|group)[|>]`)

	slackEscapes = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")
	discordTimes = regexp.MustCompile(`<t:(\d{1,11})(?::\w)?>`)
	boldWords    = regexp.MustCompile(`\*\*([^*\s](?:[^*\n]*[^*\s])?)\*\*`)
	links        = regexp.MustCompile(`!?\[([^\[\]\n]+)\]\((https?://(?:[^()\s\x00]|\([^()\s\x00]*\))+)\)`)

	// Other chats also accept fences that begin within a line, and backticks that touch a word.
	otherChatCode = regexp.MustCompile("(?s)````.*?````+|```.*?```+|~~~.*?~~~+|``[^\n]+?``|`[^`\n]+`")
	// CommonMark and Discord let inline code continue on the next line. This is a separate expression, so that a stray
	// backtick cannot hide code that otherChatCode finds.
	multilineCode = regexp.MustCompile("`+[^`\n]+(?:\n[^`\n]+)*`+")
)

// convertChatMarkup converts the links, mentions, times and Markdown of other chats to px's markup. Code is unchanged.
func convertChatMarkup(text string, slack bool) string {
	return convertOutsideCode(text, func(text string) string {
		text = afterMention.ReplaceAllString(beforeMention.ReplaceAllString(text, "$1 $2"), "$1 $2")
		text = replaceSlackTags(text, textWithLink, convertMention)
		text = replace(text, discordTimes, nil, func(m []string) string { return cmp.Or(formatTimestamp(m[1]), m[0]) })
		if slack {
			text = slackEscapes.Replace(text)
		}
		return convertMarkdown(text)
	})
}

// convertMention returns the @name for a mention that has a name in its ID or its label, and otherwise plain text. A label
// with several words gets no @, because its first word may be another user's username.
func convertMention(sign, id, label string) string {
	name, isGroup := strings.CutPrefix(id, "subteam^")
	switch {
	case sign == "!" && id == "group":
		return "@channel"
	case sign == "!" && textformat.MeansRoom(id):
		return "@" + id
	case sign != "@" && !isGroup:
		return cmp.Or(label, id)
	case foreignID.MatchString(name):
		name = strings.TrimPrefix(label, "@")
	}
	if comms.CheckRoomName(strings.ToLower(name)) != nil {
		return cmp.Or(strings.TrimPrefix(label, "@"), id)
	}
	return "@" + name
}

// asksForBroadcast reports whether a payload has Slack's markup for @here or @channel. The plain words notify nobody,
// because they may be quoted from anywhere.
func asksForBroadcast(v *value) bool {
	return broadcastTag.MatchString(v.text) || v.get("type").str() == "broadcast" || slices.ContainsFunc(v.items, asksForBroadcast)
}

// replaceSlackTags replaces Slack's links and mentions. The sign of a mention is "@", "#" or "!".
func replaceSlackTags(text string, link func(label, url string) string, mention func(sign, id, label string) string) string {
	return replace(text, slackTags, nil, func(m []string) string {
		target, label := m[1], m[2]
		if sign := target[:1]; strings.Contains("@#!", sign) {
			return mention(sign, target[1:], label)
		}
		return link(label, target)
	})
}

// markdownToMarkup converts the Markdown that is usual in comments. Code is unchanged.
func markdownToMarkup(text string) string { return convertOutsideCode(text, convertMarkdown) }

func convertMarkdown(text string) string {
	text = replace(text, boldWords, continuesWord, func(m []string) string { return withBoldMarkers(m[1]) })
	if strings.Contains(text, "](") {
		text = replace(text, links, continuesWord, func(m []string) string { return textWithLink(m[1], m[2]) })
	}
	return expandEmojiNames(text)
}

// continuesWord reports whether r belongs to a word or a path. x**2+y**2 and src/**/a/** are not bold, although the
// sender has not marked them as code.
func continuesWord(r rune) bool {
	return r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/*_", r))
}

// replace replaces each match of pattern with the result of calling with. Unless touches is nil, it skips a match if
// touches reports true for the character before or after it. Patterns must not match those characters themselves,
// because neighbouring matches share the space between them.
func replace(text string, pattern *regexp.Regexp, touches func(rune) bool, with func(match []string) string) string {
	var b strings.Builder
	done := 0
	for from := 0; ; {
		at := pattern.FindStringSubmatchIndex(text[from:])
		if at == nil {
			return b.String() + text[done:]
		}
		start, end := from+at[0], from+at[1]
		before, _ := utf8.DecodeLastRuneInString(cmp.Or(text[:start], " "))
		after, _ := utf8.DecodeRuneInString(cmp.Or(text[end:], " "))
		if touches != nil && (touches(before) || touches(after)) {
			from = start + 1 // The closing marker may open the next match.
			continue
		}
		match := make([]string, len(at)/2)
		for i := range match {
			if at[2*i] >= 0 {
				match[i] = text[from+at[2*i] : from+at[2*i+1]]
			}
		}
		b.WriteString(text[done:start] + with(match))
		done, from = end, end
	}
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
		isCode = textformat.Parse(text).Block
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
