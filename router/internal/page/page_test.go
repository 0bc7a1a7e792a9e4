package page

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"positivity-exchange/comms"
)

// FuzzPage checks that user input is always rendered as text: nothing on the page can run a script, load a resource
// or link to a scheme other than HTTP(S).
func FuzzPage(f *testing.F) {
	for _, text := range []string{
		"</title><script>alert(1)</script>", "<img src=x onerror=alert(1)>", `" onmouseover="alert(1)`, "</style><svg onload=alert(1)>",
		"javascript:alert(1) data:text/html,x", `https://e.org/"onclick="x`, "https://e.org/{{.Room}}", "```html\n</pre><script>x</script>\n```",
		"*a `b* c` https://e.org/*x*", "\u202eleft\u2066 \u200f", "/me <b>waves</b>", strings.Repeat("<li>\n", 30), "ada #1: yes\x00",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if comms.CheckContent(text) != nil || comms.IsBlank(text) {
			return
		}
		answer := comms.Answer{User: "ada", Seq: 1}
		p := Page{Room: "ops", Topic: text, Lines: Lines("ops", []comms.Record{
			{Kind: comms.KindMessage, Seq: 1, User: "ada", Content: text},
			{Kind: comms.KindTopic, Seq: 2, User: "ada", Content: text},
			{Kind: comms.KindMessage, Seq: 3, User: "bob", Content: answer.Content(text), Fields: answer.Fields()},
		})}
		var b bytes.Buffer
		if err := p.Write(&b); err != nil {
			t.Fatal(err)
		}
		page, err := html.Parse(&b)
		if err != nil {
			t.Fatal(err)
		}
		for n := range page.Descendants() {
			switch {
			case n.Type == html.ElementNode:
				checkElement(t, n)
			case n.Type == html.TextNode && strings.ContainsAny(n.Data, "\u202e\u2066\u200f"):
				t.Errorf("%q contains a bidirectional control character", n.Data)
			}
		}
	})
}

// checkElement checks an element and its attributes against an allowlist.
func checkElement(t *testing.T, n *html.Node) {
	elements := strings.Fields("html head meta title link body header h1 h2 p nav main article a time b bdi div span code pre details summary i ul li footer")
	if !slices.Contains(elements, n.Data) {
		t.Errorf("there is <%s>", n.Data)
	}
	for _, a := range n.Attr {
		if !slices.Contains(strings.Fields("lang charset name content rel href class id datetime dir title"), a.Key) {
			t.Errorf("<%s> has %s=%q", n.Data, a.Key, a.Val)
		}
		if a.Key != "href" {
			continue
		}
		scheme, _, isAbsolute := strings.Cut(a.Val, ":")
		if isAbsolute && scheme != "https" && scheme != "http" || n.Data == "link" && a.Val != "style.css" {
			t.Errorf("<%s> leads to %q", n.Data, a.Val)
		}
	}
}

// TestPageRendersMessages expects messages in order, without deleted messages and moderation records.
func TestPageRendersMessages(t *testing.T) {
	answer := comms.Answer{User: "ada", Seq: 1}
	reacted, _ := comms.Record{Kind: comms.KindMessage, Seq: 1, User: "ada", Content: "Is *s2* up?"}.WithReaction(comms.Reaction{Seq: 1, Emoji: "👀"}, "bob", true, 9)
	p := Page{Room: "ops", Lines: Lines("ops", []comms.Record{
		reacted,
		comms.Record{Kind: comms.KindMessage, Seq: 2, User: "eve", Content: "a secret"}.WithText(""),
		{Kind: comms.KindMessage, Seq: 3, User: "ada", Content: "banned eve", Fields: comms.Fact{Key: "role.eve", Value: comms.RoleBanned}.Fields()},
		{Kind: comms.KindMessage, Seq: 4, User: "bob", Content: answer.Content("yes"), Fields: answer.Fields()},
		{Kind: comms.KindMessage, Seq: 5, User: "bob", ID: "x..1of2", Content: "it was"},
		{Kind: comms.KindMessage, Seq: 6, User: "mia", Content: "/me waves"},
		{Kind: comms.KindMessage, Seq: 7, User: "bob", ID: "x..2of2", Content: "the disk"},
		{Kind: comms.KindMessage, Seq: 8, User: "mia", Content: strings.Repeat("log\n", 20) + "end"},
	})}
	var b bytes.Buffer
	if err := p.Write(&b); err != nil {
		t.Fatal(err)
	}
	page, err := html.Parse(&b)
	if err != nil {
		t.Fatal(err)
	}
	var words []string
	for n := range page.Descendants() {
		if n.Type == html.TextNode && n.Parent.Data != "time" {
			words = append(words, strings.Fields(n.Data)...)
		}
	}
	got := strings.Join(words, " ")
	want := "#ops #ops Thursday 1 January 1970 ada Is s2 up? 👀 1 bob ↳ ada : Is s2 up? yes mia waves bob it was the disk mia " +
		strings.Repeat("log ", previewLines) + "… 15 more lines fold " + strings.Repeat("log ", 20) + "end Times are in UTC."
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
