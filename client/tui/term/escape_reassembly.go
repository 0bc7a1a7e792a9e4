package term

import (
	"bytes"
	"regexp"
	"time"
)

// Terminals send special keys, paste marks and replies to queries as escape sequences, and a slow link can split one at
// any byte. This file reassembles them by their syntax, however long the rest takes.
//
// Only ESC and "ESC ]" are ambiguous, since they are also the keys Esc and Alt-]. They are delivered as keys after a
// short wait. If the rest of a known sequence follows later, the key is retracted and the whole sequence is delivered.

const (
	// The terminal sends pasted text between these two sequences (bracketed paste), here called paste marks.
	pasteBegins = "\x1b[200~"
	pasteEnds   = "\x1b[201~"

	// escapeKey is Esc in a form that tcell does not hold back on a timer of its own.
	escapeKey = "\x1b[27u"

	// retraction tells the program that the previous key was the start of a sequence. It arrives as RetractionRune,
	// a Unicode noncharacter that no keyboard produces.
	retraction     = "\x1b[65535u"
	RetractionRune = '\uffff'
)

const (
	altWait        = 50 * time.Millisecond  // a character that follows ESC this soon was pressed with Alt
	introducerWait = 300 * time.Millisecond // how long a further part of a split sequence is held for the rest
	retractWindow  = 5 * time.Second        // how long an ambiguous key can still be retracted
	maxSequence    = 256                    // maximum length of an incomplete sequence in bytes; a longer one is passed on unchanged
)

var (
	// ambiguousEnd matches a trailing key that may be the start of a sequence.
	ambiguousEnd = regexp.MustCompile(`\x1b+$|\x1b\]$`)

	// incompleteEnd matches a trailing CSI sequence, SS3 sequence or colour reply that lacks its end. After a single
	// number, "$" is the end of a key of rxvt.
	incompleteEnd = regexp.MustCompile(`\x1b(?:\x1b?\[[0-?]*|\[\?[\d;]*\$|\[\[|\x1b?O[\d;]*|\]\d+(?:;[0-9a-fA-Frgb:;/#]*\x1b?)?)$`)

	// interruptAtEnd matches Ctrl-C as a byte, and in the encodings of kitty, xterm and Windows Terminal, if no text follows.
	interruptAtEnd = regexp.MustCompile(
		`(?:\x03|\x1b\[(?:(?:\d+:\d*:)?99;(?:5|69|133|197)u|27;5;(?:99|67)~|67;\d+;3;1;[\d;]*_))(?:[\x03\x11]|\x1b\[[\d:;]*[u~_])*$`)

	// knownStart matches input that starts with a sequence that terminals send, and incompleteStart input that may
	// become one. Both are narrow, because text that is typed after Esc, such as "[x]" or "OK", must stay text. For
	// the same reason, no text may follow a sequence of two characters, as in "[Draft]" or "OAuth".
	knownStart = regexp.MustCompile(`^\x1b(?:(?:\[[A-DFHIOZ]|O[A-DFHP-S])(?:$|\x1b)|` +
		`\[(?:\d\d?[$^@]|\[[A-E]|[<?>]?\d[\d:;]*\$?[A-FHMP-Scmtuy~_])|\]\d+;rgb)`)
	incompleteStart = regexp.MustCompile(`^\x1b(?:\[(?:\[|[<?>]?[\d:;]*|\?[\d;]*\$)|O|\](?:\d+(?:;(?:rg?)?)?)?)$`)
)

// framer holds the state for reassembling escape sequences that are split across reads.
type framer struct {
	inPaste   bool      // pasteBegins has arrived, but the sequence that ends the paste has not
	held      []byte    // incomplete sequence at the end of the last read
	ambiguous string    // the last input, if it was delivered as a key but may be the start of a sequence
	sentAt    time.Time // when the ambiguous key was delivered
}

