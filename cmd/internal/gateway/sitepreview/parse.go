package sitepreview

import (
	"bytes"
	"cmp"
	"errors"
	"io"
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

// parse returns the preview of a page, which may be cut off. It prefers the texts that are meant for previews.
func parse(page []byte, contentType string) (web.SitePreview, error) {
	title, meta := readMetadata(decode(page, contentType))
	preview := web.SitePreview{
		Title:       shorten(cmp.Or(meta["og:title"], meta["twitter:title"], title), maxTitle),
		Description: shorten(cmp.Or(meta["og:description"], meta["twitter:description"], meta["description"]), maxDescription),
	}
	if preview.Title == "" {
		return web.SitePreview{}, errors.New("the page has no title")
	}
	return preview, nil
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

// readMetadata returns the first title of a page, and the first content of each meta element by name. Both are sanitized.
// It also reads the body, where pages that are streamed have them.
func readMetadata(page io.Reader) (title string, meta map[string]string) {
	meta = map[string]string{}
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
			if title == "" && openPictures <= 0 && tokens.Next() == html.TextToken {
				if text := string(tokens.Text()); tokens.Next() == html.EndTagToken { // Otherwise it was cut off.
					title = sanitize(text)
				}
			}
		case "meta":
			name := strings.ToLower(cmp.Or(attribute(tag, "property"), attribute(tag, "name")))
			meta[name] = cmp.Or(meta[name], sanitize(attribute(tag, "content")))
		case "svg":
			if tag.Type == html.StartTagToken {
				openPictures++
			}
		}
	}
	return title, meta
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
