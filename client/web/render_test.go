package web

import (
	"strings"
	"testing"
	"unicode/utf8"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// FuzzExcerpts checks that cutting a message never splits a character, and that a highlight is part of it.
func FuzzExcerpts(f *testing.F) {
	f.Add("Lunch at one?", "LUNCH")
	f.Add(strings.Repeat("é", 2000)+"needle", "needle")
	f.Add(strings.Repeat("line\n", 50), "\n")
	f.Add("İstanbul ⱥȺ", "stan")
	f.Fuzz(func(t *testing.T, text, query string) {
		if !utf8.ValidString(text) || !utf8.ValidString(query) {
			t.Skip()
		}
		start := fold(comms.Record{Kind: comms.KindMessage}, text)
		if !strings.HasPrefix(text, start) || len(start) > foldBytes || strings.Count(start, "\n") >= foldLines {
			t.Errorf("fold(%q) = %q", text, start)
		}
		parts := []string{start, markup.Excerpt(comms.Record{Kind: comms.KindMessage, Content: text}, excerptBytes)}
		for _, piece := range highlight(oneLine(text), query) {
			if parts = append(parts, piece.Text); piece.Hit && !strings.Contains(oneLine(text), piece.Text) {
				t.Errorf("highlight(%q, %q) marks %q", text, query, piece.Text)
			}
		}
		for _, part := range parts {
			if !utf8.ValidString(part) {
				t.Errorf("%q is cut to %q", text, part)
			}
		}
	})
}

func TestDropScrolledPastKeepsTheScreenAndTheEnd(t *testing.T) {
	var r state.Room
	for seq := range uint64(5000) {
		r.Lines = append(r.Lines, &state.Line{Record: comms.Record{Seq: seq + 1}})
	}
	r.ScrollTo(1000, 0)
	dropScrolledPast(&r)
	if lowest := r.Lines[len(r.Lines)-1-r.Scroll].Seq; lowest != 1000 || len(r.Lines) != 2000 || !r.Has(1500) || !r.Has(4501) {
		t.Errorf("%d lines are left, scrolled to #%d; want 2000 and #1000", len(r.Lines), lowest)
	}
}

func TestRowKeepsTabsAndSetsTheDirectionOfLines(t *testing.T) {
	templates, err := parseTemplates()
	if err != nil {
		t.Fatal(err)
	}
	for want, r := range map[string]plainRow{
		">\tmake</pre>": {Text: "```\n\tmake\n```"},
		"<span dir=\"ltr\">hi\n</span><span dir=\"rtl\"><a ":         {Text: "hi\n@dana שלום", Mentioned: "dana"},
		`@dan <bdi class="reference" dir="ltr">@channel</bdi> @here`: {Text: "@dan @channel @here", Mentioned: "channel"},
		`class="item depth1 dotted"><span>  - </span>b</span>`:       {Text: "- a\n  - b"},
		`title="@dana">@<bdi>Dana &lt;b&gt;</bdi></a>`:               {Text: "@dana", Mentioned: "dana Dana <b>"},
		`<a href="mailto:a@e.org"`:                                   {Text: "a@e.org"},
		"_a_ <a href=\"https://e.org\"":                              {Text: "_a_ https://e.org", Literal: true},
	} {
		var html strings.Builder
		if err := templates.ExecuteTemplate(&html, "text", r.Blocks()); err != nil || !strings.Contains(html.String(), want) {
			t.Errorf("%q is rendered as %q (%v), want %q in it", r.Text, html.String(), err, want)
		}
	}
}

func TestRoomListMarksMessagesThatScrolledPastUnseen(t *testing.T) {
	s := &session{}
	s.st = s.st.Apply(client.Joined{Room: "tea"})
	marks, err := comms.ParseMarks("tea:60!1-37")
	if err != nil {
		t.Fatal(err)
	}
	s.st = s.st.ReadOn("tea", marks["tea"])
	for active, want := range map[string]string{"general": "↑", "tea": ""} {
		s.st.Active = active
		if got := s.roomItem(s.st.Room("tea")).Badge; got != want {
			t.Errorf("in #%s, the badge of #tea is %q, want %q", active, got, want)
		}
	}
}

func BenchmarkMarkup(b *testing.B) {
	templates, err := parseTemplates()
	if err != nil {
		b.Fatal(err)
	}
	s := &session{handler: &Handler{templates: templates}}
	chattest.BenchmarkMarkup(b, func(text string) { s.html("text", plainRow{Text: text}.Blocks()) })
}
