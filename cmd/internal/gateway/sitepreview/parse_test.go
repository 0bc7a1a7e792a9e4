package sitepreview

import (
	"strings"
	"testing"
	"unicode/utf8"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/web"
)

var parseCases = []struct{ page, charset, title, description string }{
	{page: "<title> A &amp;\n\tB </title><meta name=Description content='c'>", title: "A & B", description: "c"},
	{
		page: `<title>A</title><meta name=description content=b><meta property="og:title" content="C"/>
			<meta content="d" property="og:description"><meta property="og:title" content="E">`,
		title: "C", description: "d",
	},
	{page: `<meta property="og:title" content=" "><title>A</title>`, title: "A"},
	{page: `<script>"<title>A</title>"</script><!-- <title>B</title> --><title>C</title>`, title: "C"},
	{page: "<title><b>&lt;i&gt;\u202e\x1b</title>", title: "<b><i>"},
	{page: "<title>" + strings.Repeat("é", 200) + "</title>", title: strings.Repeat("é", maxTitle-1) + "…"},
	{page: "<body><svg><title>Logo</title></svg>"},
	{page: "<body><svg/><svg><title>Logo</title></svg><title>A</title><meta name=description content=b>", title: "A", description: "b"},
	{page: "<meta name=description content=b>"},
	{page: "<title>Cut o"},
	{page: "<title>caf\xe9</title>", title: "café"},
	{page: "<title>caf\xe9</title>", charset: "utf-8", title: "caf\ufffd"},
	{page: "<title>café</title>", charset: "unknown", title: "café"},
	{page: "<meta charset=shift_jis><title>\x93\xfa\x96\x7b</title>", title: "日本"},
	{page: "\xff\xfe<\x00t\x00i\x00t\x00l\x00e\x00>\x00A\x00<\x00/\x00t\x00i\x00t\x00l\x00e\x00>\x00<\x00p\x00>\x00", title: "A"},
	{page: "<title>café</title>", charset: "iso-8859-1", title: "café"},
	{page: "<title>Grafana</title>", title: "Grafana"},
	{page: strings.Repeat(" ", 2000) + "<title>café</title>\xc3", title: "café"},
}

func parse(page []byte, contentType string) (web.SitePreview, error) {
	return readMetadata(decode(page, contentType)).preview()
}

func TestParse(t *testing.T) {
	for _, c := range parseCases {
		got, err := parse([]byte(c.page), "text/html; charset="+c.charset)
		if got.Title != c.title || got.Description != c.description || (err != nil) != (c.title == "") {
			t.Errorf("%q: got %q and %v, want %q and %q", c.page, got, err, c.title, c.description)
		}
	}
}

// FuzzParse checks that every preview consists of short, sanitized lines.
func FuzzParse(f *testing.F) {
	for _, c := range parseCases {
		f.Add([]byte(c.page), c.charset)
	}
	f.Fuzz(func(t *testing.T, page []byte, charset string) {
		got, err := parse(page, "text/html; charset="+charset)
		if (err != nil) != (got.Title == "") {
			t.Errorf("got the title %q with the error %v", got.Title, err)
		}
		for _, text := range []string{got.Title, got.Description} {
			if !utf8.ValidString(text) || strings.ContainsFunc(text, markup.Hidden) {
				t.Errorf("%q is not sanitized", text)
			}
		}
		if utf8.RuneCountInString(got.Title) > maxTitle || utf8.RuneCountInString(got.Description) > maxDescription {
			t.Errorf("%q is too long", got)
		}
	})
}
