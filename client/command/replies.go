package command

import (
	"fmt"

	"positivity-exchange/client/command/syntax"
)

// runReplies lists the replies to the message with the given number, or to the selected message.
func runReplies(p Program, line syntax.Parsed) bool {
	seq, ok := messageNumber(line.Args, p.State().Chosen)
	if !ok || seq == 0 {
		p.Say("usage: /replies #NUMBER, or select a message first")
		return false
	}
	return p.Search(fmt.Sprintf("replies:%d", seq), false)
}
