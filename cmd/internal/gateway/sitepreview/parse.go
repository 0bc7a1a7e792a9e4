package sitepreview

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/charset"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/web"
	"positivity-exchange/resources/textfile"
)

// Pages describe themselves in several ways and character sets. This file reduces a page to two short lines of text.

// The longest texts of a preview, in characters.
const (
	maxTitle       = 150
	maxDescription = 300
)

// metadata is what a page says about itself. Its texts are sanitized.
type metadata struct {
	title string            // the first one
	meta  map[string]string // the first content of each meta element, by name
}

// preview returns the preview of the page. It prefers the texts that are meant for previews.
func (m metadata) preview() (web.SitePreview, error) {
	title := cmp.Or(m.meta["og:title"], m.meta["twitter:title"], m.title)
	if title == "" {
		return web.SitePreview{}, fmt.Errorf("the page has no title in its first %d MiB", maxPageBytes>>20)
	}
	description := cmp.Or(m.meta["og:description"], m.meta["twitter:description"], m.meta["description"])
	return web.SitePreview{Title: shorten(title, maxTitle), Description: shorten(description, maxDescription)}, nil
}

// decode converts a page to UTF-8.
func decode(page []byte, contentType string) io.Reader {
	_, declared, _ := charset.DetermineEncoding(page, contentType)
	uncut := page[:bytes.LastIndexByte(page, '>')+1] // The page may end within a character.
	text, _ := textfile.Decode(uncut, declared)      // Stray bytes do not prevent a preview.
	return bytes.NewReader(text)
}

// readMetadata parses a page, which may be cut off. It also reads the body, where pages that are streamed have their tags.
func readMetadata(page io.Reader) metadata {
	m := metadata{meta: map[string]string{}}
	tokens := html.NewTokenizer(page)
	openPictures := 0 // An SVG picture has its own title.
	for tokens.Next() != html.ErrorToken {
		tag := tokens.Token()
		if tag.Type == html.EndTagToken && tag.Data == "svg" {
			openPictures--
		}
		if tag.Type != html.StartTagToken && tag.Type != html.SelfClosingTagToken {
			continue
		}
		switch tag.Data {
		case "title":
			if m.title == "" && openPictures <= 0 && tokens.Next() == html.TextToken {
				if text := string(tokens.Text()); tokens.Next() == html.EndTagToken { // Otherwise it was cut off.
					m.title = sanitize(text)
				}
			}
		case "meta":
			name := strings.ToLower(cmp.Or(attribute(tag, "property"), attribute(tag, "name")))
			m.meta[name] = cmp.Or(m.meta[name], sanitize(attribute(tag, "content")))
		case "svg":
			if tag.Type == html.StartTagToken {
				openPictures++
			}
		}
	}
	return m
}

func attribute(tag html.Token, name string) string {
	for _, a := range tag.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

// sanitize returns untrusted text as one line of valid UTF-8, without control or invisible characters.
func sanitize(text string) string {
	return strings.Join(strings.Fields(markup.Clean(strings.ToValidUTF8(text, "\ufffd"))), " ")
}

// shorten cuts a text to at most limit characters.
func shorten(text string, limit int) string {
	if characters := []rune(text); len(characters) > limit {
		return string(characters[:limit-1]) + "…"
	}
	return text
}
