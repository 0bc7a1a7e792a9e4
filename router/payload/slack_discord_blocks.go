package payload

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// layoutSettings are the fields of blocks, attachments, embeds and components that no chat displays as text.
var layoutSettings = strings.Fields(`type id block_id action_id callback_id custom_id sku_id author_id attachment_type
	color accent_color style mrkdwn_in confirm integration workflow data_source column_settings dispatch_action_config
	icon icon_url proxy_icon_url proxy_url author_icon footer_icon service_icon provider_icon_url slack_icon
	width height image_width image_height image_bytes indent offset border spacing accessibility_label base64 mimetype`)

// layoutContent are the fields whose values are displayed without their name. Any other field is displayed with it.
var layoutContent = strings.Fields(`text content description alt_text subtitle subtext body caption placeholder hint
	footer service_name provider_name url image_url thumb_url thumbnail_url video_url from_url original_url
	blocks child_blocks fields elements element accessory actions options option_groups initial_option initial_options
	components items media file image thumbnail video provider hero_image title label value`)

// layout flattens Slack's blocks and attachments and Discord's embeds and components into lines. They share most field
// names, so one walk serves all of them.
type layout struct {
	parts []part
	slack bool // the list being added uses Slack's escapes, such as &amp;

	convert func(string) string // replaces convertChatMarkup, if set
}

// part is a piece of a layout that starts on a new line.
type part struct {
	label, text string
	inRow       bool // the part is in a list of several items with titles, so it is kept even if its text is a duplicate
}

func (l *layout) addPart(label, text string) {
	if label = strings.TrimSpace(label); strings.TrimSpace(text) == "" {
		label, text = "", label
	}
	if text != "" {
		l.parts = append(l.parts, part{label: label, text: strings.Trim(text, "\r\n")})
	}
}

// add appends a value and everything in it.
func (l *layout) add(v *value) {
	switch v.kind {
	case kindString, kindNumber:
		l.addPart("", l.toMarkup(v))
	case kindArray:
		for _, item := range v.items {
			first, isRow := len(l.parts), len(v.items) > 1 && item.get("title").str() != ""
			l.add(item)
			for i := first + 1; isRow && i < len(l.parts); i++ {
				l.parts[i].inRow = true
			}
		}
	case kindObject:
		l.addObject(v)
	}
}

func (l *layout) addObject(v *value) {
	blockType := v.get("type").str()
	switch blockType {
	case "rich_text_section":
		l.addPart("", richText(v.take("elements")))
	case "rich_text_quote":
		l.addPart("", quote(richText(v.take("elements"))))
	case "rich_text_preformatted":
		v.take("language")
		l.addPart("", fenced(richText(v.take("elements"))))
	case "header":
		v.take("level")
		l.addPart("", bold(l.takeText(v, "text")))
	case "mrkdwn", "plain_text", "raw_text":
		l.addPart(splitLabel(l.toMarkup(v)))
		return
	case "raw_number":
		l.addPart("", cmp.Or(v.takeText("text"), v.takeText("value")))
		return
	case "button", "select":
		if v.get("text") != nil {
			v.take("name") // the name only identifies an attachment's action, so it is not displayed
		}
	}
	first := len(l.parts)
	fallback, footer, when := l.takeText(v, "fallback"), l.takeText(v, "footer"), formatTimestamp(v.takeText("ts", "timestamp"))
	l.addPart("", l.takeText(v, "pretext"))
	l.addPart("", textWithLink(joinNonBlank(" ", l.takeText(v, "author_name"), l.takeText(v, "author_subname")), v.takeText("author_link")))
	if v.get("author").is(kindObject) {
		l.add(v.take("author"))
	}
	l.addHeading(v)
	for _, item := range v.unconsumed() {
		switch key := strings.ToLower(item.key); {
		case item.kind == kindBool || slices.Contains(layoutSettings, key):
		case key == "rows" && item.kind == kindArray:
			l.addTable(item)
		case strings.HasSuffix(key, "url") && slices.Contains(layoutContent, key) && item.kind == kindString:
			l.addPart("", item.text)
		case slices.Contains(layoutContent, key):
			l.add(item)
		default:
			l.addPart("", formatKeyValues(item))
		}
	}
	if len(l.parts) == first {
		l.addPart("", fallback)
	}
	l.addPart("", joinNonBlank(" · ", footer, when))
}

