// Package page renders part of a room's history as a web page: plain HTML without scripts, with all user content
// escaped. It does no I/O of its own; the router fetches the records and serves the result.
package page

import (
	"cmp"
	"embed"
	"html/template"
	"io"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

//go:embed room.html style.css
var files embed.FS

var room = template.Must(template.ParseFS(files, "room.html"))

// Style returns the style sheet of all pages.
func Style() []byte {
	css, err := files.ReadFile("style.css")
	if err != nil {
		panic(err) // the file is embedded
	}
	return css
}

// Policy is the Content-Security-Policy of all pages. It allows only the style sheet.
const Policy = "default-src 'none'; style-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Page is a web page that shows part of a room's history.
type Page struct {
	Room, Topic string
	RoomTitle   string    // see comms.FactTitle
	Found       bool      // search engines may index the page
	Day         time.Time // the day shown; zero for the page of newest messages
	Top         string    // relative URL of the directory of all pages
	Before      Link      // link to older messages; may be empty
	After       Link      // link to newer messages; may be empty
	Lines       []Line
}

// Link leads to another page of the room.
type Link struct{ To, Text string }

// Line is a message, or a change of the room's topic.
type Line struct {
	Seq       uint64
	At        time.Time
	NewDay    bool // this is the page's first line of a new day
	User      string
	Bot       bool
	Output    bool // see markup.IsOutput
	GoesOn    bool // continues a run of messages by the same user
	Notice    bool // shown as a sentence that starts with the user's name, as for /me
	To        comms.Answer
	Quote     string // start of the message replied to, if it is on the page
	Blocks    []markup.Block
	Preview   []markup.Block // start of a folded message; nil if it is not folded
	Left      int            // number of lines hidden by folding
	Edited    bool
	Reactions []Reaction
}

// Reaction is an emoji with the users who have added it to a message.
type Reaction struct {
	Emoji, By string
	Count     int
}

const (
	foldThreshold = 14               // messages with at least this many lines are folded
	previewLines  = 6                // lines shown of a folded message
	quoteLength   = 100              // characters quoted from the message replied to
	groupGap      = 10 * time.Minute // gap between messages after which the user's name is repeated
)

// Lines converts a room's records for display. Edits and reactions appear on their messages. Deleted messages are
// omitted, and so are role changes, which are not public.
func Lines(room string, records []comms.Record) (lines []Line) {
	var joiner client.Joiner
	var joined []comms.Record
	for _, r := range records {
		if m, whole := joiner.Add(client.Message{Room: room, Record: r}); whole {
			joined = append(joined, m.Record)
		}
	}
	for _, m := range joiner.Unfinished() {
		joined = append(joined, m.Record)
	}
	shown := map[uint64]comms.Record{}
	for _, r := range joined {
		if !Shows(r) {
			continue
		}
		l := newLine(r)
		l.Quote = excerpt(markup.Excerpt(shown[l.To.Seq], comms.MaxContent), quoteLength)
		shown[r.Seq] = r
		if len(lines) > 0 {
			above := lines[len(lines)-1]
			l.NewDay = above.At.Format(time.DateOnly) != l.At.Format(time.DateOnly)
			l.GoesOn = !l.NewDay && !l.Notice && !above.Notice && above.User == l.User && l.At.Sub(above.At) < groupGap
		}
		lines = append(lines, l)
	}
	return lines
}

// Shows reports whether a record is displayed as its own Line on a room's web page.
func Shows(r comms.Record) bool {
	_, sets := r.Fields.Fact()
	return !sets && r.Fields.Change() != comms.ChangeDeleted && (r.Kind == comms.KindMessage || r.Kind == comms.KindTopic)
}

func newLine(r comms.Record) Line {
	to, text, _ := r.Answer()
	l := Line{Seq: r.Seq, At: time.UnixMilli(r.Time).UTC(), User: markup.Clean(r.User), To: to, Edited: r.Fields.Change() == comms.ChangeEdited}
	for _, one := range r.Fields.Reactions() {
		l.Reactions = append(l.Reactions, Reaction{one.Emoji, strings.Join(one.Users, ", "), len(one.Users)})
	}
	l.Bot, l.Output = r.Fields.Bot(), markup.IsOutput(r)
	if r.Taken {
		l.User += comms.GuestSign
	}
	text = textformat.NormalizeBreaks(text)
	kind := markup.Message
	if r.Kind == comms.KindTopic {
		l.Notice, text = true, l.User+" set the topic: "+text
	} else if does, is := markup.ActionOf(r, text); is {
		l.Notice, text, kind = true, l.User+" "+does, markup.Action
	}
	if markup.IsLiteral(r) {
		kind = markup.Literal
	}
	if n := strings.Count(text, "\n") + 1; n >= foldThreshold {
		start := strings.Join(strings.SplitN(text, "\n", previewLines+1)[:previewLines], "\n")
		l.Preview, l.Left = markup.Blocks(markup.FoldedStart(r, start), kind), n-previewLines
	}
	l.Blocks = markup.Blocks(text, kind)
	return l
}

// excerpt returns text as one line of at most limit characters.
func excerpt(text string, limit int) string {
	text = strings.Join(strings.Fields(text), " ")
	if runes := []rune(text); len(runes) > limit {
		return string(runes[:limit-1]) + "…"
	}
	return text
}

// Write renders the page as HTML.
func (p *Page) Write(to io.Writer) error {
	p.Topic = markup.Clean(p.Topic)
	return room.Execute(to, p)
}

// TopicBlocks returns the topic with its links.
func (p *Page) TopicBlocks() []markup.Block { return markup.Blocks(p.Topic, markup.Literal) }

// Heading returns the room's title or name.
func (p *Page) Heading() string { return "#" + markup.Clean(cmp.Or(p.RoomTitle, p.Room)) }

// Title returns the page's HTML title.
func (p *Page) Title() string {
	if p.Day.IsZero() {
		return p.Heading()
	}
	return p.Heading() + ", " + DayText(p.Day)
}

// DayText formats a date for display.
func DayText(day time.Time) string { return day.Format("Monday 2 January 2006") }

// DayText returns the line's date, formatted for display.
func (l Line) DayText() string { return DayText(l.At) }
