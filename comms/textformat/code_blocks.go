package textformat

import (
	"regexp"
	"strings"

	"positivity-exchange/resources/contain"
)

// This file decides where code blocks begin and end, for the display, for mentions and for the parts of long messages. The
// page needs the rule at each key, and has a copy in client/web/static/code_blocks.js.

const fence = "```"

var (
	// backticks matches a possible fence.
	backticks = regexp.MustCompile(fence + "+")

	// oneWord matches a single word or nothing, which is too little to open a block on the last line.
	oneWord = regexp.MustCompile(`^[ \t]*[\w+#.-]*$`)

	// languageName and continuedCode match text after backticks that makes them a part of the code.
	languageName  = regexp.MustCompile(`^\w[\w+#-]*$`)
	continuedCode = regexp.MustCompile(`^[\w"']`)
)

// IsInBlockAfter reports whether a code block is open after a line, given whether one was open before it.
func IsInBlockAfter(line string, wasInBlock bool) bool {
	code := strings.TrimRight(line, blanks)
	if !wasInBlock {
		var opens bool
		if code, opens = cutOpeningFence(code); !opens {
			return false
		}
	}
	return closingFence(code) == nil
}

// cutOpeningFence reports whether a line opens a block, and returns the rest of it. A line that continues after a second
// fence is prose with inline code.
func cutOpeningFence(line string) (rest string, opens bool) {
	rest, opens = strings.CutPrefix(line, fence)
	second := backticks.FindStringIndex(rest)
	return rest, opens && (second == nil || second[1] == len(rest))
}

// closingFence returns the offsets of the fence that ends a block in one of its lines, or nil. Prose may follow a fence that
// starts the line or touches the code. Other backticks are code, as in a string or in a nested block's opening line.
func closingFence(line string) []int {
	for _, run := range backticks.FindAllStringIndex(line, -1) {
		before, after := line[:run[0]], line[run[1]:]
		startsLine := strings.TrimLeft(before, blanks) == ""
		touchesCode := strings.TrimRight(before, blanks) == before && !startsLine
		switch {
		case after == "", startsLine && !languageName.MatchString(after), touchesCode && !continuedCode.MatchString(after):
			return []int{run[1] - len(fence), run[1]}
		}
	}
	return nil
}

// findCodeBlocks returns which bytes of text are in fenced code blocks, including the fences, and marks the fences in drop.
// An unclosed block extends to the end of the text. A fence that opens a block on the last line is displayed literally,
// and so are the fences of a text that has nothing else.
func findCodeBlocks(text string, drop []bool) (code []bool, fences []Fence) {
	code = make([]bool, len(text)+1)
	inside, at, kept := false, 0, false // at is the line's offset; kept is whether any line has visible content
	lastContent := len(strings.TrimRight(text, blanks))
	for line := range strings.Lines(text) {
		begin, end := at, at+len(line)
		at = end
		content := strings.TrimRight(line, blanks)
		if !inside && strings.HasPrefix(content, `\`+fence) {
			drop[begin] = true
		}
		rest, opens := cutOpeningFence(content)
		if opens && !inside && (end < lastContent || !oneWord.MatchString(rest)) {
			inside = true
			if isFenceLabel(rest) {
				mark(drop[begin:end])
				mark(code[begin:end])
				if name := strings.TrimSpace(rest); name != "" {
					fences = append(fences, Fence{end, end, strings.ToLower(name)})
				}
				continue
			}
			mark(drop[begin : begin+len(fence)]) // The code starts on the fence's line.
			begin, content = begin+len(fence), rest
		}
		if !inside {
			kept = kept || content != ""
			continue
		}
		codeEnd, blockEnd := end, end
		if closing := closingFence(content); closing != nil {
			before, after := content[:closing[0]], content[closing[1]:]
			inside, codeEnd = false, begin+len(before)
			fenceEnd := begin + closing[1]
			if after != "" {
				blockEnd = fenceEnd
			}
			if before == "" { // No empty line remains, and no space before the prose.
				fenceEnd = end - len(strings.TrimLeft(text[fenceEnd:end], blanks))
			}
			mark(drop[codeEnd:fenceEnd])
			content = before + after
		}
		mark(code[end-len(line) : blockEnd])
		if n := len(fences); n > 0 && fences[n-1].To == begin {
			fences[n-1].To = codeEnd
		}
		kept = kept || content != ""
	}
	if !kept {
		clear(drop)
		return make([]bool, len(text)+1), nil
	}
	last := len(text) - 1
	for drop[last] {
		last--
	}
	if text[last] == '\n' && last < len(text)-1 { // Drop the newline before a final closing fence.
		drop[last] = true
	}
	return code, fences
}

// TrimOpenFence removes the last line from the start of a folded message if that line opens a code block. Without the
// code, the fence would be displayed.
func TrimOpenFence(start string) (trimmed string) {
	defer contain.Recover(func() { trimmed = start })
	continued := start + "\ncode"
	drop := make([]bool, len(continued)+1)
	if code, _ := findCodeBlocks(continued, drop); drop[len(start)] && code[len(start)+1] {
		return start[:max(0, strings.LastIndexByte(start, '\n'))]
	}
	return start
}
