package systemtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/testkit/testlevel"
)

// clipboard has the two forms of a copied text.
type clipboard struct{ HTML, Plain string }

// pasted returns the text that the page makes of a clipboard.
func (p *tab) pasted(c clipboard) string {
	return p.eval(fmt.Sprintf("import('./paste.js').then(m => m.markdownOf(%q, %q)).catch(e => e instanceof RangeError ? %[2]q : e.stack)",
		c.HTML, c.Plain))
}

// copied displays HTML, and returns what Chromium puts on the clipboard for it.
func (p *tab) copied(html string) (c clipboard) {
	p.eval(fmt.Sprintf(`document.body.innerHTML = %q
		getSelection().selectAllChildren(document.body)
		void (window.copied = new Promise(done => document.onpaste = ({clipboardData: data}) => {
			done({html: data.getData('text/html'), plain: data.getData('text/plain')})
		}))`, html))
	p.shortcut("c", 0)
	p.shortcut("v", 0)
	if err := json.Unmarshal([]byte(p.eval("copied")), &c); err != nil {
		p.t.Fatal(err)
	}
	return c
}

func TestLongWebPasteKeepsTheWords(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	checkPastes(t, 60)
}

func TestSoakWebPasteKeepsTheWords(t *testing.T) {
	testlevel.Soak(t)
	checkPastes(t, 1000)
}

func checkPastes(t *testing.T, seeds uint64) {
	c, browser := startTeam(t, t.TempDir(), []string{"s1"}), startChromium(t).newBrowser()
	p := browser.open(startWeb(t, c.dir, c.router).addr("url"))
	p.see("#login", "")
	source := browser.open("data:text/html,<!doctype html><p>source")
	source.see("p", "source")

	// The file has what LibreOffice 7.4 put on the X11 clipboard.
	var recorded []struct {
		clipboard
		Name, Want string
	}
	content, err := os.ReadFile("testdata/libreoffice_clipboards.json")
	c.must(err)
	c.must(json.Unmarshal(content, &recorded))
	for _, r := range recorded {
		if got := p.pasted(r.clipboard); got != r.Want {
			t.Errorf("%s is pasted as %q, want %q", r.Name, got, r.Want)
		}
	}

	for html, want := range map[string]string{
		`<table><tr><td>a|b<td>c<tr><td><td>2</table>`:                                                       "| a\\|b | c |\n| --- | --- |\n|  | 2 |",
		`<table><tr><td colspan=2>a<td rowspan=2>b<tr><td>c<td>d</table>`:                                    "| a |  | b |\n| --- | --- | --- |\n| c | d |  |",
		`<table><caption>Q1</caption><tr><td><p>a<td><p>b<tr><td><input type=checkbox checked><td>d</table>`: "Q1\n| a | b |\n| --- | --- |\n| ☑ | d |",
		"<p>See <a href='https://example.org/a_(b)'>the <b>plan</b> </a>now<p><code>x</code>":                "See [the **plan**](https://example.org/a_%28b%29) now\n\n`x`",
		"<ol start=3>\n<li>a\n<ul><li>b</ul><li value=7><i>c</i><li>d</ol>":                                  "3. a\n  - b\n7. _c_\n8. d",
		"<table><tr><td>1<td style='white-space:pre'>if a:<tr><td>2<td style='white-space:pre'>  b</table>":  "1\tif a:\n2\t  b",
		"<ol reversed><li>a<li>b</ol><ol type=A><li>c<li>d</ol>":                                             "2. a\n1. b\nA. c\nB. d",
		"<ol type=i><li>a<li>b</ol>": "a\nb",
		`<b id=docs-internal-guid-1><ul><li>a</li><ul><li>b</ul><li>c</ul></b>`:       "- a\n  - b\n- c",
		"Run<pre><code class=language-go>if a {\n\n\tb(&lt;-c)<br>}\n</code></pre>it": "Run\n```go\nif a {\n\n\tb(<-c)\n}\n```\nit",
		`<a href="javascript:a()">b</a> <code>c</code> <s>d</s><u hidden>e</u>`:       "b `c` ~~d~~",
		`https://example.org/<b>a</b>/<code>b</code> un<i>do</i>`:                     "https://example.org/a/b undo",
		`<div>code from</div><div><b>an editor</b></div>`:                             "code from\nan editor",
	} {
		if copied := source.copied(html); p.pasted(copied) != want {
			t.Errorf("%s, with the text %q, is pasted as %q, want %q", html, copied.Plain, p.pasted(copied), want)
		}
	}

	var converted uint64
	for seed := range seeds {
		g := htmlGenerator{Rand: rand.New(rand.NewPCG(seed, 0))}
		html := g.repeat(g.block)
		copied := source.copied(html)
		if seed%4 == 0 { // as from a program whose style sheet hides a note
			copied.HTML = strings.Replace(copied.HTML, "tea", "<span class=note>secret</span>tea", 1)
		}
		text := p.pasted(copied)
		if text == copied.Plain {
			continue
		}
		converted++
		if got, want := wordsOf(displayed(text)), wordsOf(copied.Plain); !slices.Equal(got, want) {
			t.Errorf("seed %d: %s\nis pasted as %q\ngot  %q\nwant %q", seed, html, text, got, want)
		}
		for _, exact := range g.exact {
			if !strings.Contains(text, exact) {
				t.Errorf("seed %d: %s\nis pasted as %q, without %q", seed, html, text, exact)
			}
		}
	}
	t.Logf("%d of %d clipboards were converted", converted, seeds)
	if converted < seeds/2 {
		t.Error("want at least half of them converted")
	}
}

