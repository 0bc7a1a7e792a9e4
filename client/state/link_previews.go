package state

import (
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/textformat"
)

const (
	maxPreviews  = 3 // below one message
	previewLines = 3
	previewBytes = 300
)

// MessageLink names a message of any room.
type MessageLink struct {
	Room string
	Seq  uint64
}

// Preview is the start of a message to which another one links.
type Preview struct {
	MessageLink
	Record comms.Record // without its content
	Text   string       // sanitized, and without markup
	Files  string       // such as "2 files"; empty if the message has none
}

// NewPreview returns the preview of a record, or the zero Preview if the record is no message or is deleted.
func NewPreview(room string, rec comms.Record) Preview {
	l := Line{Record: rec}
	if !l.IsMessage() {
		return Preview{}
	}
	text := markup.CleanMessage(l.Text())
	if what, isAction := markup.ActionOf(rec, text); isAction {
		text = rec.User + " " + what
	}
	if !markup.IsLiteral(rec) {
		text = markup.Strip(text)
	}
	lines := slices.DeleteFunc(strings.Split(text, "\n"), comms.IsBlank)
	text = strings.Join(lines[:min(len(lines), previewLines)], "\n")
	if len(lines) > previewLines || len(text) > previewBytes {
		text = strings.ToValidUTF8(text[:min(len(text), previewBytes)], "") + " …"
	}
	rec.Content = ""
	preview := Preview{MessageLink: MessageLink{room, rec.Seq}, Record: rec, Text: text}
	files := len(rec.Fields.Files())
	if _, isFile := rec.Fields.File(); isFile {
		files++
	}
	if files > 0 {
		preview.Files = Plural(files, "file")
	}
	return preview
}

// LinkPreviews holds the linked messages that shards have returned to this user. Each change replaces the whole value.
type LinkPreviews struct{ ByLink map[MessageLink]Preview }

// Get returns the zero Preview if there is none. p may be nil.
func (p *LinkPreviews) Get(link MessageLink) Preview {
	if p == nil {
		return Preview{}
	}
	return p.ByLink[link]
}

// linkFragment matches the end of a permalink.
var linkFragment = regexp.MustCompile(`#[\w~+%.-]+/\d+\b`)

// MayHaveLinks reports whether a line may link to a message on any server.
func (l Line) MayHaveLinks() bool {
	hasFragment := strings.Contains(l.Content, "#") && linkFragment.MatchString(l.Content) // The first test is much faster.
	return l.Seq != 0 && hasFragment && l.IsMessage() && markup.IsUserText(l.Record)
}

// MessageLinks returns the first links of a line to messages on this server, except those in code. Such a link starts
// with State.Web, or is a word of the form #ROOM/NUMBER.
func (s State) MessageLinks(l Line) (links []MessageLink) {
	if !l.MayHaveLinks() {
		return nil
	}
	text := l.Text()
	text = text[:min(len(text), comms.MaxContent)]
	parsed := textformat.Parse(text)
	for _, m := range linkFragment.FindAllStringIndex(text, -1) {
		from, to := m[0], m[1]
		isHere := from == 0 || strings.ContainsAny(text[from-1:from], " \n")
		if i := slices.IndexFunc(parsed.Links, func(t textformat.Target) bool { return t.To == to }); i >= 0 {
			isHere = IsOnSite(parsed.Links[i].URL, s.Web)
		}
		room, seq, ok := linktext.ParsePermalink(text[from:to])
		link, isValid := MessageLink{room, seq}, ok && seq <= comms.MaxSeq && comms.CheckRoomName(room) == nil
		isCode := parsed.Block[from] || parsed.Looks[from]&textformat.Code != 0
		if isHere && isValid && !isCode && !slices.Contains(links, link) {
			links = append(links, link)
		}
		if len(links) == maxPreviews {
			break
		}
	}
	return links
}

// IsOnSite reports whether a permalink starts with the URL of a web client.
func IsOnSite(link, web string) bool {
	site, _, _ := strings.Cut(link, "#")
	return strings.EqualFold(strings.TrimSuffix(site, "/"), strings.TrimSuffix(web, "/"))
}

// PreviewsOf returns the previews to display below a line. A message that the user may not read has none, like one that
// does not exist.
func (s State) PreviewsOf(l Line) (previews []Preview) {
	if s.Previews == nil {
		return nil
	}
	for _, link := range s.MessageLinks(l) {
		if p := s.Previews.Get(link); p.Seq != 0 && !s.Personal.Ignores(p.Record.User) {
			previews = append(previews, p)
		}
	}
	return previews
}

// WithoutSharedLink removes the last line of a text if it is only a link that has a preview, as /share posts it.
func (s State) WithoutSharedLink(l Line, text string) string {
	lastLine := strings.LastIndexByte(text, '\n') + 1
	for _, p := range s.PreviewsOf(l) {
		if text[lastLine:] == linktext.Permalink(s.Web, p.Room, p.Seq) {
			return text[:max(0, lastLine-1)]
		}
	}
	return text
}
