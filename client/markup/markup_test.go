package markup

import (
	"strings"
	"testing"
)

func TestSpansParseAndStripMarkup(t *testing.T) {
	for text, want := range map[string]string{
		"a *b c* d":                       "[a ] [b c]bold [ d]",
		"2*3*4 `x*y*z` **":                "[2*3*4 ] [x*y*z]code [ **]",
		"*see https://e.org/*a*":          "[*see ] [https://e.org/*a*]link",
		"so:\n```go\nx = *p*\n```\ndone":  "[so:\n] [x = *p*\n]codeblock [done]",
		"```\nhttps://e.org is code\n":    "[https://e.org]linkblock [ is code\n]codeblock",
		"javascript:alert(1) ftp://e.org": "[javascript:alert(1) ftp://e.org]",
	} {
		var got []string
		for _, span := range Spans(text) {
			one := "[" + span.Text + "]"
			if span.Look != Plain {
				one += span.Look.String()
			}
			if span.Block {
				one += "block"
			}
			got = append(got, one)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestLinkIncludesOnlyBalancedBrackets(t *testing.T) {
	for text, want := range map[string]string{
		"https://e.org/wiki/Foo_(bar)":              "https://e.org/wiki/Foo_(bar)",
		"(see https://e.org/wiki/Foo_(bar))":        "https://e.org/wiki/Foo_(bar)",
		"(see https://e.org/wiki/Foo).":             "https://e.org/wiki/Foo",
		"https://e.org/a_(b)_(c), or":               "https://e.org/a_(b)_(c)",
		"https://e.org/f(x[1]).":                    "https://e.org/f(x[1])",
		"[https://e.org/f]":                         "https://e.org/f",
		"https://e.org/a(b).html, and https://e/b.": "https://e.org/a(b).html https://e/b",
	} {
		var got []string
		for _, span := range Spans(text) {
			if span.Look == Link {
				got = append(got, span.Text)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
