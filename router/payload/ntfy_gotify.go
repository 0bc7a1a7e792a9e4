package payload

import (
	"cmp"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/textio"
)

// pushNotification is a notification in the shape that ntfy and Gotify use.
type pushNotification struct {
	title, message, priority string
	tags, links              []string
	isLiteral                bool // see Notice.Literal
}

// String puts the title above the message and the links below it. Tags that name an emoji become that emoji.
func (p *pushNotification) String() string {
	var marks, others []string
	if slices.Contains([]string{"5", "max", "urgent"}, p.priority) {
		marks = []string{"❗"}
	}
	for _, tag := range p.tags {
		if name := ":" + strings.TrimSpace(tag) + ":"; expandEmojiNames(name) != name {
			marks = append(marks, expandEmojiNames(name))
		} else if name != "::" {
			others = append(others, oneLine(tag))
		}
	}
	notes := ""
	if len(others) > 0 {
		notes = "(" + strings.Join(others, ", ") + ")"
	}
	title := strings.TrimSpace(p.title)
	if !p.isLiteral {
		title = bold(title)
	}
	head := joinNonBlank(" ", strings.Join(marks, " "), title, notes)
	separator := "\n"
	if p.title == "" && !strings.HasPrefix(p.message, fence) {
		separator = " "
	}
	return joinNonBlank("\n", joinNonBlank(separator, head, p.message), joinNonBlank("\n", slices.Compact(p.links)...))
}

// takeExtras moves the tags and links of ntfy's and Gotify's JSON from root into p.
func (p *pushNotification) takeExtras(root *value) {
	if tags := root.get("tags"); tags.is(kindArray) {
		for _, tag := range tags.items {
			if tag.taken = tag.text != ""; tag.taken {
				p.tags = append(p.tags, tag.text)
			}
		}
	}
	p.links = append(p.links, root.takeText("click"))
	if attachment := root.takeText("attach"); attachment != "" {
		p.links = append(p.links, textWithLink(root.takeText("filename"), attachment))
	}
	p.takeActions(root.get("actions"))

	extras := root.get("extras")
	extras.take("client::display")
	notification := extras.get("client::notification")
	p.links = append(p.links, notification.get("click").takeText("url"), notification.takeText("bigImageUrl"),
		extras.get("android::action").get("onReceive").takeText("intentUrl"))
}

// takeActions adds the links of ntfy's action buttons to p. Their headers and bodies are not displayed: they often
// contain credentials.
func (p *pushNotification) takeActions(actions *value) {
	for _, action := range actions.unconsumed() {
		if action.taken = action.get("action") != nil && action.get("label") != nil; action.taken {
			p.links = append(p.links, textWithLink(action.takeText("label"), action.takeText("url")))
		}
	}
}

// actionField matches a field in the short form of ntfy's Actions header, with the separator that follows it.
var actionField = regexp.MustCompile(`\s*(?:([\w.-]+)\s*=\s*)?(?:"([^"]*)"|'([^']*)'|([^,;]*))\s*([,;]|$)`)

// addActionHeader adds the buttons of ntfy's Actions header: JSON, or "view, LABEL, URL; …".
func (p *pushNotification) addActionHeader(header string) error {
	if raw := repairJSON(header); raw != nil {
		actions, err := parseJSON(raw)
		p.takeActions(actions)
		return err
	}
	fields, position := map[string]string{}, 0
	for _, m := range actionField.FindAllStringSubmatch(header, maxFields) {
		name := m[1]
		if positional := []string{"action", "label", "url"}; name == "" && position < len(positional) {
			name = positional[position]
		}
		fields[name] = strings.TrimSpace(m[2] + m[3] + m[4])
		if position++; m[5] != "," {
			p.links = append(p.links, textWithLink(fields["label"], fields["url"]))
			fields, position = map[string]string{}, 0
		}
	}
	return nil
}

// ntfyField returns the first of the named fields that a request sets in a header of the ntfy push service, or in a query
// parameter of the same name.
func ntfyField(req *http.Request, names ...string) string {
	for _, name := range names {
		if value := cmp.Or(req.Header.Get("X-"+name), req.Header.Get(name), req.URL.Query().Get(name)); value != "" {
			if decoded, err := new(mime.WordDecoder).DecodeHeader(value); err == nil {
				value = decoded
			}
			return textio.Displayed(value)
		}
	}
	return ""
}

// asksForMarkdown reports whether a request declares its body as Markdown, in one of the ways that ntfy accepts.
func asksForMarkdown(req *http.Request) bool {
	mediaType, _ := contentType(req.Header.Get("Content-Type"))
	value := strings.ToLower(ntfyField(req, "markdown", "md"))
	return mediaType == "text/markdown" || slices.Contains([]string{"yes", "true", "1"}, value)
}

// addNtfyHeaderFields returns text with the fields, such as the title, that the request sets; see ntfyField.
func addNtfyHeaderFields(req *http.Request, text string, isLiteral bool) (string, error) {
	field := func(names ...string) string { return ntfyField(req, names...) }
	p := pushNotification{
		title: field("title", "t"), message: joinNonBlank("\n", field("message", "m"), text), priority: field("priority", "prio", "p"),
		tags:  strings.Split(field("tags", "tag", "ta"), ","),
		links: []string{field("click"), textWithLink(field("filename", "file", "f"), field("attach", "a"))},

		isLiteral: isLiteral,
	}
	err := p.addActionHeader(field("actions", "action"))
	return p.String(), err
}
