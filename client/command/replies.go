package command

import (
	"fmt"
	"strings"

	"positivity-exchange/client/command/syntax"
)

// runReplies lists the replies to the message with the given number, or to the selected message.
func runReplies(p Program, line syntax.Parsed) bool {
	seq := p.State().Chosen
	if line.Args != "" {
		var rest string
		if seq, rest = syntax.CutNumber("#" + strings.TrimPrefix(line.Args, "#")); rest != "" {
			seq = 0
		}
	}
	if seq == 0 {
		p.Say("usage: /replies #NUMBER, or select a message first")
		return false
	}
	return p.Search(fmt.Sprintf("replies:%d", seq), false)
}
