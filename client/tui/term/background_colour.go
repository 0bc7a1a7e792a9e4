package term

import (
	"bytes"
	"regexp"
	"strconv"

	"github.com/gdamore/tcell/v2"
)

// backgroundReply matches the terminal's reply, such as rgb:ffff/ffff/ffff.
var backgroundReply = regexp.MustCompile(`\x1b]11;rgb:([0-9a-fA-F]{1,4})/([0-9a-fA-F]{1,4})/([0-9a-fA-F]{1,4})(\a|\x1b\\)`)

// extractBackground removes the terminal's reply from the input, and passes the colour to the program.
func (k *Keyboard) extractBackground(read []byte) []byte {
	if k.OnBackground == nil {
		return read
	}
	m := backgroundReply.FindSubmatchIndex(read)
	if m == nil {
		return read
	}
	part := func(i int) int32 {
		digits := read[m[2*i]:m[2*i+1]]
		v, _ := strconv.ParseInt(string(digits), 16, 32) // validated by the regular expression
		return int32(v * 255 / (1<<(4*len(digits)) - 1))
	}
	k.OnBackground(tcell.NewRGBColor(part(1), part(2), part(3)))
	k.OnBackground = nil // only one reply is expected
	return append(bytes.Clone(read[:m[0]]), read[m[1]:]...)
}
