package tui

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/parts"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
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

// textOf returns the text of the next key. Lines may end in CR, LF, CRLF or a soft line break.
func (p *pasteBuffer) textOf(e *tcell.EventKey) string {
	wasAfterCR := p.afterCR
	p.afterCR = e.Key() == tcell.KeyEnter
	switch {
	case e.Key() == tcell.KeyEnter, e.Key() == tcell.KeyCtrlJ && !wasAfterCR:
		return "\n"
	case e.Key() == tcell.KeyCtrlK, e.Key() == tcell.KeyCtrlL, textformat.IsSoftBreak(e.Rune()):
		return "\n"
	case e.Key() == tcell.KeyTab:
		return "\t"
	case term.KeyName(e) == "" && !unicode.Is(unicode.Noncharacter_Code_Point, e.Rune()):
		return string(e.Rune())
	}
	return ""
}

// add appends the text of one key.
func (p *pasteBuffer) add(e *tcell.EventKey) {
	text := p.textOf(e)
	if p.size += len(text); p.size <= maxPaste {
		p.text.WriteString(text)
	}
}

func (a *app) pasteStarts() {
	a.paste = pasteBuffer{}
	a.st.Paste.Arriving = true
}

// pasteEnds handles a complete paste. A long one is first previewed for confirmation.
func (a *app) pasteEnds() {
	p, text := &a.st.Paste, a.paste.text.String()
	size := a.paste.size + len(p.Text) + len(p.Later.String())
	p.Arriving, a.paste = false, pasteBuffer{}
	isPreviewing := a.st.Overlay == state.OverlayPreview
	switch {
	case a.st.Page == state.PageConnect || a.queryInput() != nil:
		a.insertPaste(text)
	case size > maxPaste:
		a.Say("paste rejected: too long (%d KiB, limit %d KiB). Split it or send a link", size>>10, parts.MaxText>>10)
	case isPreviewing && p.Later.Empty():
		p.Text += text
	case !isPreviewing && strings.Count(strings.TrimRight(text, "\n"), "\n")+1 >= previewFrom:
		a.st.Paste, a.st.Overlay = state.Paste{Text: text}, state.OverlayPreview
	default:
		a.insertPaste(text)
	}
}

// insertPaste inserts text literally, as one edit.
func (a *app) insertPaste(text string) {
	text = strings.TrimRight(text, "\n") // copied lines usually end with a newline
	switch {
	case a.st.Page == state.PageConnect:
		a.insert(strings.Join(strings.Fields(truncateForField(text)), ""))
	case text == "":
	case a.queryInput() != nil:
		a.insert(textio.OneLine(truncateForField(text)))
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

// handlePastePreviewKey accepts or discards the previewed paste, or edits the text that follows it.
func (a *app) handlePastePreviewKey(e *tcell.EventKey) {
	act, isBound := a.keys.find(e)
	switch {
	case act.name == "newline":
		act.run(a)
	case e.Key() == tcell.KeyEnter:
		a.closePastePreview(true)
	case e.Key() == tcell.KeyEscape, act.name == "interrupt":
		a.closePastePreview(false)
	case isBound && e.Modifiers() != tcell.ModNone && !editsLine(act.name): // The next text may be for another room.
		a.closePastePreview(true)
		a.handleChatKey(e)
	default:
		a.handleFieldKey(e)
	}
}

// closePastePreview returns to the draft, which in any case gets what the user has typed meanwhile.
func (a *app) closePastePreview(isAccepted bool) {
	p := a.st.Paste
	a.st.Paste, a.st.Overlay = state.Paste{}, state.OverlayNone
	if isAccepted {
		a.insertPaste(p.Text)
	}
	if !p.Later.Empty() {
		a.insert(p.Later.String())
	}
}

// drawPastePreview shows the start of the paste.
func drawPastePreview(f *view.Frame, w, h int) {
	text := strings.TrimRight(f.State.Paste.Text, "\n")
	lines := strings.Count(text, "\n") + 1
	style, title, enter := f.Theme.Bold, fmt.Sprintf("Paste %d lines as one message:", lines), "Enter adds it to your draft"
	if size := len(text); size > parts.MaxText {
		style, title = f.Theme.Warn, fmt.Sprintf("Paste too long (%d KiB, limit %d KiB):", (size+1023)>>10, parts.MaxText>>10)
		enter = "Enter adds it to your draft for shortening"
	}
	f.Canvas.Put(1, 0, w-1, style, title)
	drawFirstLines(f, text, w, h-3)
	f.Canvas.Put(1, h-2, w-1, f.Theme.Bold, textio.OneLine(truncateForField(f.State.Paste.Later.String())))
	f.Canvas.Put(1, h-1, w-1, f.Theme.Dim, enter+" · Esc cancels")
}

// drawFirstLines draws the start of a text in the rows below the title.
func drawFirstLines(f *view.Frame, text string, w, rows int) {
	lines := strings.Split(markup.Clean(text), "\n")
	for i, line := range lines {
		if i == rows-1 && len(lines) > rows {
			f.Canvas.Put(1, 1+i, w-1, f.Theme.Dim, fmt.Sprintf("and %d more", len(lines)-i))
			break
		}
		f.Canvas.Put(1, 1+i, w-1, f.Theme.Plain, line)
	}
}
