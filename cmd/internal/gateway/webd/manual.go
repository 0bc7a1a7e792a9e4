package webd

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/russross/blackfriday/v2"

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

// blackfriday restarts a numbered list after a code block, so a marker carries each step's number through it.
var (
	numberedStep = regexp.MustCompile(`(?m)^(\d+)\. `)
	markedStep   = regexp.MustCompile(`<li>(<p>)?<step (\d+)>`)
)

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
	page = numberedStep.ReplaceAllString(page, "${0}<step $1>")
	renderer := manualRenderer{blackfriday.NewHTMLRenderer(blackfriday.HTMLRendererParameters{})}
	body := blackfriday.Run([]byte(page), blackfriday.WithRenderer(renderer))
	body = markedStep.ReplaceAll(body, []byte(`<li value="$2">$1`))
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	fmt.Fprintf(w, manualPage, html.EscapeString(docs.Title(topic)), body)
}

// manualRenderer gives headings the anchors that the manual's links use. Those of blackfriday differ at punctuation.
type manualRenderer struct{ *blackfriday.HTMLRenderer }

func (m manualRenderer) RenderNode(w io.Writer, node *blackfriday.Node, entering bool) blackfriday.WalkStatus {
	if node.Type == blackfriday.Heading && entering {
		for part := node.FirstChild; part != nil; part = part.Next {
			node.HeadingID += docs.Anchor(string(part.Literal))
		}
	}
	return m.HTMLRenderer.RenderNode(w, node, entering)
}
