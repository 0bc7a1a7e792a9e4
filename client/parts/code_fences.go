package parts

import (
	"regexp"
	"strings"
)

// fence opens and closes a code block. Package markup applies the same rules.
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
	if block == "" {
		rest, opens := strings.CutPrefix(content, fence)
		switch {
		case !opens:
			return ""
		case language.MatchString(rest):
			return content + "\n"
		}
		block, content = fence+"\n", rest // The code starts on the fence's line.
	}
	if strings.HasSuffix(content, fence) {
		return ""
	}
	return block
}
