package tui

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/tui/internal/canvas"
)

// themeFor returns the configured theme. An explicit theme overrides NO_COLOR, as no-color.org specifies; "auto"
// respects it.
func (a *app) themeFor(background tcell.Color) canvas.Theme {
	name := a.chat.Config().Theme
	if !isExplicitColourTheme(name) && a.opts.NoColor != "" {
		name = "mono"
	}
	return canvas.NewTheme(name, a.screen.Colors(), background)
}

// isExplicitColourTheme reports whether a theme explicitly requests colours.
func isExplicitColourTheme(theme string) bool {
	return theme != "" && theme != "auto" && theme != "mono"
}
