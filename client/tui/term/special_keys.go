package term

import (
	"regexp"
	"strings"
)

// tcell decodes the keys of all terminals with one table, which lacks some and mistakes others. This file rewrites those.

// tcell switches the keypad to application mode, in which PuTTY sends its /, * and - as F2, F3 and F4. So px keeps it
// numeric, except in tmux, which would then send the keypad's Enter as Ctrl-J. tmux sets its own terminal's mode regardless.
const applicationKeypad, numericKeypad = "\x1b=", "\x1b>"

var specialKeyRewrites = []struct {
	sent *regexp.Regexp
	as   string
}{
	{regexp.MustCompile(`\x1b\[(\d\d?)\$`), "\x1b[$1;2~"},             // rxvt: Shift with an editing key; it would swallow the next key
	{regexp.MustCompile(`\x1bO(?:1;)?(\d+)([A-Z])`), "\x1b[1;$1$2"},   // xterm: modifiers in application mode
	{regexp.MustCompile(`\x1b\[574(?:2[7-9]|[3-5]\d)(?:;\d+)?u`), ""}, // kitty: the keypad's 5, media and modifier keys
}

// applicationKeys has rxvt's arrows with Ctrl, and the keypad of a terminal that stays in application mode.
var applicationKeys = strings.NewReplacer(
	"\x1bOa", "\x1b[1;5A", "\x1bOb", "\x1b[1;5B", "\x1bOc", "\x1b[1;5C", "\x1bOd", "\x1b[1;5D",
	"\x1bOp", "0", "\x1bOq", "1", "\x1bOr", "2", "\x1bOs", "3", "\x1bOt", "4",
	"\x1bOu", "5", "\x1bOv", "6", "\x1bOw", "7", "\x1bOx", "8", "\x1bOy", "9",
	"\x1bOj", "*", "\x1bOk", "+", "\x1bOm", "-", "\x1bOn", ".", "\x1bOo", "/", "\x1bOX", "=", "\x1bOM", "\r",
	"\x1bOl", "", // a comma in xterm, but a plus in PuTTY
)

func rewriteSpecialKeys(read []byte) []byte {
	for _, rewrite := range specialKeyRewrites {
		read = rewrite.sent.ReplaceAll(read, []byte(rewrite.as))
	}
	return []byte(applicationKeys.Replace(string(read)))
}
