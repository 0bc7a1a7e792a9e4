package tui

import (
	"fmt"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/parts"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

const (
	previewFrom = 5                 // number of lines from which a paste needs confirmation
	maxPaste    = 4 * parts.MaxText // largest accepted paste in bytes; exceeds the message limit, so that the user can shorten a long paste
)

// pasteBuffer collects a bracketed paste, which the terminal sends as key presses between a start sequence and an end
// sequence.
type pasteBuffer struct {
	text    strings.Builder // the pasted text, truncated to maxPaste bytes
	size    int             // bytes of the whole paste
	afterCR bool            // the last key was a carriage return
}

// add appends the text of one key. Lines may end in CR, LF or CRLF.
func (p *pasteBuffer) add(e *tcell.EventKey) {
	secondHalf := p.afterCR && e.Key() == tcell.KeyCtrlJ
	p.afterCR = e.Key() == tcell.KeyEnter
	text := ""
	switch e.Key() {
	case tcell.KeyEnter, tcell.KeyCtrlJ:
		if !secondHalf {
			text = "\n"
		}
	case tcell.KeyTab:
		text = "\t"
	case tcell.KeyRune:
		text = string(e.Rune())
	}
	if p.size += len(text); p.size <= maxPaste {
		p.text.WriteString(text)
	}
}

func (a *app) pasteStarts() {
	a.paste = pasteBuffer{}
	a.st.Paste.Arriving = true
}

// pasteEnds inserts the pasted text literally, as one edit. A long paste is first previewed for confirmation.
func (a *app) pasteEnds() {
	text := strings.TrimRight(a.paste.text.String(), "\n") // copied lines usually end with a newline
	a.st.Paste.Arriving = false
	switch {
	case a.st.Page == state.PageConnect:
		a.insert(strings.Join(strings.Fields(truncateForField(text)), ""))
	case text == "":
	case a.queryInput() != nil:
		a.insert(textio.OneLine(truncateForField(text)))
	case a.paste.size > maxPaste:
		a.Say("paste rejected: too long (%d KiB, limit %d KiB). Split it or send a link", a.paste.size>>10, parts.MaxText>>10)
	case strings.Count(text, "\n")+1 >= previewFrom:
		a.st.Paste, a.st.Overlay = state.Paste{Text: text}, state.OverlayPreview
	default:
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return withPaste(in, text) })
	}
}

// withPaste inserts pasted text into a draft. It keeps a paste at the start of the draft from being taken for a slash
// command.
func withPaste(draft lineedit.Input, text string) lineedit.Input {
	if draft.Before() == "" {
		text = syntax.EscapePaste(text)
	}
	return draft.Paste(text)
}

// truncateForField truncates a paste to the longest text that a single-line field can use.
func truncateForField(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), comms.MaxSearchText)], "")
}

// handlePastePreviewKey inserts the previewed paste into the draft, or discards it.
func (a *app) handlePastePreviewKey(e *tcell.EventKey) {
	text := a.st.Paste.Text
	switch e.Key() {
	case tcell.KeyEnter:
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return withPaste(in, text) })
	case tcell.KeyEscape:
	default:
		return
	}
	a.st.Paste, a.st.Overlay = state.Paste{}, state.OverlayNone
}

// drawPastePreview shows the start of the paste.
func drawPastePreview(f *view.Frame, w, h int) {
	lines := strings.Split(markup.Clean(f.State.Paste.Text), "\n")
	style, title, enter := f.Theme.Bold, fmt.Sprintf("Paste %d lines as one message:", len(lines)), "Enter adds it to your draft"
	if size := len(f.State.Paste.Text); size > parts.MaxText {
		style, title = f.Theme.Warn, fmt.Sprintf("Paste too long (%d KiB, limit %d KiB):", (size+1023)>>10, parts.MaxText>>10)
		enter = "Enter adds it to your draft for shortening"
	}
	f.Canvas.Put(1, 0, w-1, style, title)
	for i, line := range lines {
		if i == h-4 && len(lines) > h-3 {
			f.Canvas.Put(1, 1+i, w-1, f.Theme.Dim, fmt.Sprintf("and %d more", len(lines)-i))
			break
		}
		f.Canvas.Put(1, 1+i, w-1, f.Theme.Plain, line)
	}
	f.Canvas.Put(1, h-1, w-1, f.Theme.Dim, enter+" · Esc cancels")
}
