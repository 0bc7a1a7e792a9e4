package sitepreview

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/html"
	"golang.org/x/net/html/charset"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/web"
)

// Pages describe themselves in several ways and character sets. This file reduces a page to two short lines of text.

// The longest texts of a preview, in characters.
const (
	maxTitle       = 150
	maxDescription = 300
)

// metadata is what a page says about itself. Its texts are sanitized.
type metadata struct {
	title            string            // the first one
	meta             map[string]string // the first content of each meta element, by name
	hasPasswordField bool
}

// preview returns the preview of the page at target, to which a link has led. It prefers the texts that are meant for
// previews.
func (m metadata) preview(link, target *url.URL) (web.SitePreview, error) {
	titles := []string{m.meta["og:title"], m.meta["twitter:title"], m.title}
	best := slices.IndexFunc(titles, func(title string) bool { return m.describesPage(title, link, target) })
	switch {
	case cmp.Or(titles...) == "":
		return web.SitePreview{}, fmt.Errorf("the page has no title in its first %d MiB", maxPageBytes>>20)
	case best < 0:
		return web.SitePreview{}, errors.New("the title only names the site, or is a placeholder")
	case strings.Contains(strings.ToLower(m.meta["refresh"]), "url="):
		return web.SitePreview{}, errors.New("the page only forwards to another")
	}
	description := cmp.Or(m.meta["og:description"], m.meta["twitter:description"], m.meta["description"])
	return web.SitePreview{Title: shorten(titles[best], maxTitle), Description: shorten(description, maxDescription)}, nil
}

// decode converts a page to UTF-8.
func decode(page []byte, contentType string) io.Reader {
	uncut := page[:bytes.LastIndexByte(page, '>')+1] // The page may end within a character.
	encoding, name, isCertain := charset.DetermineEncoding(page, contentType)
	// DetermineEncoding reads only 1,024 bytes, and assumes Windows-1252 if those are ASCII and declare nothing.
	if !isCertain && name == "windows-1252" && utf8.Valid(uncut) {
		return bytes.NewReader(page)
	}
	return encoding.NewDecoder().Reader(bytes.NewReader(page))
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
			name := strings.ToLower(cmp.Or(attribute(tag, "property"), attribute(tag, "name"), attribute(tag, "http-equiv")))
			m.meta[name] = cmp.Or(m.meta[name], sanitize(attribute(tag, "content")))
		case "input":
			m.hasPasswordField = m.hasPasswordField || strings.EqualFold(attribute(tag, "type"), "password")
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
