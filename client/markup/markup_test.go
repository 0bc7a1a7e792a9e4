package markup

import (
	"strings"
	"testing"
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

func TestCodeAndArithmeticStayAsTyped(t *testing.T) {
	for _, text := range []string{
		"snake_case_name and MAX_SIZE_", "__init__ and __main__", "_private, _other", "_, err := f(_)", "_config_.yml", "a _ b _ c",
		"2 * 3 * 4", "2**3 + x**2", "a ** b ** c", "f(*args, **kwargs)", "*p = a*b*", "**/testdata/** src/**/*.go", "*.go *.md",
		"~/a ~/b", "~5 to 7~", "~~~", "****", "-_- ^_^", ">", ">_<", ">>> 1", ">= 3", "a -> b", "**a\nb**",
	} {
		for _, span := range Spans(text) {
			if span != (Span{Text: text}) {
				t.Errorf("%q has the span %+v", text, span)
			}
		}
	}
}

// FuzzParse checks that parsing hides only markup characters, and that links are shown in full.
func FuzzParse(f *testing.F) {
	f.Add("> **a _b_** `c` ~~https://e.org/~~\n>")
	f.Fuzz(func(t *testing.T, text string) {
		parsed := Parse(text)
		for i := range len(text) {
			if parsed.Drop[i] && (parsed.Looks[i]&Link != 0 || !parsed.Block[i] && !strings.Contains("*_~`> \n", text[i:i+1])) {
				t.Errorf("byte %d is hidden", i)
			}
		}
	})
}
