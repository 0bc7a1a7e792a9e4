package markup

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms/textformat"
)

// sourceLines has, for each language, the forms of its lines. A generator replaces each %KIND with one of its parts.
var sourceLines = map[string][]string{
	"JSON": {
		`{"%name": %string, "%name": %string}`, `{"%name":[%string,%string],"%name":{"%name":%string}}`,
		`  "%name": %string,`, `[%string, %string, %string]`, `"%name": %string, "%name": %string`,
	},
	"shell": {
		`rm -rf %glob %glob`, `cp %glob %glob %dir`, `ls %glob | grep %quoted && mv %glob %dir`,
		`find %dir -name %quoted -o -name %quoted`, `grep -E '%regexp' %glob`, `sed 's/%regexp/%regexp/' %glob`,
		`*/5 * * * * %name %glob`, `[[ $%name == *"%name"* ]] && echo "$*" $*`, `echo $((%name * %name ** 2 * 3))`,
		`del C:\%glob D:\%name\%glob`, `[*] %name [*] %name`, `rsync --exclude=%quoted --include %quoted ~/%name ~`,
	},
	"SQL": {
		`SELECT %column, %column FROM %name UNION SELECT %column FROM %name;`,
		`SELECT %column FROM %name WHERE %name LIKE %like OR %name LIKE %like`,
		`GRANT ALL ON *.* TO '%name'@'*'; GRANT SELECT ON %name.* TO %name`, `/* %name */ SELECT %column /** %name **/`,
	},
	"source": {
		`%expression = %expression + %expression;`, `%name(%expression, %expression, %expression)`,
		`def %name(self, *%name, **%name): return %name(*%name, **%name)`, `void %name(char *%name, int* %name, char **%name);`,
		`char *%name = (char*) %name(%expression);`, `_, %name := %name(_, %expression)`, `for _, %name := range *%name {`,
		`re.compile(r"%regexp|%regexp")`, `%name = ~~%name + ~~%name; // ¯\_(ツ)_/¯ ¯\_(ツ)_/¯`,
	},
}

var sourceParts = map[string][]string{
	"name":   {"a", "x1", "user_id", "MAX_SIZE", "__init__", "tmp", "größe", "data"},
	"dir":    {".", "~/%name", "/var/%name/", "../%name"},
	"glob":   {"*", "*.%name", "%name*", "%name.*", "*.*", "%name/*", "**/*.%name", "%name/**", "*_test.go", "%name-*", "*~", "*.{c,h}", "*%name*.go", "*-%name"},
	"quoted": {`"%glob"`, `'%glob'`, `'*%name*'`, `"*%name"`},
	"string": {`"%glob"`, `"%name"`, `"_"`, `"**"`, `"*%name*"`, `"*%name"`, `"s3:Get*"`, `"arn:aws:s3:::*"`, `"_%name"`, `"%name_"`},
	"regexp": {`.*`, `^\s*%name\*`, `[a-z]*`, `\*+`, `(%name)*`, `\_`, `.*\.%name$`, `\\*`},
	"like":   {`'_%name_'`, `'_'`, `'%name\_'`, `'*'`},
	"column": {"*", "count(*)", "COUNT(*) * 2", "%name.*", "%name*%name", "%name * %name", "sum(%name*2)"},
	"expression": {
		"%name", "*%name", "**%name", "%name*%name", "%name**2", "(*%name).%name", "%name[*%name]", "%name * %name", "~%name",
		"(int*)%name", "*(%name + 1)", "%name->%name", "'*'", `"*"`, "_%name",
	},
}

func pick(random *rand.Rand, list []string) string { return list[random.IntN(len(list))] }

// expand replaces each %KIND in a form with a random part of that kind.
func expand(random *rand.Rand, form string) string {
	before, rest, found := strings.Cut(form, "%")
	if !found {
		return form
	}
	for kind, parts := range sourceParts {
		if after, is := strings.CutPrefix(rest, kind); is {
			return before + expand(random, pick(random, parts)+after)
		}
	}
	panic("unknown part in " + form)
}

// TestSourceLinesAreDisplayedAsTyped checks generated lines on their own, and between phrases that are formatted.
func TestSourceLinesAreDisplayedAsTyped(t *testing.T) {
	phrases := []struct {
		marker string
		look   textformat.Look
	}{{"*", textformat.Bold}, {"**", textformat.Bold}, {"_", textformat.Italic}, {"~~", textformat.Strike}, {"`", textformat.Code}}
	for language, forms := range sourceLines {
		t.Run(language, func(t *testing.T) {
			for seed := range uint64(3000) {
				random := rand.New(rand.NewPCG(seed, 0))
				source := expand(random, pick(random, forms))
				if got := Spans(source); len(got) != 1 || got[0] != (Span{Text: source}) {
					t.Fatalf("seed %d: %s is displayed as %s", seed, source, Strip(source))
				}
				phrase := phrases[random.IntN(len(phrases))]
				typed := phrase.marker + "try this" + phrase.marker + " " + source + " " + phrase.marker + "then retry" + phrase.marker
				want := []Span{{Text: "try this", Look: phrase.look}, {Text: " " + source + " "}, {Text: "then retry", Look: phrase.look}}
				if got := Spans(typed); !slices.Equal(got, want) {
					t.Fatalf("seed %d: %s has the spans %v", seed, typed, got)
				}
			}
		})
	}
}

// TestHiddenCharactersHaveAnEffect checks arbitrary mixtures of markers: a hidden marker adjoins text in its style, and
// a hidden backslash precedes a marker that is displayed.
func TestHiddenCharactersHaveAnEffect(t *testing.T) {
	pieces := []string{"*", "**", "_", "~~", "`", `\`, " ", " ", "a", "word", `"`, "(", ")", ".", "重"}
	for seed := range uint64(50000) {
		random := rand.New(rand.NewPCG(seed, 0))
		text := "a "
		for range random.IntN(12) {
			text += pick(random, pieces)
		}
		parsed := textformat.Parse(text)
		for at := range len(text) {
			if parsed.Drop[at] && !hasEffect(text, parsed, at) {
				t.Fatalf("seed %d: byte %d of %s is hidden without an effect", seed, at, text)
			}
		}
	}
}

func hasEffect(text string, parsed textformat.Text, at int) bool {
	if text[at] == '\\' {
		return strings.ContainsAny(text[at+1:at+2], "*_~`") && !parsed.Drop[at+1]
	}
	look := map[byte]textformat.Look{'*': textformat.Bold, '_': textformat.Italic, '~': textformat.Strike, '`': textformat.Code}[text[at]]
	for _, step := range []int{-1, 1} {
		next := at
		for next > 0 && parsed.Drop[next] {
			next += step
		}
		if parsed.Looks[next]&look != 0 {
			return true
		}
	}
	return false
}
