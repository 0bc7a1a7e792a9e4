package chattest

import (
	"fmt"
	"strings"
	"testing"
)

// markupSamples has a message for each kind of markup, and for near misses. It grows by repeating its middle.
var markupSamples = []struct{ name, start, middle, end string }{
	{"words", "", "some words ", ""},
	{"word", "", "x", ""},
	{"lines", "", "a line\n", ""},
	{"spaces", "a", " ", "b"},
	{"wide", "", "日本語👩‍👩‍👧", ""},
	{"right-to-left", "", "שלום עולם\n", ""},
	{"emphasis", "", "*bold* _italic_ ~~gone~~ ", ""},
	{"long-emphasis", "*", "bold ", "end*"},
	{"open-emphasis", "", "*a _b (", ""},
	{"escapes", "*a", `\* b`, ""},
	{"markers", "", "*_~", ""},
	{"code", "", "`code` ", ""},
	{"block", "```go\n", "x := f(1)\n", "```"},
	{"blocks", "", "```\nx\n```\n", ""},
	{"quote", "", "> quoted\n", ""},
	{"list", "", "- an item\n", ""},
	{"long-item", "- a\n- ", "an item ", ""},
	{"headings", "", "## A title\n\n", ""},
	{"table", "|a|b|\n|-|-|\n", "|one|two|\n", ""},
	{"long-cell", "|a|b|\n|-|-|\n|c|", "a cell ", "|"},
	{"url", "https://example.org/", "x", ""},
	{"urls", "", "https://example.org/a_ ", ""},
	{"piped-urls", "", "https://example.org|", ""},
	{"label", "[a *b* c](https://example.org/", "x", ")"},
	{"labels", "", "[a](https://example.org) ", ""},
	{"addresses", "", "bob@example.org www.example.org ", ""},
	{"joined-hosts", "", "www.example.org+", ""},
	{"hosts-in-code", "", "`www.example.org/a`,", ""},
	{"references", "", "@ada #general ", ""},
	{"near-mentions", "", "adam ", ""},
}

// BenchmarkMarkup measures display for each kind of markup at 1, 10 and 100 KB. The time per byte must not grow.
func BenchmarkMarkup(b *testing.B, display func(text string)) {
	for _, sample := range markupSamples {
		for _, kilobytes := range []int{1, 10, 100} {
			text := sample.start + strings.Repeat(sample.middle, kilobytes*1000/len(sample.middle)) + sample.end
			b.Run(fmt.Sprintf("%s/%dKB", sample.name, kilobytes), func(b *testing.B) {
				for b.Loop() {
					display(text)
				}
				b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(text)), "ns/byte")
			})
		}
	}
}