// readFramed reads input that ends at a sequence boundary. Pasted text contains no ESC. The result may be empty.
func (k *Keyboard) readFramed() ([]byte, error) {
	read, err := k.readRaw(k.held)
	if err != nil {
		return nil, err
	}
	k.held = nil
	var framed []byte
	if start := k.ambiguous; start != "" && time.Since(k.sentAt) < retractWindow {
		var joined bool
		if read, joined = k.joinSplitSequence(start, read); joined {
			framed = append(framed, retraction...)
		}
	}
	k.ambiguous = ""
	for len(read) > 0 {
		mark := pasteBegins
		if k.inPaste {
			mark = pasteEnds
		}
		before, after, found := bytes.Cut(read, []byte(mark))
		switch {
		case found && k.inPaste:
			framed, read, k.inPaste = append(append(framed, withoutEscapes(before)...), mark...), after, false
		case found:
			framed, read, k.inPaste = append(append(framed, before...), mark...), after, true
		case k.inPaste && k.isInterrupted(read):
			text := withoutEscapes(interruptAtEnd.ReplaceAll(read, nil))
			framed, read = append(append(framed, text...), mark...), nil
			k.inPaste = false
		case k.inPaste:
			if i := bytes.LastIndexByte(read, '\x1b'); i >= 0 && bytes.HasPrefix([]byte(mark), read[i:]) {
				read, k.held = read[:i], read[i:]
			}
			framed, read = append(framed, withoutEscapes(read)...), nil
		default:
			var keys []byte
			keys, read = k.frameKeys(read)
			framed = append(framed, keys...)
		}
	}
	return k.extractBackground(framed), nil
}

// isInterrupted reports whether the user has pressed Ctrl-C in a paste whose end mark may be lost. A Ctrl-C that is part of
// the pasted text is followed by more input.
func (k *Keyboard) isInterrupted(read []byte) bool {
	return interruptAtEnd.Match(read) && (k.waitForInput == nil || !k.waitForInput(pasteWait))
}

// frameKeys handles input outside a paste, which may end in an incomplete escape sequence. It returns the keys that are
// complete, and any further input that it has read to tell a key from the start of a sequence.
func (k *Keyboard) frameKeys(read []byte) (keys, rest []byte) {
	if at := incompleteEnd.FindIndex(read); at != nil && at[1]-at[0] <= maxSequence {
		k.held = read[at[0]:]
		return read[:at[0]], nil
	}
	at := ambiguousEnd.FindIndex(read)
	if at == nil {
		return read, nil
	}
	keys, end := read[:at[0]:at[0]], read[at[0]:]
	if rest, arrived := k.readRawWithin(end, altWait); arrived {
		return keys, rest
	}
	start, key := "\x1b]", end
	if !bytes.HasSuffix(end, []byte("]")) {
		start, key = "\x1b", bytes.Repeat([]byte(escapeKey), len(end))
	}
	rest, arrived := k.readRawWithin(nil, time.Duration(k.escapeDelay.Load()))
	if !arrived {
		k.ambiguous, k.sentAt = start, time.Now()
		return append(keys, key...), nil
	}
	rest, joined := k.joinSplitSequence(start, rest)
	if joined {
		return keys, rest
	}
	return append(keys, key...), rest
}

// joinSplitSequence prepends start, the possible beginning of an escape sequence, to the input in read if together they
// form a known sequence. It may read further input to find out. A single character after Esc was typed.
func (k *Keyboard) joinSplitSequence(start string, read []byte) (all []byte, joined bool) {
	if start == "\x1b" && len(read) == 1 {
		return read, false
	}
	all = append([]byte(start), read...)
	for arrived := true; arrived && len(all) <= maxSequence && incompleteStart.Match(all); {
		all, arrived = k.readRawWithin(all, introducerWait)
	}
	if knownStart.Match(all) {
		return all, true
	}
	return all[len(start):], false
}

// readRaw returns before, followed by the result of one read of the terminal.
func (k *Keyboard) readRaw(before []byte) ([]byte, error) {
	read := append(make([]byte, 0, len(before)+1024), before...)
	n, err := k.Tty.Read(read[len(before):cap(read)])
	return read[:len(before)+n], err
}

// readRawWithin is readRaw with a timeout. It also reports false on a read error, which the next read returns again.
func (k *Keyboard) readRawWithin(before []byte, timeout time.Duration) (all []byte, arrived bool) {
	if timeout <= 0 || k.waitForInput == nil || !k.waitForInput(timeout) {
		return before, false
	}
	all, err := k.readRaw(before)
	return all, err == nil && len(all) > len(before)
}

func withoutEscapes(text []byte) []byte { return bytes.ReplaceAll(text, []byte{'\x1b'}, nil) }
