package payload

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
	return collapseBlankLines(l.renderWithout(text)), nil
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

// Markdown converts the bold text, links and emoji names in Markdown to px's markup. Code is unchanged.
func Markdown(text string) string { return markdownToMarkup(text) }

// ExpandEmoji replaces :names: with their emoji, in a text that has no code.
func ExpandEmoji(text string) string { return expandEmojiNames(text) }

// Bold returns one line of text in bold, unless it has markup of its own.
func Bold(text string) string { return bold(oneLine(text)) }

// Quote returns text as a quotation.
func Quote(text string) string { return quote(text) }
