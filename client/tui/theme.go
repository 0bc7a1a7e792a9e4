package tui

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/tui/internal/canvas"
)

// themeFor returns the configured theme. An explicit theme overrides NO_COLOR, as no-color.org specifies; "auto"
// respects it.
func (a *app) themeFor(background tcell.Color) canvas.Theme {
	name := a.chat.Config().Theme
	if !choosesColours(name) && a.opts.NoColor != "" {
		name = "mono"
	}
	return canvas.NewTheme(name, a.screen.Colors(), background)
}

// choosesColours reports whether a theme explicitly requests colours.
func choosesColours(theme string) bool { return theme != "" && theme != "auto" && theme != "mono" }
