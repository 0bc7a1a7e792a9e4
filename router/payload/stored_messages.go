package payload

import (
	"regexp"
	"strings"
	"unicode"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms/textformat"
)

// This file offers the conversions to programs that read the stored messages of other chats.

// Flatten returns the text of Slack blocks or attachments, or of Discord embeds, each given as a JSON object. convert
// translates the chat's markup, and receives the mentions in rich text in Slack's notation, such as <@U123>. Lines that
// repeat text, the converted text of the message itself, are omitted.
func Flatten(objects [][]byte, text string, convert func(string) string) (string, error) {
	l := layout{convert: convert}
	for _, raw := range objects {
		v, err := parseJSON(raw)
		if err != nil {
			return "", err
		}
		convertMentions(v, convert)
		l.add(v)
	}
	return trimBlankLines(l.renderWithout(text), false), nil
}

// convertMentions replaces the IDs in the user and channel elements of rich text.
func convertMentions(v *value, convert func(string) string) {
	switch kind := v.get("type").str(); {
	case kind == "user" && v.get("user_id") != nil:
		v.get("user_id").text = convert("<@" + v.get("user_id").text + ">")
	case kind == "channel" && v.get("channel_id") != nil:
		v.get("channel_id").text = convert("<#" + v.get("channel_id").text + ">")
	}
	for _, item := range v.items {
		convertMentions(item, convert)
	}
}

var (
	codeLanguage = regexp.MustCompile(`^[\w+#.-]*\n`)
	slackStrike  = regexp.MustCompile(`~([^~\s](?:[^~\n]*[^~\s])?)~`)
	slackTone    = regexp.MustCompile(`::skin-tone-\d:`)
)

// Markdown converts the Markdown of Discord and Mattermost to px's markup. mentions converts the mentions in the text
// outside code.
func Markdown(text string, mentions func(string) string) string {
	return convertOutsideCode(separateFences(text, true), func(text string) string {
		return convertMarkdown(convertItalics(mentions(text)))
	})
}

// convertItalics replaces the single asterisks that px would display as bold. In Markdown, they mean italics.
func convertItalics(text string) string {
	if !strings.Contains(text, "*") {
		return text
	}
	isMarker := textformat.Parse(strings.ReplaceAll(text, placeholder, "x")).Drop
	converted := []byte(text)
	for i, c := range converted {
		isSingle := c == '*' && !strings.HasSuffix(text[:i], "*") && !strings.HasPrefix(text[i+1:], "*")
		if isSingle && isMarker[i] {
			converted[i] = '_'
		}
	}
	return string(converted)
}

// Slack converts Slack's markup to px's. mention converts a mention, whose sign is "@", "#" or "!".
func Slack(text string, mention func(sign, id, label string) string) string {
	touches := func(r rune) bool { return !unicode.IsSpace(r) && !strings.ContainsRune(`()[]"“”*_.,;:!?`, r) }
	text = convertOutsideCode(separateFences(text, false), func(text string) string {
		text = replace(text, slackStrike, touches, func(m []string) string { return "~" + m[0] + "~" })
		return expandEmojiNames(replace(text, slackTone, nil, func([]string) string { return ":" }))
	})
	return slackEscapes.Replace(replaceSlackTags(text, typedLink, mention)) // Slack has tags and escapes in code too.
}

// typedLink returns a link as the user typed it. Slack turns host names, email addresses and phone numbers into links.
func typedLink(label, url string) string {
	scheme, address, _ := strings.Cut(url, ":")
	isNumber := scheme == "tel" && strings.ContainsFunc(label, unicode.IsDigit)
	if isNumber || label == strings.TrimPrefix(address, "//") {
		return label
	}
	return textWithLink(label, url)
}

// separateFences moves the fences of code blocks to lines of their own, as px requires. hasLanguage tells whether a word
// after the opening fence names a language, or is already code.
func separateFences(text string, hasLanguage bool) string {
	if !strings.Contains(text, fence) {
		return text
	}
	var b strings.Builder
	done := 0
	for _, at := range otherChatCode.FindAllStringIndex(text, -1) {
		code, isBlock := strings.CutPrefix(text[at[0]:at[1]-1], fence)
		if !isBlock || strings.HasPrefix(code, "`") {
			continue
		}
		code = strings.TrimSuffix(strings.TrimSuffix(code, "``"), "\n")
		if !hasLanguage || !codeLanguage.MatchString(code) {
			code = "\n" + strings.TrimPrefix(code, "\n")
		}
		b.WriteString(text[done:at[0]])
		if b.Len() > 0 && !strings.HasSuffix(b.String(), "\n") {
			b.WriteByte('\n')
		}
		b.WriteString(fence + code + "\n" + fence)
		done = at[1]
		if rest := strings.TrimLeft(text[done:], " "); rest != "" && rest[0] != '\n' {
			b.WriteByte('\n')
			done = len(text) - len(rest)
		}
	}
	return b.String() + text[done:]
}

// ExpandEmoji replaces :names: with their emoji, in a text that has no code.
func ExpandEmoji(text string) string { return expandEmojiNames(text) }

// Bold returns one line of text in bold, unless it has markup of its own.
func Bold(text string) string { return bold(oneLine(text)) }

// Quote returns text as a quotation.
func Quote(text string) string { return quote(text) }

// Clean returns what a terminal would display of a text, without colours and other control characters.
func Clean(text string) string { return sanitizeAndRedact(textio.Displayed(text), nil) }
