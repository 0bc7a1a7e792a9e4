package canvas

import (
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