// displayed returns a message without markup, list markers and the addresses of labelled links. Tabs separate cells.
func displayed(text string) string {
	parsed := textformat.Parse(text)
	var shown []byte
	for i := range len(text) {
		isAddress := func(l textformat.Target) bool { return l.HasLabel() && i >= l.From-2 && i <= l.To }
		if parsed.Looks[i]&textformat.Border != 0 {
			shown = append(shown, '\t')
		} else if !parsed.Drop[i] && !slices.ContainsFunc(parsed.Links, isAddress) {
			shown = append(shown, text[i])
		}
	}
	return regexp.MustCompile(`(?m)^ *(-|\d+\.) `).ReplaceAllString(string(shown), "")
}

// wordsOf returns the lines that are not blank, with single spaces between words and tabs between columns.
func wordsOf(text string) (lines []string) {
	for line := range strings.Lines(text) {
		cells := strings.Split(line, "\t")
		for i, cell := range cells {
			cells[i] = strings.Join(strings.Fields(cell), " ")
		}
		if words := strings.TrimRight(strings.Join(cells, "\t"), "\t"); words != "" {
			lines = append(lines, words)
		}
	}
	return lines
}

type htmlGenerator struct {
	*rand.Rand
	exact []string // the code and the numbered items, which a conversion must contain
}

func (g *htmlGenerator) oneOf(texts ...string) string { return texts[g.IntN(len(texts))] }

func (g *htmlGenerator) repeat(generate func() string) string {
	var html strings.Builder
	for range 2 + g.IntN(2) {
		html.WriteString(generate())
	}
	return html.String()
}

func (g *htmlGenerator) inline() string {
	space := g.oneOf(" ", " ", " ", "", "\n", "&nbsp;", ", ")
	if g.IntN(4) > 0 {
		return g.oneOf("tea", "Déjà", "12", "https://example.org/a", "a|b", "x_y", "[1]", "(so)", "好的", "&lt;p&gt;") + space
	}
	tag := g.oneOf("b", "i", "s", "code", "span", "span hidden", "sup", `a href="https://example.org/(x)"`)
	return fmt.Sprintf("<%s>%s%s</%s>%s", tag, g.oneOf("", " "), g.repeat(g.inline), strings.Fields(tag)[0], space)
}

func (g *htmlGenerator) block() string {
	text := func() string { return g.repeat(g.inline) }
	switch g.IntN(6) {
	case 0:
		return "<ul>" + g.repeat(func() string { return "<li>item " + text() + g.oneOf("", "<br>more", "<ul><li>inner</ul>") }) + "</ul>"
	case 1:
		start := 1 + g.IntN(20)
		g.exact = append(g.exact, fmt.Sprintf("%d. next", start+1))
		return fmt.Sprintf("<ol start=%d><li>step %s<li>next</ol>", start, text())
	case 2:
		return "<table>" + g.repeat(func() string { return "<tr><td>row<td>" + g.oneOf(text(), "") + "<td>end " + text() }) + "</table>"
	case 3:
		code := g.repeat(func() string { return g.oneOf("if  a {\n", "\t*b* = `c`\n", "    d\n\n") }) + "}"
		g.exact = append(g.exact, "\n"+code+"\n")
		return fmt.Sprintf("<pre class=language-%s>%s</pre>", g.oneOf("go", "shell", "unknown"), code)
	}
	return fmt.Sprintf("<%s>text %s</%[1]s>", g.oneOf("p", "div", "h2", "blockquote"), text())
}
