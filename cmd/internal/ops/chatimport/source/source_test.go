package source

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/unicode/norm"

	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/resources/testkit/testlevel"
)

// collector is a Sink that describes each message in a line.
type collector struct {
	archive *Archive
	lines   []string
	seen    map[string]int
}

func (c *collector) Add(m *Message) error {
	for i, f := range m.Files {
		m.Files[i].Path = fmt.Sprint(c.archive.Size(f.Path)) // The path depends on how the export was saved.
	}
	c.lines = append(c.lines, fmt.Sprint(*m))
	return nil
}

func (c *collector) Occurrence(key string) (int, error) {
	c.seen[key]++
	return c.seen[key], nil
}

// read returns a description of an export's messages. It checks that every entry is counted once.
func read(t *testing.T, format, path string) ([]string, error) {
	t.Helper()
	archive, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	c := &collector{archive: archive, seen: map[string]int{}}
	export, err := Read(t.Context(), format, archive, c)
	if err != nil {
		return nil, err
	}
	counted := len(c.lines)
	for _, n := range export.Skipped {
		counted += n
	}
	if counted != export.Entries {
		t.Errorf("%d of %d entries are accounted for", counted, export.Entries)
	}
	slices.Sort(c.lines)
	return append(c.lines, fmt.Sprint(export.Skipped, slices.Sorted(maps.Keys(export.Users)))), nil
}

func samples() map[string]sourcetest.Export {
	return map[string]sourcetest.Export{Slack: sourcetest.Slack(), Discord: sourcetest.Discord(), Mattermost: sourcetest.Mattermost()}
}