// addHeading appends the members of an object that belong on one line: a field with its value, or a text with its link.
func (l *layout) addHeading(v *value) {
	if v.get("text") == nil && v.get("label") == nil && v.get("value").str() != "" {
		l.addPart(l.takeText(v, "title", "name"), l.takeText(v, "value"))
		return
	}
	if title := l.takeText(v, "title"); title != "" {
		l.addPart("", joinNonBlank(" ", bold(title), v.takeText("title_link", "title_url", "url")))
	}
	if v.get("type").str() == "button" || v.get("text").is(kindObject) {
		v.take("value") // the value is what a button or option submits, so it is not displayed
	}
	emoji := v.get("emoji").takeText("name")
	text := l.takeText(v, "text", "label", "name")
	if text != "" && v.get("url").str() != "" {
		text = textWithLink(text, v.takeText("url"))
	}
	l.addPart(splitLabel(joinNonBlank(" ", emoji, text)))
}

// addTable appends a line for each row.
func (l *layout) addTable(rows *value) {
	for _, row := range rows.items {
		if row.kind != kindArray {
			l.add(row)
			continue
		}
		var cells []string
		for _, item := range row.items {
			cell := layout{slack: l.slack, convert: l.convert}
			cell.add(item)
			cells = append(cells, cell.renderWithout())
		}
		l.addPart("", strings.Join(cells, " | "))
	}
}

// takeText consumes the first of the named members that is a scalar or a Slack text object, and returns it in px's
// markup.
func (l *layout) takeText(v *value, keys ...string) string {
	for _, key := range keys {
		item := v.get(key)
		if item.str() != "" || item.get("type").str() != "" && item.get("text").str() != "" {
			return l.toMarkup(v.take(key))
		}
	}
	return ""
}

// toMarkup returns a scalar or a text object in px's markup.
func (l *layout) toMarkup(v *value) string {
	text := cmp.Or(v.text, v.get("text").str())
	switch v.get("type").str() {
	case "raw_text":
		return text
	case "plain_text":
		return convertOutsideCode(text, expandEmojiNames)
	}
	if l.convert != nil {
		return l.convert(text)
	}
	return convertChatMarkup(text, l.slack)
}

// renderWithout renders the layout as text, omitting parts that repeat one of the topLevel texts or a whole line of one.
// Many senders provide a text for notifications, and the same text again in a block.
func (l *layout) renderWithout(topLevel ...string) string {
	known, count := map[string]bool{}, map[string]int{}
	for _, text := range topLevel {
		known[unbolded(text)] = true
		for line := range strings.Lines(text) {
			known[unbolded(line)] = true
		}
	}
	statement := func(p part) string {
		if strings.EqualFold(p.label, "message") { // this label adds nothing
			return unbolded(p.text)
		}
		return unbolded(labelled(p.label, p.text))
	}
	for _, p := range l.parts {
		count[statement(p)]++
	}
	var lines []string
	for _, p := range l.parts {
		// A part that repeats a top-level text is kept if it occurs several times and follows other output: it is then
		// a value in a list, not a copy of the notification text.
		if s := statement(p); p.inRow || !known[s] || count[s] > 1 && len(lines) > 0 {
			lines = append(lines, labelled(p.label, p.text))
		}
	}
	return strings.Join(lines, "\n")
}

// unbolded removes the bold marks around a whole text.
func unbolded(text string) string {
	if text = strings.TrimSpace(text); len(text) > 2 && text[0] == '*' && text[len(text)-1] == '*' {
		return text[1 : len(text)-1]
	}
	return text
}

// splitLabel recognizes Slack's convention for a field: a bold line above the value.
func splitLabel(text string) (label, rest string) {
	label, rest, ok := strings.Cut(text, "*\n")
	if ok && strings.HasPrefix(label, "*") && !strings.ContainsAny(label[1:], "*\n") && !strings.Contains(rest, "\n") {
		return label[1:], rest
	}
	return "", text
}

// richText joins the inline elements of Slack's rich text. Their text is literal.
func richText(elements *value) string {
	var b strings.Builder
	for _, e := range elements.unconsumed() {
		text := e.takeText("text", "fallback", "range", "user_id", "usergroup_id", "channel_id", "team_id", "value")
		switch {
		case e.get("type").str() == "emoji":
			text = expandEmojiNames(":" + e.takeText("name") + ":")
		case slices.Contains([]string{"user", "usergroup", "broadcast"}, e.get("type").str()):
			text = convertMention("@", text, "")
		case e.get("style").get("code").str() == "true":
			text = "`" + text + "`"
		}
		b.WriteString(textWithLink(cmp.Or(text, formatTimestamp(e.takeText("timestamp")), e.text), e.takeText("url")))
	}
	return b.String()
}

// formatTimestamp formats Unix seconds. Other notations are readable as they are.
func formatTimestamp(text string) string {
	seconds, err := strconv.ParseFloat(text, 64)
	switch {
	case err == nil && seconds == 0:
		return ""
	case err == nil && seconds > 0 && seconds < 1e11:
		return formatUTC(time.Unix(int64(seconds), 0))
	}
	return text
}
