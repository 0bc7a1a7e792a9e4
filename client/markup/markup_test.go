package markup

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

func TestSpansParseAndStripMarkup(t *testing.T) {
	for text, want := range map[string]string{
		"**a b**, _c_ (~~d~~) ***e***":          "[a b]bold [, ] [c]italic [ (] [d]strike [) ] [e]bold+italic",
		"**a _b_ `_c_`**":                       "[a ]bold [b]bold+italic [ ]bold [_c_]bold+code",
		"_**a**_ _snake_case_":                  "[a]bold+italic [ ] [snake_case]italic",
		"これは**重要**です":                           "[これは] [重要]bold [です]",
		"**https://e.org/a_b** `https://e.org`": "[https://e.org/a_b]bold+link [ ] [https://e.org]link",
		"https://e.org/_a_ ``a ` _b_``":         "[https://e.org/_a_]link [ ] [a ` _b_]code",
		"> a *b*\n>\n> c\nd > e":                "[a ]quote [b]bold+quote [\n]quote [\n]quote [c\n]quote [d > e]",
		"```\n> _a_\n```":                       "[> _a_]codeblock",
		"a *b c* d":                             "[a ] [b c]bold [ d]",
		"2*3*4 `x*y*z` **":                      "[2*3*4 ] [x*y*z]code [ **]",
		"*see https://e.org/*a*":                "[*see ] [https://e.org/*a*]link",
		"so:\n```go\nx = *p*\n```\ndone":        "[so:\n] [x = *p*\n]codeblock [done]",
		"```\nhttps://e.org is code\n":          "[https://e.org]linkblock [ is code\n]codeblock",
		"javascript:alert(1) ftp://e.org":       "[javascript:alert(1) ftp://e.org]",
	} {
		var got []string
		for _, span := range Spans(text) {
			one := "[" + span.Text + "]"
			if span.Look != textformat.Plain {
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

func TestLinkEndsBeforePunctuationAndUnbalancedBrackets(t *testing.T) {
	for text, want := range map[string]string{
		"https://e.org/wiki/Foo_(bar)":                           "https://e.org/wiki/Foo_(bar)",
		"(see https://e.org/wiki/Foo_(bar))":                     "https://e.org/wiki/Foo_(bar)",
		"(see https://e.org/wiki/Foo).":                          "https://e.org/wiki/Foo",
		"https://e.org/a_(b)_(c), or":                            "https://e.org/a_(b)_(c)",
		"https://e.org/f(x[1]).":                                 "https://e.org/f(x[1])",
		"[https://e.org/f]":                                      "https://e.org/f",
		"https://e.org/plan、確認してください。":                           "https://e.org/plan",
		"见https://e.org/a，和（https://e.org/b）":                    "https://e.org/a https://e.org/b",
		"「https://e.org/a」https://e.org/b\u3000次":                "https://e.org/a https://e.org/b",
		"“https://e.org/a” https://e.org/b، و ‘https://e.org/c’": "https://e.org/a https://e.org/b https://e.org/c",
		"https://e.org/wiki/ジョン・レノン。":                            "https://e.org/wiki/ジョン・レノン",
		"https://e.org/wiki/Bose–Einstein…":                      "https://e.org/wiki/Bose–Einstein",
		"https://e.org/a(b).html, and https://e/b.":              "https://e.org/a(b).html https://e/b",
	} {
		var got []string
		for _, span := range Spans(text) {
			if span.Look == textformat.Link {
				got = append(got, span.Text)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestCodeAndArithmeticStayAsTyped(t *testing.T) {
	for _, text := range []string{
		"snake_case_name and MAX_SIZE_", "__init__ and __main__", "_private, _other", "_, err := f(_)", "_config_.yml", "a _ b _ c",
		"2 * 3 * 4", "2**3 + x**2", "a ** b ** c", "f(*args, **kwargs)", "*p = a*b*", "**/testdata/** src/**/*.go", "*.go *.md",
		"~/a ~/b", "~5 to 7~", "cp ~ada/notes notes~", "~~~", "****", "-_- ^_^", ">", ">_<", ">>> 1", ">= 3", "a -> b", "**a\nb**",
		`{"Action": "*", "Resource": "*"}`, "count(*) and count(*)", "rm -rf *.log tmp*", `¯\_(ツ)_/¯`, `C:\*.txt D:\*.txt`,
		`^\*+\s\*$`, `\\*a*`, "*_* ^*^", "***.***.1.1", "*️⃣ and a*", "a\n```", "a\n```b", `\>a`, "a \\` b", "重**「a」**要",
		"_fields_ = _order_", "extern T f (_Mdouble_ x);", "Tree(Factory *f, Tree* l,", "int _arch; /* ARCH_* */", "*linux*) make ;;",
	} {
		for _, span := range Spans(text) {
			if span != (Span{Text: text}) {
				t.Errorf("%q has the span %+v", text, span)
			}
		}
	}
}

func TestProseIsFormatted(t *testing.T) {
	for _, text := range []string{
		"*done.*", "(*really*)", `"*never* again"`, "*don't*", "_@bob_", "*#12*, ok", "*$5*", "*100%*", "*C++*", "*well*-known",
		"*[FIRING:1] disk (db)*", `*"quoted"*`, "*🔥*", "**--force**", "**/join**", "**1) first**", "**a = b**", "**Note:** x",
		"**「重要」**、です", "说明(**重要**)", "*`a = b` fails*", "*see https://e.org/?a=(b*",
		"1) *thanks* :)", "~~*both*~~", "see you ~on Monday~ on Tuesday",
	} {
		if got := Strip(text); got != strings.NewReplacer("*", "", "_", "", "~", "", "`", "").Replace(text) {
			t.Errorf("%s is displayed as %s", text, got)
		}
	}
}

func TestBackslashEscapesMarkersThatWouldFormat(t *testing.T) {
	for text, want := range map[string]string{
		`\*a\*`: "*a*", `\*a*`: "*a*", `*a\*`: "*a*", `\*\*a\*\*`: "**a**", `\**a**`: "**a**", `\_a\_ \_b`: `_a_ \_b`,
		`\~~a~~`: "~~a~~", `*a\* b*`: "a* b", `\*a *b*`: `\*a b`, `*a \*b\* c*`: "a *b* c", "\\`a\\`": "`a`", "\\`a`": "`a`",
		"`C:\\`": `C:\`, "`\\*a\\*`": `\*a\*`, `\> a`: "> a", "\\```\na\n\\```": "```\na\n```", "```\n\\*a*\n```": `\*a*`,
	} {
		if got := Strip(text); got != want {
			t.Errorf("%s is displayed as %s, want %s", text, got, want)
		}
	}
}

func TestBlocksKeepTabsAndGiveEachLineItsDirection(t *testing.T) {
	for _, c := range []struct {
		text string
		kind Kind
		want string
	}{
		{"a\tb\n```\t\n\tc\n```", Message, "(a\tb\n)(\tc)"},
		{"@dana האם ה-server", Message, "rtl([@dana] האם ה-server)"},
		{"dana: مرحبا *@bob*", Message, "rtl(dana: مرحبا [@bob])"},
		{"hello שלום\nשלום hello\n12\n> ok", Message, "ltr(hello שלום\n)rtl(שלום hello\n)rtl(12\n)ltr(ok)"},
		{"https://e.org `ls` שלום a@b", Message, "rtl(https://e.org ls שלום a@b)"},
		{"ada בודקת\nada בודקת", Action, "rtl(ada בודקת\n)ltr(ada בודקת)"},
		{"> _a_ `b`", Literal, "(> _a_ `b`)"},
	} {
		got := ""
		for _, block := range Blocks(c.text, c.kind) {
			for _, run := range block.Runs {
				got += run.Dir + "("
				for _, span := range run.Spans {
					if span.User != "" {
						span.Text = "[" + span.Text + "]"
					}
					got += span.Text
				}
				got += ")"
			}
		}
		if got != c.want {
			t.Errorf("%q: %q, want %q", c.text, got, c.want)
		}
	}
}

func TestTrimOpenFence(t *testing.T) {
	for start, want := range map[string]string{"a\n```go": "a", "```\na\n```": "```\na\n```", "a\n```\nb": "a\n```\nb", "a": "a", "": ""} {
		if got := textformat.TrimOpenFence(start); got != want {
			t.Errorf("%q: %q, want %q", start, got, want)
		}
	}
}

func TestExcerptFormatsOnlyUsersMessages(t *testing.T) {
	const text = "_a_\nb"
	file := comms.File{Name: "_a_ b", Size: 1, SHA256: strings.Repeat("0", 64)}
	for want, r := range map[string]comms.Record{
		"a b":          {Kind: comms.KindMessage, User: "ada", Content: text},
		"_a_ b":        {Kind: comms.KindMessage, User: comms.NoticeUser, Content: text},
		"*topic*":      {Kind: comms.KindTopic, User: "ada", Content: "*topic*"},
		file.Content(): {Kind: comms.KindMessage, User: "ada", Content: file.Content(), Fields: file.Fields()},
	} {
		if got := Excerpt(r, 100); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// FuzzParse checks that parsing hides only markup characters, and that links are shown in full.
func FuzzParse(f *testing.F) {
	f.Add("> **a _b_** `c` ~~https://e.org/~~\n>")
	f.Add("\\*a\\* \\`b\\` f(*c) @d שלום\n```go\n\te\n```")
	f.Add("- [*a* `b`](https://e.org/(c)) www.e.org/d\n- _a@e.org_ #e")
	f.Add("# A\n\n## *b*\n| c | `d|e` |\n|:-|-:|\n|| https://e.org/\\|f | g\n|")
	f.Fuzz(func(t *testing.T, text string) {
		parsed := textformat.Parse(text)
		if start := textformat.TrimOpenFence(text); !strings.HasPrefix(text, start) {
			t.Errorf("trimmed to %q", start)
		}
		for _, block := range Blocks(text, Action) {
			if len(block.Runs) == 0 {
				t.Error("a block is empty")
			}
			if block.Table && len(block.Rows()[0]) < 2 {
				t.Errorf("a table has the header %+v", block.Rows()[0])
			}
		}
		for i := range len(text) {
			if parsed.Drop[i] && !parsed.Block[i] && !strings.Contains("*_~`>[ \t\n\\#|-:", text[i:i+1]) {
				t.Errorf("byte %d is hidden", i)
			}
		}
		done := 0
		for _, link := range parsed.Links {
			if link.Label < done || slices.Contains(parsed.Drop[link.From:link.To], true) {
				t.Errorf("the link %+v overlaps another, or is partly hidden", link)
			}
			if !strings.HasPrefix(link.URL, "http") && !strings.HasPrefix(link.URL, "mailto:") {
				t.Errorf("the link %+v has another scheme", link)
			}
			done = link.To
		}
	})
}

func TestCutExcerptEndsInAnEllipsis(t *testing.T) {
	for text, want := range map[string]string{"/pr/1": "/pr/1", "/pr/12": "/pr/1…"} {
		if got := Excerpt(comms.Record{Kind: comms.KindMessage, Content: text}, 5); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestSoftLineBreaksSeparateWords(t *testing.T) {
	for _, separator := range []string{"\v", "\f", "\u0085", "\u2028", "\u2029"} {
		text := "12" + separator + "34"
		if got := Clean(text); got != "12 34" {
			t.Errorf("Clean(%q) = %q, want a space", text, got)
		}
		if got := CleanMessage(text); got != "12\n34" {
			t.Errorf("CleanMessage(%q) = %q, want a newline", text, got)
		}
		if got := CleanKeepingTabs(text); got != "12\n34" {
			t.Errorf("CleanKeepingTabs(%q) = %q, want a newline", text, got)
		}
	}
}
