// Package page writes a part of a room's conversation as a web page: plain HTML without scripts, in which what people
// say stays text. It asks nobody for anything.
package page

import (
	"embed"
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

//go:embed room.html style.css
var files embed.FS

var room = template.Must(template.ParseFS(files, "room.html"))

// Style returns the style sheet of all pages.
func Style() []byte {
	css, err := files.ReadFile("style.css")
	if err != nil {
		panic(err) // it is embedded
	}
	return css
}

// Policy is the Content-Security-Policy of all pages: a browser loads the style sheet, and nothing else. It runs
// nothing.
const Policy = "default-src 'none'; style-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Page is a web page with a part of a room's conversation.
type Page struct {
	Room, Topic string
	Found       bool      // search engines may have it
	Day         time.Time // of which the page is; zero: it has the newest messages
	Top         string    // leads from the page's address to the folder of all pages
	Before      Link      // what was said before; may be empty
	After       Link      // and after that
	Lines       []Line
}

// Link leads to another page of the room.
type Link struct{ To, Text string }

// Line is a message, or a change of the room's topic.
type Line struct {
	Seq       uint64
	At        time.Time
	NewDay    bool // the first one of its day on the page
	User      string
	GoesOn    bool // the line above is by the same person
	Notice    bool // it reads as a sentence, which begins with the name
	To        comms.Answer
	Quote     string // beginning of the answered message, if the page has it
	Blocks    []Block
	Preview   []Block // beginning of a folded message; nil: it is not folded
	Left      int     // how many lines of it are folded
	Edited    bool
	Reactions []Reaction
}

// Reaction is an emoji that people have given a message.
type Reaction struct {
	Emoji, By string
	Count     int
}

// Block is a fenced block of code, or what stands between two.
type Block struct {
	Code  bool
	Spans []markup.Span
}

const (
	foldedFrom = 14               // lines from which on a message is folded, such as a log that somebody has pasted
	previewed  = 6                // lines of it that are shown
	quoted     = 100              // characters that are shown of an answered message
	pause      = 10 * time.Minute // of talk, after which the name comes again
)

// Lines returns records of a room as pages show them. Edits and reactions are seen at their messages, and deleted
// messages are left out. So are the roles that people were given, which are not everybody's business.
func Lines(room string, records []comms.Record) (lines []Line) {
	var joiner client.Joiner
	var said []comms.Record
	for _, r := range records {
		if m, whole := joiner.Add(client.Message{Room: room, Record: r}); whole {
			said = append(said, m.Record)
		}
	}
	for _, m := range joiner.Unfinished() {
		said = append(said, m.Record)
	}
	texts := map[uint64]string{}
	for _, r := range said {
		if !Shows(r) {
			continue
		}
		l := newLine(r)
		l.Quote = beginning(markup.Clean(texts[l.To.Seq]), quoted)
		_, texts[r.Seq], _ = r.Answer()
		if len(lines) > 0 {
			above := lines[len(lines)-1]
			l.NewDay = above.At.Format(time.DateOnly) != l.At.Format(time.DateOnly)
			l.GoesOn = !l.NewDay && !l.Notice && !above.Notice && above.User == l.User && l.At.Sub(above.At) < pause
		}
		lines = append(lines, l)
	}
	return lines
}

// Shows reports whether pages show a record as a line.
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
	if r.Taken {
		l.User += comms.GuestSign
	}
	text = markup.Clean(text)
	if does, is := strings.CutPrefix(text, "/me "); is {
		l.Notice, text = true, l.User+" "+does
	}
	if r.Kind == comms.KindTopic {
		l.Notice, text = true, l.User+" set the topic: "+text
	}
	if n := strings.Count(text, "\n") + 1; n >= foldedFrom {
		l.Preview, l.Left = blocks(strings.Join(strings.SplitN(text, "\n", previewed+1)[:previewed], "\n")), n-previewed
	}
	l.Blocks = blocks(text)
	return l
}

// blocks parts what a text says from its fenced blocks of code.
func blocks(text string) (all []Block) {
	for _, span := range markup.Spans(text) {
		if len(all) == 0 || all[len(all)-1].Code != span.Block {
			all = append(all, Block{Code: span.Block})
		}
		last := &all[len(all)-1]
		last.Spans = append(last.Spans, span)
	}
	return all
}

// beginning returns a text as one line of at most so many characters.
func beginning(text string, most int) string {
	text = strings.Join(strings.Fields(text), " ")
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most-1]) + "…"
	}
	return text
}

// Write writes the page.
func (p *Page) Write(to io.Writer) error {
	p.Topic = markup.Clean(p.Topic)
	return room.Execute(to, p)
}

// Title is what a browser calls the page.
func (p *Page) Title() string {
	if p.Day.IsZero() {
		return "#" + p.Room
	}
	return fmt.Sprintf("#%s, %s", p.Room, DayText(p.Day))
}

// DayText is what people read of a day.
func DayText(day time.Time) string { return day.Format("Monday 2 January 2006") }

// DayText returns the day of the line.
func (l Line) DayText() string { return DayText(l.At) }