func TestExportIsReadHoweverItWasSaved(t *testing.T) {
	must := func(text string, _ error) string { return text }
	type change struct{ name, json func(string) string }
	changes := map[string]change{
		"enclosing folder":    {name: func(s string) string { return "My export/2020/" + s }},
		"backslashes":         {name: func(s string) string { return strings.ReplaceAll(s, "/", `\`) }},
		"decomposed by macOS": {name: norm.NFD.String},
		"unpacked on Windows": {name: func(s string) string { return must(charmap.CodePage437.NewDecoder().String(s)) }},
		"packed on Windows":   {name: func(s string) string { return must(charmap.CodePage437.NewEncoder().String(s)) }},
		"byte order mark":     {json: func(s string) string { return "\ufeff" + s }},
		"CR LF":               {json: func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") }},
		"UTF-16": {json: func(s string) string {
			return must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(s))
		}},
	}
	for format, export := range samples() {
		want, err := read(t, format, export.Dir(t))
		if err != nil {
			t.Fatal(err)
		}
		for how, c := range changes {
			saved := sourcetest.Export{"__MACOSX/general/._2020-09-13.json": "\x00\x05", "._users.json": "\x00\x05", ".DS_Store": "\x00"}
			for name, content := range export {
				if c.json != nil && isDocument(name) {
					content = c.json(content)
				}
				if c.name != nil {
					name = c.name(name)
				}
				saved[name] = content
			}
			if got, err := read(t, format, saved.Zip(t)); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s, %s: got %q, %v, want %q", format, how, got, err, want)
			}
		}
	}
}

func TestUnusableExportIsRejectedWithTheCause(t *testing.T) {
	testlevel.Sequential(t)
	slack, day := sourcetest.Slack(), "general/2020-09-20.json"
	garbled := slack.With(sourcetest.Export{"caf??_??t??/1.json": "[]"})
	delete(garbled, "café_été/2020-09-13.json")
	for want, c := range map[string]struct {
		format string
		export sourcetest.Export
	}{
		`20.json", entry 2: the file is empty or incomplete`: {export: slack.With(sourcetest.Export{day: `[{}, {"ts`})},
		`20.json": the file is empty or incomplete`:          {export: slack.With(sourcetest.Export{day: ""})},
		"invalid JSON":             {export: slack.With(sourcetest.Export{day: "<html>"})},
		"more text follows":        {export: slack.With(sourcetest.Export{day: "[][]"})},
		"is not UTF-8":             {export: slack.With(sourcetest.Export{day: "[{\"text\": \"\xe9\"}]"})},
		"more than 64 levels":      {export: slack.With(sourcetest.Export{day: strings.Repeat("[", 100)})},
		"more than 32 levels":      {export: slack.With(sourcetest.Export{strings.Repeat("a/", 40) + "b": ""})},
		"limit of 16 MB":           {export: slack.With(sourcetest.Export{day: `["` + strings.Repeat("a", 17<<20) + `"]`})},
		"200000 objects":           {export: slack.With(sourcetest.Export{day: `[{"files": [` + strings.Repeat("{},", 300_000)})},
		"more than 300 times":      {export: slack.With(sourcetest.Export{day: strings.Repeat(" ", 33<<20)})},
		"Enterprise Grid":          {export: slack.With(sourcetest.Export{"teams/a/channels.json": "[]"})},
		"several Slack exports":    {export: slack.With(sourcetest.Export{"copy/channels.json": "[]"})},
		"unexpected string in":     {export: slack.With(sourcetest.Export{"groups.json": `[{"id": "G1", "members": "U1"}]`})},
		"only one is private":      {export: slack.With(sourcetest.Export{"groups.json": `[{"id": "G1", "name": "General"}]`})},
		"has no channel":           {export: garbled},
		"contains another archive": {export: sourcetest.Export{"inner.zip": "PK"}},
		"--from discord":           {export: sourcetest.Discord()},
		"--from slack":             {Mattermost, slack},
		"--from mattermost":        {Discord, sourcetest.Mattermost()},
		"entry 1: the file is":     {Discord, sourcetest.Export{"a.json": `{"guild": {}, "channel": {"id": "1"}, "messages": [{"id`}},
		"supports only version 1":  {Mattermost, sourcetest.Export{"a.jsonl": `{"type": "version", "version": 2}`}},
	} {
		if _, err := read(t, cmp.Or(c.format, Slack), c.export.Zip(t)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestNothingOutsideTheExportIsRead(t *testing.T) {
	post := `{"type": "version", "version": 1}
		{"type": "direct_post", "direct_post": {"channel_members": ["a"], "user": "a", "create_at": 1600000000000,
			"attachments": [{"path": "../secret.txt"}, {"path": "../../secret.txt"}, {"path": "link.txt"}]}}`
	dir := sourcetest.Export{"secret.txt": "outer", "export/secret.txt": "beside", "export/import.jsonl": post, "export/data/x": ""}.Dir(t)
	if err := os.Symlink("../../secret.txt", filepath.Join(dir, "export/data/link.txt")); err != nil {
		t.Fatal(err)
	}
	got, err := read(t, Mattermost, filepath.Join(dir, "export/import.jsonl"))
	if want := "[{ secret.txt 0 0 } { secret.txt 0 0 } { link.txt 0 0 }]"; err != nil || !strings.Contains(got[0], want) {
		t.Errorf("got %q, %v, want the empty files %s", got, err, want)
	}
}

func TestMarkup(t *testing.T) {
	for _, c := range []struct {
		convert    func(string) string
		text, want string
	}{
		{convertSlack, "a &lt;b&gt; &amp;amp; `x &lt; y`", "a <b> &amp; `x < y`"},
		{convertSlack, "see ```go\nif a &amp;&amp; b``` done", "see \n```\ngo\nif a && b\n```\ndone"},
		{convertSlack, "```<http://a.org|a.org> ~x~ :tada:```", "```\na.org ~x~ :tada:\n```"},
		{convertSlack, "~one~ ~two~ ~/a ~/b", "~~one~~ ~~two~~ ~/a ~/b"},
		{convertSlack, "<https://a.org/?x=1&amp;y|docs> <mailto:a@b.org|a@b.org>", "docs (https://a.org/?x=1&y) a@b.org"},
		{convertSlack, "<@U1> <@U2|old> <#C1|general> <!channel> <!subteam^S1|@ops>", "@ada @old #general @channel @ops"},
		{convertSlack, "&lt;@U1&gt; \uFDD0@U1\uFDD1x\uFDD2", "<@U1> @U1x"},
		{convertSlack, "a<b> <std::x> <!date^1^{date} at {time}|today>", "a<b> <std::x> today"},
		{convertSlack, ":+1::skin-tone-3: :ourlogo:", "👍 :ourlogo:"},
		{convertSlack, "<https://files.slack.com/a.png?t=xoxe-1-2>", "https://files.slack.com/a.png"},
		{convertMattermost, "*a* **b** 2*3*4 `*c*`", "_a_ *b* 2*3*4 `*c*`"},
		{convertSlack, "~a~ ~b~ ~c~ (~d~) *~e~* a~b,(~c~) 好~的~", "~~a~~ ~~b~~ ~~c~~ (~~d~~) *~~e~~* a~b,(~~c~~) 好~的~"},
		{convertSlack, "`<https://a.org/x|docs>` <tel:5551234|555-1234>", "`docs (https://a.org/x)` 555-1234"},
		{convertMattermost, "*a* *b* *c*\n*d*, *e* **f** **g** **h**", "_a_ _b_ _c_\n_d_, _e_ *f* *g* *h*"},
		{convertMattermost, `*snake_case* *"a"* *@u1* “*b*” ~~*c*~~`, `_snake_case_ _"a"_ _@ada_ “_b_” ~~_c_~~`},
		{convertMattermost, "*use `x` here* **a *b* c** ***d***", "_use `x` here_ *a _b_ c* ***d***"},
		{convertMattermost, "* a\n* count(*), sum(*) -name '*a*' \\*b\\*", "* a\n* count(*), sum(*) -name '*a*' \\*b\\*"},
		{convertMattermost, "~~~\n*a* @u1\n~~~\n```b\n``` ```c```", "~~~\n*a* @u1\n~~~\n```\nb\n```\n```\nc\n```"},
		{convertMattermost, "https://a.org/@u1 (@u1)", "https://a.org/@u1 (@ada)"},
		{convertMattermost, "x@u1.org @U1. ```go\nf(@u1)```", "x@u1.org @ada. \n```go\nf(@u1)\n```"},
	} {
		user := func(id string) string { return map[string]string{"U1": "ada", "u1": "ada"}[id] }
		if got := ReplaceMentions(c.convert(c.text), user, func(string) string { return "" }); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}

// fuzzReader replaces one file of a sample. The reader must not panic, and must count every entry.
func fuzzReader(f *testing.F, format string, names ...string) {
	export := samples()[format]
	for i, name := range names {
		f.Add(uint8(i), export[name])
	}
	f.Fuzz(func(t *testing.T, file uint8, content string) {
		path := export.With(sourcetest.Export{names[int(file)%len(names)]: content}).Zip(t)
		if _, err := read(t, format, path); err != nil && !strings.Contains(err.Error(), `"`) && !strings.Contains(err.Error(), "export") {
			t.Errorf("the error names no file: %v", err)
		}
	})
}

func FuzzSlack(f *testing.F) {
	fuzzReader(f, Slack, "general/2020-09-13.json", "channels.json", "users.json")
}

func FuzzDiscord(f *testing.F) {
	fuzzReader(f, Discord, "general [100].json", "general [100] [part 2].json", "thread [201].json")
}

func FuzzMattermost(f *testing.F) { fuzzReader(f, Mattermost, "import.jsonl") }
