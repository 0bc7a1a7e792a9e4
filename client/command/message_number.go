package command

import (
	"strings"

	"positivity-exchange/client/command/syntax"
)

// messageNumber parses an argument that is a message number, with or without "#". Without an argument, it returns
// fallback.
func messageNumber(args string, fallback uint64) (seq uint64, ok bool) {
	if args == "" {
		return fallback, true
	}
	seq, rest := syntax.CutNumber("#" + strings.TrimPrefix(args, "#"))
	return seq, seq != 0 && rest == ""
}
