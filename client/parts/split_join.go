package parts

import (
	"strings"
	"unicode/utf8"

	"github.com/rivo/uniseg"

	"positivity-exchange/comms"
)

// continuation is appended to a part that ends in the middle of a line.
//
// Text is normally split at newlines, which the parts omit. A part that starts inside a code block also repeats the
// block's opening line. The continuation mark and the repeated line make a part readable by itself, and join removes
// both.

const continuation = "…"

// Cut splits text into parts. It returns just the text if that fits into one message.
func Cut(text string) []string { return CutAfter("", text) }

// CutAfter is like Cut, but prepends before to the first part. The prefix is not part of the text; an example is the
// reference at the start of a reply.
func CutAfter(before, text string) []string {
	texts := []string{text}
	if len(before)+len(text) > comms.MaxContent {
		texts = split(text, splitPoints(text, partSize))
	}
	texts[0] = before + texts[0]
	return texts
}

// Join reassembles the text from the parts returned by Cut.
func Join(texts []string) string {
	text, _ := join(texts)
	return text
}

// splitPoints returns the end offsets of parts of at most limit bytes.
func splitPoints(text string, limit int) (ends []int) {
	at := 0
	for len(text)-at > limit {
		if i := strings.LastIndexByte(text[at:at+limit], '\n'); i >= limit/2 {
			at += i + 1
		} else {
			at += SplitPoint(text[at:], limit)
		}
		ends = append(ends, at)
	}
	return append(ends, len(text))
}

// SplitPoint returns the offset at which to split a text longer than limit, so that the first part has at most limit
// bytes. It splits after whitespace if possible, and otherwise between grapheme clusters.
func SplitPoint(text string, limit int) int {
	if i := strings.LastIndexAny(text[:limit], " \t"); i >= limit/2 {
		return i + 1
	}
	start := limit - 256 // Scan only the last 256 bytes; a grapheme cluster is rarely longer.
	for !utf8.RuneStart(text[start]) {
		start++
	}
	at := start
	for rest, state := text[start:], -1; len(rest) > 0; {
		var character string
		character, rest, _, state = uniseg.FirstGraphemeClusterInString(rest, state)
		if at+len(character) > limit {
			break
		}
		at += len(character)
	}
	if at == start { // One grapheme cluster fills the scanned bytes: split it between runes.
		for at = limit; !utf8.RuneStart(text[at]); {
			at--
		}
	}
	return at
}

// split returns the parts of text that end at the given offsets.
func split(text string, ends []int) (texts []string) {
	code, from := fenceTracker{}, 0
	for i, to := range ends {
		piece := text[from:to]
		part, isLine := strings.CutSuffix(piece, "\n")
		switch {
		case i == len(ends)-1:
			part = piece
		case !isLine, part == "", strings.HasSuffix(part, continuation):
			part = piece + continuation
		}
		texts = append(texts, code.opening()+part)
		code.add(piece)
		from = to
	}
	return texts
}

// join returns the reassembled text and the end offset of each part in it.
func join(texts []string) (text string, ends []int) {
	var joined strings.Builder
	var code fenceTracker
	for i, part := range texts {
		piece := strings.TrimPrefix(part, code.opening())
		if i < len(texts)-1 {
			within := false
			if piece, within = strings.CutSuffix(piece, continuation); !within {
				piece += "\n"
			}
		}
		joined.WriteString(piece)
		code.add(piece)
		ends = append(ends, joined.Len())
	}
	return joined.String(), ends
}
