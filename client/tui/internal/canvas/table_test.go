package canvas

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"
)

func TestTableColumnsAreAlignedAndWrapped(t *testing.T) {
	const table = "| Name | Use |\n|-|-|\n| **日本** | reads all rooms |\n| `px` | - |\nend"
	for width, want := range map[int]string{
		40: "Name   Use\n──────────────────────\n日本   reads all rooms\npx     -\nend",
		16: "Name   Use\n────────────────\n日本   reads all\n       rooms\npx     -\nend",
		10: "Name|Use\n日本|reads\nall rooms\npx|-\nend",
	} {
		var lines []string
		for _, row := range WrapCells(Theme{}.Styled(table, tcell.StyleDefault, 1, ""), width) {
			line := ""
			for _, c := range row {
				line += c.Text
			}
			lines = append(lines, strings.TrimRight(line, " "))
		}
		if got := strings.Join(lines, "\n"); got != want {
			t.Errorf("%d columns:\n%s\nwant\n%s", width, got, want)
		}
	}
}
