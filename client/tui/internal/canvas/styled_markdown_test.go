package canvas

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"
)

func TestStyledRendersMarkdown(t *testing.T) {
	want := map[string]tcell.AttrMask{
		"a": tcell.AttrBold, "b": tcell.AttrBold | tcell.AttrItalic, "c": tcell.AttrStrikeThrough, "d": tcell.AttrDim,
	}
	text := ""
	for _, cell := range (Theme{}).Styled("**a _b_** ~~c~~ x_y\n> d", tcell.StyleDefault, 1, "") {
		text += cell.Text
		if _, _, attrs := cell.Style.Decompose(); cell.Text != " " && attrs != want[cell.Text] {
			t.Errorf("%q has the attributes %b, want %b", cell.Text, attrs, want[cell.Text])
		}
	}
	if text != "a b c x_y\n│ d" {
		t.Errorf("the text is %q", text)
	}
}

func textOf(cells []Cell) (text string) {
	for _, cell := range cells {
		text += cell.Text
	}
	return text
}

func TestListItemsWrapBelowTheirText(t *testing.T) {
	got := ""
	for _, row := range WrapCells((Theme{}).Styled("to do\n- one two three\n\n10. four five\nsix seven eight", tcell.StyleDefault, 1, ""), 10) {
		got += textOf(row) + "|"
	}
	if want := "to do|• one two|  three||10. four|    five|six seven|eight|"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLinksKeepTheirWholeURL(t *testing.T) {
	cells := (Theme{}).Styled("[plan](https://e.org/a)", tcell.StyleDefault, 1, "")
	if got := textOf(cells); got != "plan (https://e.org/a)" {
		t.Errorf("the text is %q", got)
	}
	if style := *cells[0].Style; style != *cells[6].Style || style == tcell.StyleDefault {
		t.Error("the label does not have the hyperlink of its URL")
	}
	if got := textOf(ShortenCells(cells, 9)); got != "plan (ht…" {
		t.Errorf("shortened to %q", got)
	}
}

func TestReferenceAt(t *testing.T) {
	cells, got := (Theme{}).Styled("日 *#go* `@a` @b", tcell.StyleDefault, 1, ""), ""
	for column := -1; column < 13; column++ {
		r := ReferenceAt(cells, column)
		got += r.Room + r.User + ","
	}
	if want := ",,,,go,go,go,,,,,b,b,,"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyTheGivenNamesAreBold(t *testing.T) {
	cells, got := (Theme{}).Styled("日 @Ada `@ada` @adam", tcell.StyleDefault, 1, ""), ""
	for _, c := range MarkMentions(cells, []string{"ada"}) {
		if *c.Style == tcell.StyleDefault.Bold(true) {
			got += c.Text
		}
	}
	if got != "@Ada" {
		t.Errorf("%q is bold, want @Ada", got)
	}
}

func TestLongURLIsNotCopiedForEachCell(t *testing.T) {
	theme, url := NewTheme("auto", 16, tcell.ColorDefault), "https://example.org/"+strings.Repeat("x", 2000)
	if got := testing.AllocsPerRun(1, func() { theme.Styled(url, theme.Plain, 1, "") }); got > 200 {
		t.Errorf("got %.0f allocations, want at most 200", got)
	}
}
