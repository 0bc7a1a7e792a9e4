// Package termtest shows tests what a terminal displays. Only tests may import the package.
package termtest

import (
	"regexp"
	"strconv"
	"strings"

	"positivity-exchange/client/tui/internal/canvas"
)

// sequence matches cursor movements, capturing row and column, and all other escape sequences.
var sequence = regexp.MustCompile(`\x1b(?:\[(?:(\d+);(\d+))?H|\[[<-?]?[\d;]*[ $]?[@-~]|\][^\a\x1b]*(?:\a|\x1b\\)|\(B|[=>])`)

// Screen returns the text that a terminal displays after the full-screen client's output. Searching the output itself
// is unreliable: the client sends only the cells that have changed, so a cursor movement can split any text.
func Screen(output string, columns, rows int) string {
	type position struct{ x, y int }
	cells, cursor := map[position]string{}, position{}
	for output != "" {
		text, match := output, sequence.FindStringSubmatch(output)
		if match != nil {
			text, output, _ = strings.Cut(output, match[0])
		}
		for cluster, width := range canvas.Clusters(text) {
			cells[cursor] = cluster
			if width == 2 {
				delete(cells, position{cursor.x + 1, cursor.y})
			}
			cursor.x += width
		}
		switch {
		case match == nil:
			output = ""
		case match[1] != "":
			row, _ := strconv.Atoi(match[1])
			column, _ := strconv.Atoi(match[2])
			cursor = position{column - 1, row - 1}
		case match[0] == "\x1b[H":
			cursor = position{}
		case match[0] == "\x1b[2J":
			clear(cells)
		}
	}
	var screen strings.Builder
	for y := range rows {
		var line strings.Builder
		for x := range columns {
			line.WriteString(cells[position{x, y}])
		}
		screen.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	return screen.String()
}
