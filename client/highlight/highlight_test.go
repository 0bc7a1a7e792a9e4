package highlight

import (
	"archive/zip"
	"io/fs"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestTokens(t *testing.T) {
	for text, want := range map[string]string{
		"if 1\n```go\nif é == `a` { f(1) } // b\n```\nif": "keyword:if string:`a` symbol:f constant:1 comment:// b",
		"``` PY\npass # é```":                             "keyword:pass comment:# é",
		"```yml\na: 1":                                    "symbol:a constant:1",
		"```diff\n-a\n+b\n```\n```\nif\n```":              "removed:-a string:+b",
		"```go\n```\n```sql\nselect\n```":                 "keyword:select",
		"```html\n<script>if</script>\n```":               "symbol:script keyword:if symbol:script",
		"```klingon\nif\n```":                             "",
		"```if 1```":                                      "",
	} {
		var got []string
		for _, fence := range textformat.Parse(text).Fences {
			for _, found := range tokenize(text, fence, time.Now().Add(time.Hour)) {
				got = append(got, found.look.SyntaxName()+":"+strings.TrimSpace(text[found.from:found.to]))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q has the tokens %q, want %q", text, got, want)
		}
	}
}

func eachGrammar(t *testing.T, check func(name, grammar string)) {
	archive, err := zip.NewReader(strings.NewReader(grammars), int64(len(grammars)))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range archive.File {
		grammar, _ := fs.ReadFile(archive, file.Name)
		check(strings.TrimSuffix(file.Name, ".xml"), string(grammar))
	}
}

func TestGrammarsAreComplete(t *testing.T) {
	eachGrammar(t, func(name, grammar string) {
		if _, err := lexers()[name].Tokenise(nil, ""); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for _, embedded := range regexp.MustCompile(`<using lexer="(.*?)"`).FindAllStringSubmatch(grammar, -1) {
			if lexers()[strings.ToLower(embedded[1])] == nil {
				t.Errorf("%s embeds %s, which is missing", name, embedded[1])
			}
		}
	})
}

func TestMessageIsTokenizedOnce(t *testing.T) {
	const text = "```go\nif a {}\n```"
	var h highlighter
	var readers sync.WaitGroup
	for range 20 {
		readers.Go(func() { h.parse(text) })
	}
	readers.Wait()
	if want := 1 + len(h.tokens(text, nil)); h.cached != want {
		t.Errorf("20 readers have cached %d items, want %d", h.cached, want)
	}
}

func TestCodeStaysPlainWithoutTimeLeft(t *testing.T) {
	h := highlighter{repaidAt: time.Now().Add(time.Hour)}
	if look := h.parse("```go\nif\n```").Looks[6]; look != textformat.Code || h.cached != 0 {
		t.Errorf("got %v and %d cached items, want plain code that is tried again later", look, h.cached)
	}
}

// checkTime highlights 256 KiB. Its limit allows for a busy machine.
func checkTime(t *testing.T, language, start, repeated string) {
	text, began := "```"+language+"\n"+start+strings.Repeat(repeated, 256<<10/len(repeated)), time.Now()
	new(highlighter).parse(text)
	if took := time.Since(began); took > 20*maxTime {
		t.Errorf("%s, %q and many %q took %v", language, start, repeated, took)
	} else if took > 2*maxTime {
		t.Logf("%s, %q and many %q took %v", language, start, repeated, took)
	}
}

func TestTimeIsBounded(t *testing.T) {
	checkTime(t, "go", `"`, `\`) // exponential backtracking
	checkTime(t, "c", "", "a ")
	checkTime(t, "go", "", "\""+strings.Repeat(`\`, 99)+"\n```\n```go\n")
}

func TestSoakTimeIsBoundedInEveryLanguage(t *testing.T) {
	testlevel.Soak(t)
	eachGrammar(t, func(name, _ string) {
		for _, input := range [][2]string{{`"`, `\`}, {"", "a "}, {"a", " "}, {"", "a"}, {"", "<a(${/*['\n"}} {
			checkTime(t, name, input[0], input[1])
		}
	})
}

func FuzzOnlyCodeIsHighlighted(f *testing.F) {
	f.Add("a\n```go\nif \"é\" {}```\n```sh\n# b")
	f.Add("```html\n<style>a{}</style>\r\n```\n```c\n```")
	f.Fuzz(func(t *testing.T, text string) {
		got, plain := new(highlighter).parse(text), textformat.Parse(text)
		for at, look := range got.Looks[:len(text)] {
			if look != plain.Looks[at] && (!plain.Block[at] || look&^textformat.Syntax != plain.Looks[at]) {
				t.Fatalf("byte %d is %v, want %v", at, look, plain.Looks[at])
			}
			if !utf8.RuneStart(text[at]) && utf8.ValidString(text) && look.SyntaxName() != got.Looks[at-1].SyntaxName() {
				t.Fatalf("a token splits the character at %d", at)
			}
		}
	})
}

func TestFenceHidesItsWordOnlyIfThatIsALanguage(t *testing.T) {
	isLanguage := map[string]bool{"SQL": true, " text": true, "SELECT": false, "web01": false, "10.0.0.7": false, "---": false}
	for _, lexer := range lexers() {
		for _, name := range lexer.Config().Aliases {
			isLanguage[name] = true
		}
	}
	for word, want := range isLanguage {
		if got := textformat.Parse("```" + word + "\ncode```").Drop[len("```")]; got != want {
			t.Errorf("%q is hidden: %v, want %v", word, got, want)
		}
	}
}
