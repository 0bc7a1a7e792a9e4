package tui

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/access"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/term"
)

const qrCodeHint = "Scan to link a phone. Esc closes."

// showQRCode covers the chat page with the QR code of a link, if it fits and the user has not begun something else.
func (a *app) showQRCode(link string) {
	rows := access.NewQRCode(link).Lines()
	w, h := a.screen.Size()
	if a.st.Overlay == state.OverlayNone && a.st.Draft().Empty() && len(rows) < h && canvas.TextWidth(rows[0]) <= w {
		a.st.Overlay, a.qrCode = state.OverlayQRCode, rows
	}
}

// drawQRCode centres the code. Its colours do not follow the theme, because some scanners require dark on light.
func (a *app) drawQRCode(w, h int) {
	style := tcell.StyleDefault.Foreground(tcell.ColorBlack).Background(tcell.ColorWhite)
	top := max(0, (h-len(a.qrCode)-1)/2)
	for i, row := range a.qrCode {
		a.canvas.Put(max(0, (w-canvas.TextWidth(row))/2), top+i, w, style, row)
	}
	a.canvas.Put(max(0, (w-len(qrCodeHint))/2), top+len(a.qrCode), w, a.theme.Dim, qrCodeHint)
}

// closeQRCode closes the code on any key. A character is also typed, since the code may appear while the user types.
func (a *app) closeQRCode(e *tcell.EventKey) {
	a.st.Overlay, a.qrCode = state.OverlayNone, nil
	if term.KeyName(e) == "" {
		a.handleChatKey(e)
	}
}
