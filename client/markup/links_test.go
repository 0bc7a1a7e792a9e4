package markup

import (
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"positivity-exchange/comms/textformat"
)

// describe returns a text as a browser displays it, with each link as <text|target> and each bullet in braces.
func describe(text string, kind Kind) string {
	var b strings.Builder
	for _, block := range Blocks(text, kind) {
		for _, run := range block.Runs {
			if run.Bullet != "" {
				b.WriteString("{" + strings.Repeat(">", run.Depth()) + strings.TrimSpace(run.Bullet) + "}")
			}
			for _, span := range run.Spans {
				if target := span.URL + span.Room + span.User; target != "" {
					span.Text = "<" + span.Text + "|" + target + ">"
				}
				b.WriteString(span.Text)
			}
		}
	}
	return b.String()
}

func TestLinksReferencesAndLists(t *testing.T) {
	for text, want := range map[string]string{
		"see www.e.org.":             "see <www.e.org|https://www.e.org>.",
		"(Www.e.org/a_(b)?c)":        "(<Www.e.org/a_(b)?c|https://Www.e.org/a_(b)?c>)",
		"_www.e.org/a_ www.e.org:81": "<www.e.org/a|https://www.e.org/a> <www.e.org:81|https://www.e.org:81>",
		"<https://e.org/a|b>":        "<<https://e.org/a|https://e.org/a>|b>",
		"https://e.org|a b":          "<https://e.org|https://e.org>|a b",
		"https://e.org/a|b":          "<https://e.org/a|b|https://e.org/a|b>",
		"见www.e.org，好":               "见<www.e.org|https://www.e.org>，好",
		"https://www.e.org/a@e.org":  "<https://www.e.org/a@e.org|https://www.e.org/a@e.org>",
		"to a.b+c@e.co.uk: hi":       "to <a.b+c@e.co.uk|mailto:a.b+c@e.co.uk>: hi",
		"*a@e.org*, 'b@www.e.org'":   "<a@e.org|mailto:a@e.org>, '<b@www.e.org|mailto:b@www.e.org>'",

		"[the plan](https://E.org/a_(b)).": "<the plan|https://E.org/a_(b)> (<e.org|https://E.org/a_(b)>).",
		"*[`a`](http://e.org:81?b)*":       "<a|http://e.org:81?b> (<e.org:81|http://e.org:81?b>)",
		"[**a**](https://e.org)":           "<a|https://e.org> (<e.org|https://e.org>)",
		"[https://a.org](https://b.org)":   "<https://a.org|https://b.org> (<b.org|https://b.org>)",
		"[a](https://a.org@b.org)":         "[a](<https://a.org@b.org|https://a.org@b.org>)",
		"[a](https://а.org)":               "[a](<https://а.org|https://а.org>)",
		`\[a](https://e.org)`:              "[a](<https://e.org|https://e.org>)",
		"`[a](https://e.org)`":             "[a](<https://e.org|https://e.org>)",

		"@Ada, see #on-call.":    "<@Ada|ada>, see <#on-call|on-call>.",
		"请@adaさん (*#2026-plan*)": "请<@ada|ada>さん (<#2026-plan|2026-plan>)",
		"`@ada #go` ok":          "@ada #go ok",

		"to do:\n- a\n  * b\n10. c\nend": "to do:\n{-}a\n{>*}b\n{10.}c\nend",
		"> 1) a\n> 2) b":                 "{1)}a\n{2)}b",
		"```\n- a\n- b\n```":             "- a\n- b",
	} {
		if got := describe(text, Message); got != want {
			t.Errorf("%q\n got %q\nwant %q", text, got, want)
		}
		if !textformat.MayHaveMarkup(text) {
			t.Errorf("%q would not be parsed", text)
		}
	}
}

func TestOtherTextHasNoLinksOrLists(t *testing.T) {
	for _, text := range []string{
		"awww.nice www.e /var/www.e.org www.e.orgé", "git@e.org:a/b.git a@e.org:/tmp", "postgres://a:b@db.e.org", "logo@2x.png", "axe@4.14.1 a@b",
		"josé.b@e.org", "@a@e.org", "[a](javascript:alert(1)) [b](/c) a[i](x)", "#12 #1c7054 C# a#b &#x27; #include <a> # b", "@types/node @josé @a_b",
		"- a", "1. May\nis free", "-1\n-2", "---\n***",
	} {
		if got := describe(text, Message); got != text {
			t.Errorf("%q is displayed as %q", text, got)
		}
	}
}

func TestLiteralTextHasOnlyAddresses(t *testing.T) {
	const want = "*a* <www.e.org|https://www.e.org> [b](<https://e.org|https://e.org>)"
	if got := describe("*a* www.e.org [b](https://e.org)", Literal); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestEveryLinkShowsItsHost checks arbitrary mixtures of markup and addresses.
func TestEveryLinkShowsItsHost(t *testing.T) {
	pieces := []string{
		"[", "[a](", "](", ")", ")", "https://a.org", "https://b.org", "www.c.org", "@", "d@e.org", "/", `\`, "*", "_", "`", " ", "\n- ", "\n```",
	}
	for seed := range uint64(5000) {
		random, text := rand.New(rand.NewPCG(seed, 0)), ""
		for range random.IntN(10) {
			text += pick(random, pieces)
		}
		shown := map[string]string{} // by URL, the text of its last span
		for _, span := range spansOf(textformat.Parse(text), text, true) {
			shown[span.URL] = span.Text
		}
		for target, last := range shown {
			if u, err := url.Parse(target); err == nil && !strings.Contains(last, u.Host+u.Opaque) {
				t.Fatalf("seed %d: in %q, the link to %s ends with %q", seed, text, target, last)
			}
		}
	}
}
