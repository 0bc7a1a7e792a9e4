package webd

import (
	"bytes"
	"cmp"
	"fmt"
	"html"
	"net/http"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"

	"positivity-exchange/resources/docs"
)

const (
	manualPath   = "/help/"
	manualPolicy = "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; frame-ancestors 'none'"
)

const manualPage = `<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1"><title>%s</title>
<link rel="icon" href="../icon.svg"><link rel="stylesheet" href="manual.css">
<nav><a href="guide.md">Guide</a> · <a href="../">Open the chat</a></nav><main>%s</main></html>`

// serveManual serves the manual's pages as HTML, and their pictures and style sheet. It requires no login, because the
// manual is the same on every server.
func serveManual(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", manualPolicy)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	topic := strings.TrimSuffix(cmp.Or(strings.TrimPrefix(r.URL.Path, manualPath), "guide"), ".md")
	page, found := docs.Page(topic)
	if !found {
		http.StripPrefix(manualPath, http.FileServerFS(docs.Assets)).ServeHTTP(w, r)
		return
	}
	page = strings.NewReplacer("](../../comms/PROTOCOL.md", "](protocol.md", "](../resources/docs/", "](").Replace(page)
	markdown := goldmark.New(goldmark.WithExtensions(extension.Table, extension.Strikethrough))
	source := []byte(page)
	document := markdown.Parser().Parse(text.NewReader(source))
	setAnchors(document, source)
	var body bytes.Buffer
	markdown.Renderer().Render(&body, source, document) //nolint:errcheck // a buffer accepts every write
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	fmt.Fprintf(w, manualPage, html.EscapeString(docs.Title(topic)), body.Bytes())
}

// setAnchors gives headings the anchors that the manual's links use. Those of goldmark differ at punctuation.
func setAnchors(document ast.Node, source []byte) {
	for node := document.FirstChild(); node != nil; node = node.NextSibling() {
		if node.Kind() == ast.KindHeading {
			node.SetAttributeString("id", docs.Anchor(string(node.Lines().Value(source))))
		}
	}
}
