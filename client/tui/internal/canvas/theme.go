package canvas

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/comms/textformat"
)

// Theme holds the styles of the interface. Colour is never the only carrier of information.
type Theme struct {
	Plain    tcell.Style // message text
	Dim      tcell.Style // secondary text: times, rules, notices
	Bold     tcell.Style // headings and unread rooms
	code     tcell.Style // code spans and blocks
	Warn     tcell.Style // warnings
	Bad      tcell.Style // errors
	Selected tcell.Style // the active room, the selected message and the selected palette entry
	Mention  tcell.Style // messages that mention the user

	Guest tcell.Style   // names of guests
	Names []tcell.Color // colours for user names; if empty, names are bold

	syntax map[textformat.Look]tcell.Style // highlighted code; nil without colours
}

// NewTheme returns the named theme for a terminal with the given number of colours and background, which is
// tcell.ColorDefault if unknown. "auto" and its legacy alias "rich" follow the background, "dark" and "light"
// override it, and "mono" has no colours. Usernames use the 256-colour palette if available. Everything else uses the
// terminal's 16 colours, which its user has chosen to be legible.
func NewTheme(name string, colours int, background tcell.Color) Theme {
	p := tcell.StyleDefault
	t := Theme{Plain: p, Guest: p, Dim: p.Dim(true), Bold: p.Bold(true), code: p.Italic(true), Warn: p.Bold(true), Bad: p.Bold(true), Selected: p.Reverse(true), Mention: p.Bold(true)}
	if name == "mono" || colours < 8 {
		return t
	}
	switch {
	case name == "dark":
		background = tcell.ColorBlack
	case name == "light":
		background = tcell.ColorWhite
	}
	t.code = p.Foreground(tcell.ColorTeal)
	t.Warn = p.Foreground(tcell.ColorOlive)
	t.Bad = p.Foreground(tcell.ColorMaroon).Bold(true)
	t.Mention = p.Foreground(tcell.ColorPurple).Bold(true)
	t.Names = []tcell.Color{tcell.ColorTeal, tcell.ColorGreen, tcell.ColorOlive, tcell.ColorBlue, tcell.ColorPurple, tcell.ColorMaroon}
	if background != tcell.ColorDefault && Luminance(background) > 0.5 {
		// Yellow is illegible on white, whereas grey works for dim text.
		t.Warn = p.Foreground(tcell.ColorBlue)
		t.Names = []tcell.Color{tcell.ColorTeal, tcell.ColorGreen, tcell.ColorBlue, tcell.ColorPurple, tcell.ColorMaroon}
		if colours >= 16 { // 8 colours have only one blue, and white instead of grey
			t.Dim = p.Foreground(tcell.ColorGray)
			t.Names = append(t.Names, tcell.ColorNavy)
		}
	}
	t.syntax = map[textformat.Look]tcell.Style{
		textformat.Keyword: p.Foreground(tcell.ColorPurple), textformat.String: p.Foreground(tcell.ColorGreen),
		textformat.Constant: t.Warn, textformat.Comment: t.Dim,
		textformat.Symbol: t.code.Bold(true), textformat.Removed: p.Foreground(tcell.ColorMaroon),
	}
	if colours >= 256 {
		t.Names = nameColours(background)
	}
	return t
}
