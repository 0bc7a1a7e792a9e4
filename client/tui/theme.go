package tui

import "github.com/gdamore/tcell/v2"

// theme holds the styles of the interface. Colour is never the only carrier of information.
type theme struct {
	plain    tcell.Style // message text
	dim      tcell.Style // secondary text: times, rules, notices
	bold     tcell.Style // headings and unread rooms
	code     tcell.Style // code spans and blocks
	warn     tcell.Style // warnings
	bad      tcell.Style // errors
	selected tcell.Style // the active room, the selected message and the selected palette entry
	mention  tcell.Style // messages that mention the user

	guest tcell.Style   // names of guests
	names []tcell.Color // colours for usernames (see nameStyles); empty: names are bold
}

// newTheme returns the named theme for a terminal with the given number of colours and background, which is
// tcell.ColorDefault if unknown. "auto" and its legacy alias "rich" follow the background, "dark" and "light"
// override it, and "mono" has no colours. Usernames use the 256-colour palette if available. Everything else uses the
// terminal's 16 colours, which its user has chosen to be legible.
func newTheme(name string, colours int, background tcell.Color) theme {
	p := tcell.StyleDefault
	t := theme{plain: p, guest: p, dim: p.Dim(true), bold: p.Bold(true), code: p.Italic(true), warn: p.Bold(true), bad: p.Bold(true), selected: p.Reverse(true), mention: p.Bold(true)}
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
	t.warn = p.Foreground(tcell.ColorOlive)
	t.bad = p.Foreground(tcell.ColorMaroon).Bold(true)
	t.mention = p.Foreground(tcell.ColorPurple).Bold(true)
	t.names = []tcell.Color{tcell.ColorTeal, tcell.ColorGreen, tcell.ColorOlive, tcell.ColorBlue, tcell.ColorPurple, tcell.ColorMaroon}
	if background != tcell.ColorDefault && luminance(background) > 0.5 {
		// Yellow is illegible on white, whereas grey works for dim text.
		t.warn = p.Foreground(tcell.ColorBlue)
		t.names = []tcell.Color{tcell.ColorTeal, tcell.ColorGreen, tcell.ColorBlue, tcell.ColorPurple, tcell.ColorMaroon}
		if colours >= 16 { // 8 colours have only one blue, and white instead of grey
			t.dim = p.Foreground(tcell.ColorGray)
			t.names = append(t.names, tcell.ColorNavy)
		}
	}
	if colours >= 256 {
		t.names = nameColours(background)
	}
	return t
}

// themeFor returns the configured theme. An explicit theme overrides NO_COLOR, as no-color.org specifies; "auto"
// respects it.
func (a *app) themeFor(background tcell.Color) theme {
	name := a.opts.Config.Theme
	if !choosesColours(name) && a.opts.NoColor != "" {
		name = "mono"
	}
	return newTheme(name, a.screen.Colors(), background)
}

// choosesColours reports whether a theme explicitly requests colours.
func choosesColours(theme string) bool { return theme != "" && theme != "auto" && theme != "mono" }
