package parts

import (
	"regexp"
	"strings"

	"positivity-exchange/comms/textformat"
)

// fence opens and closes a code block.
const fence = "```"

// language matches what may follow an opening fence: a language name or nothing.
var language = regexp.MustCompile(`^ *[\w+#.-]{0,32}$`)

// fenceTracker tracks the fenced code blocks of a text that is supplied in pieces.
type fenceTracker struct {
	block string // opening line of the block in which the last line starts; "" outside a block
	line  string // the last line, if it is incomplete
}

// add adds the next piece of the text.
func (b *fenceTracker) add(piece string) {
	piece, b.line = b.line+piece, ""
	if !strings.Contains(piece, fence) { // Fast path for most texts.
		b.line = piece[strings.LastIndexByte(piece, '\n')+1:]
		return
	}
	for line := range strings.Lines(piece) {
		if !strings.HasSuffix(line, "\n") {
			b.line = line
			return
		}
		b.block = blockAfter(b.block, line)
	}
}

// opening returns the opening line of the block that is still open at the end of the text, or "".
func (b *fenceTracker) opening() string { return blockAfter(b.block, b.line) }

// blockAfter returns the opening line of the block that is open after line, given the one that is open before it.
func blockAfter(block, line string) string {
	content := strings.TrimRight(line, " \n")
	switch {
	case !textformat.IsInBlockAfter(line, block != ""):
		return ""
	case block != "":
		return block
	case language.MatchString(content[len(fence):]):
		return content + "\n"
	}
	return fence + "\n" // The code starts on the fence's line.
}
