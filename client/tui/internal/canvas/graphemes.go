package canvas

import (
	"iter"

	"github.com/rivo/uniseg"
)

// Clusters iterates over the grapheme clusters (user-perceived characters) of text and their widths in columns. ASCII
// bypasses the Unicode tables, which would otherwise dominate drawing time.
func Clusters(text string) iter.Seq2[string, int] {
	return func(yield func(cluster string, columns int) bool) {
		for len(text) > 0 {
			cluster, columns := text[:1], 1
			if !startsWithASCII(text) {
				cluster, _, columns, _ = uniseg.FirstGraphemeClusterInString(text, -1)
			}
			if !yield(cluster, columns) {
				return
			}
			text = text[len(cluster):]
		}
	}
}

// startsWithASCII reports whether text starts with a printable ASCII character that is a complete cluster. A
// following ASCII character never combines with it, but other characters may.
func startsWithASCII(text string) bool {
	return text[0] >= ' ' && text[0] <= '~' && (len(text) == 1 || text[1] < 0x80)
}

// TextWidth returns the width of text in columns.
func TextWidth(text string) (width int) {
	for _, columns := range Clusters(text) {
		width += columns
	}
	return width
}
