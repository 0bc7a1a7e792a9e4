package plan

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

const sample = "source ID\tsource name\temail\tpx name\taction\tnote\n" +
	"server:access\t\t\t\tprivate\t\n" +
	"user:1519311536839983195\tJosé\tjose@example.org\tjose\tmerge\t\n" +
	"user:U2\tbond\t\tname:007\tblock\tbot\n" +
	"channel:team/dev\tdev\t\tdev\tprivate:jose redate\t\n" +
	"channel:C2\told\t\told\tskip\t\n" +
	"channel:C3\tnew\t\tnew\t?\tchoose\n"

// choicesOf returns everything in a plan that affects an import.
func choicesOf(p *Plan) (choices []string) {
	for _, l := range p.Lines {
		choices = append(choices, fmt.Sprint(key(l.Kind, l.ID), " ", l.Name, " ", l.Action))
	}
	slices.Sort(choices)
	return choices
}

// eachRow returns the sample with each row's cells changed.
func eachRow(separator string, change func(cells []string) []string) string {
	var b strings.Builder
	for line := range strings.Lines(sample) {
		b.WriteString(strings.Join(change(strings.Split(strings.TrimSuffix(line, "\n"), "\t")), separator) + "\n")
	}
	return b.String()
}

func TestPlanIsReadHoweverItWasSaved(t *testing.T) {
	want := []string{
		"channel:c2 old skip", "channel:c3 new ?", "channel:team/dev dev private:jose redate", "server:access  private",
		"user:1519311536839983195 jose merge", "user:u2 007 block",
	}
	same := func(cells []string) []string { return cells }
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(sample)
	legacy, _ := charmap.Windows1252.NewEncoder().String(sample)
	for name, text := range map[string]string{
		"unchanged":         sample,
		"byte order mark":   "\ufeff" + sample,
		"CR LF":             strings.ReplaceAll(sample, "\n", "\r\n"),
		"CR":                strings.ReplaceAll(sample, "\n", "\r"),
		"UTF-16":            utf16,
		"Windows-1252":      legacy,
		"commas":            eachRow(",", same),
		"semicolons":        "sep=;\n" + eachRow(";", same),
		"padded":            eachRow(" , ", same),
		"title, empty rows": "Our plan\t\t\n\n" + sample + "\t\t\t\t\t\n",
		"upper case":        strings.ToUpper(sample),
		"repeated":          sample + sample,
		"sorted":            strings.Join(slices.Sorted(strings.Lines(sample)), ""),
		"quoted":            eachRow(",", func(cells []string) []string { return []string{`"` + strings.Join(cells, `","`) + `"`} }),
		"columns reversed":  eachRow("\t", func(cells []string) []string { slices.Reverse(cells); return cells }),
		"column added":      eachRow("\t", func(cells []string) []string { return append([]string{"x"}, cells...) }),
	} {
		p, err := Parse([]byte(text))
		if err == nil {
			p, err = Parse(p.Bytes())
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := choicesOf(p); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestUnclearPlanIsRejectedWithTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"PK\x03\x04":                                                     "workbook",
		strings.ReplaceAll(sample, "\t", " "):                            "no line has the headings",
		strings.Replace(sample, "name:007", "7", 1):                      `line 4: a spreadsheet may have changed the name "7"`,
		strings.Replace(sample, "\told\tskip", "\t01-Dec\tskip", 1):      "a spreadsheet may have changed",
		strings.Replace(sample, "skip", "skipp", 1):                      `line 6: "skipp" is not an action for a channel`,
		strings.Replace(sample, "merge", "skip", 1):                      "not an action for a user",
		strings.Replace(sample, "private:jose", "private", 1):            "private:OWNER",
		strings.Replace(sample, "\tbond", "\t\"bond", 1):                 "quotation mark is not closed",
		strings.Replace(sample, "user:1519311536839983195", "2E+18", 1):  "is not a source ID",
		strings.Replace(sample, "channel:C2\told\t\t", "channel:C2 ", 1): "is not a source ID",
		strings.Replace(sample, "\tnote", "\taction", 1):                 "two columns",
		sample + "channel:C2\t\t\told\timport\n":                         "two lines",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestSourceNamesCannotBecomeFormulasOrLines(t *testing.T) {
	var p Plan
	l := p.Add(User, "a b\tc")
	l.SourceName, l.Name, l.Action.Verb = "=1+1\nuser:U9\t\"", "dec-1", Import
	want := "user:a%20b%09c\t'=1+1 user:U9\t\tname:dec-1\timport\t\n"
	if got := string(p.Bytes()); !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the line %q", got, want)
	}
}

// FuzzParse checks that saving a plan never changes its choices.
func FuzzParse(f *testing.F) {
	f.Add([]byte(sample))
	f.Fuzz(func(t *testing.T, file []byte) {
		p, err := Parse(file)
		if err != nil {
			return
		}
		saved := p.Bytes()
		again, err := Parse(bytes.Clone(saved))
		if err == nil && !slices.Equal(choicesOf(again), choicesOf(p)) {
			t.Errorf("%q was saved as %q", file, saved)
		}
	})
}
