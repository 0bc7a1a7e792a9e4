package tui

import (
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// applyConfig switches to a configuration.
func (a *app) applyConfig(c profile.Config) {
	a.opts.Config = c
	a.st.Highlight, a.st.NewFirst = c.Highlight, c.Order == "new"
	a.theme = a.themeFor(a.background.colour)
	a.canvas.Invalidate()
}

// Set changes, saves and applies a setting. A remote guest's settings are not saved. Without a value, it lists the
// settings.
func (a *app) Set(args string) bool {
	name, value, hasValue := strings.Cut(args, " ")
	if !hasValue {
		found := false
		for _, s := range a.opts.Config.Settings() {
			if name == "" || name == s.Name {
				a.Tell("/set " + s.Name + " " + strings.Trim(s.Value, `"`) + " · " + s.About)
				found = true
			}
		}
		if name == "" || name == comms.FactTimeZone {
			a.Tell(chat.DescribeZone(a.st.Personal.TimeZone()))
			found = true
		}
		if !found {
			return a.refuse("there is no setting %q; /set lists them", name)
		}
		return true
	}
	if name == comms.FactTimeZone {
		return a.setZone(value)
	}
	set, until := a.opts.Config.Set, ", also for later"
	if a.opts.Terminal != nil {
		set = a.opts.Config.SetInMemory
	}
	if a.persist.saver == nil {
		until = " until you leave"
	}
	next, err := set(name, strings.Trim(strings.TrimSpace(value), `"`))
	if err != nil {
		return a.refuse("%v", err)
	}
	a.applyConfig(next)
	if a.opts.Terminal == nil {
		until += ", in " + next.Where()
	}
	a.Say("%s is set%s", name, until)
	return true
}

// themeFor returns the configured theme. An explicit theme overrides NO_COLOR, as no-color.org specifies; "auto"
// respects it.
func (a *app) themeFor(background tcell.Color) canvas.Theme {
	name := a.opts.Config.Theme
	if !choosesColours(name) && a.opts.NoColor != "" {
		name = "mono"
	}
	return canvas.NewTheme(name, a.screen.Colors(), background)
}

// choosesColours reports whether a theme explicitly requests colours.
func choosesColours(theme string) bool { return theme != "" && theme != "auto" && theme != "mono" }
