package term

import (
	"bytes"
	"regexp"
	"slices"
	"time"
	"unicode"
)

// Input that arrives at once was pasted without marks, or typed while a link stalled. Its speed cannot tell which, and
// neither can earlier pastes: tmux marks only some. This file decides by the content where it can, and otherwise passes
// the doubt on to the program.

const (
	// Like RetractionRune, these keys are noncharacters.
	BurstRune    = '\ufdd0' // the following lines were either typed or pasted
	EscOrAltRune = '\ufdd1' // either the Esc key, or Alt for the following key
	// EscOrAltInTextRune is EscOrAltRune before a character that may begin a text, because more typing follows it.
	EscOrAltInTextRune = '\ufdd2'

	burstWait = 5 * time.Millisecond  // input that follows this quickly belongs to the same burst
	pasteWait = 30 * time.Millisecond // maximum gap between two chunks of a paste

	// Users do not type more during a stall.
	maxTypedLines = 20
	maxTypedBytes = 4096
)

var (
	// textAfterLine matches the end of a non-empty line that is directly followed by text.
	textAfterLine = regexp.MustCompile(`[^\r\n][\r\n]+[\t\x20-\x7e\x80-\x{10ffff}]`)

	// typedKey matches Backspace, shortcuts and cursor keys, but no white space, bell or colour, which copied text can have.
	typedKey = regexp.MustCompile(`[\x01-\x06\x08\x0b\x0e-\x1a\x1f\x7f]|\x1b(?:[^\[\]()\\]|\[[\d:;]*[A-DFHZa-du~^$_])`)

	// escapeBeforeEscape matches an ESC that cannot mean Alt for what follows: only rxvt and PuTTY prefix a sequence with ESC
	// for Alt, and only that of a cursor, editing or function key.
	escapeBeforeEscape = regexp.MustCompile(`\x1b(\x1b(?:[^\[O]|\[(?:200~|[<IOZ]|\d+[;:u])))`)

	// escapeBeforeKey matches an ESC that starts no sequence.
	escapeBeforeKey = regexp.MustCompile(`\x1b([^\x1b\t\[\]\\OX^_]|O[GJ-LNT-We-i]|\x1b[\[O])`)

	// markBeforeText matches EscOrAltRune before a character, and a further character, Enter, Tab or Backspace.
	markBeforeText = regexp.MustCompile(`\x{fdd1}([\pL\pN\pP\pS][\pL\pN\pP\pS \r\t\x7f])`)
)

// frameBurst completes and marks the burst that a read begins or continues.
func (k *Keyboard) frameBurst(read []byte) []byte {
	if time.Since(k.lastTextAt) >= burstWait {
		k.lastText = nil
	}
	read = markBurst(k.lastText, k.extractWheel(k.readBurst(read)))
	k.lastText, k.lastTextAt = nil, time.Now()
	if !bytes.ContainsFunc(read, unicode.IsControl) {
		k.lastText = read
	}
	return read
}

// readBurst appends the rest of a burst. Ordinary characters mean the same in any case, and do not wait.
func (k *Keyboard) readBurst(read []byte) []byte {
	continues := bytes.ContainsAny(read, "\r\n") || typedKey.Match(read)
	for continues && !k.inPaste {
		wait := burstWait
		if len(read) > maxTypedBytes || textAfterLine.Match(read) {
			wait = pasteWait
		}
		read, continues = k.readMore(read, wait)
	}
	return read
}

// markBurst adds paste marks to a burst that was pasted, and BurstRune to one that may have been. start is the text
// of the same burst that the program already has.
func markBurst(start, read []byte) []byte {
	if bytes.Contains(read, []byte(pasteBegins)) {
		return read
	}
	pasted, keys, endsPaste := bytes.Cut(read, []byte(pasteEnds)) // The paste has resumed after Ctrl-C.
	lines := len(textAfterLine.FindAllIndex(slices.Concat(start, read), maxTypedLines)) + 1
	hasKeys := typedKey.Match(read)
	isHuge := lines > 1 && len(read) > maxTypedBytes
	switch {
	case endsPaste, isHuge && !hasKeys, lines > maxTypedLines && (isHuge || !hasKeys):
		return slices.Concat([]byte(pasteBegins), withoutEscapes(pasted), []byte(pasteEnds), keys)
	case lines == 1, lines <= maxTypedLines && hasKeys:
		return read
	}
	return append([]byte(string(BurstRune)), read...)
}

// separateEscapes keeps the Esc key from merging with the next key of a burst. If nothing else has arrived, the two are
// one key with Alt.
func separateEscapes(read []byte) []byte {
	read = escapeBeforeEscape.ReplaceAll(read, []byte(escapeKey+"$1"))
	if oneAltKey.Match(read) {
		return read
	}
	read = escapeBeforeKey.ReplaceAll(read, []byte(string(EscOrAltRune)+"$1"))
	return markBeforeText.ReplaceAll(read, []byte(string(EscOrAltInTextRune)+"$1"))
}

var oneAltKey = regexp.MustCompile(`(?s)^\x1b(?:\x1b[\[O]\d*)?.$`)
