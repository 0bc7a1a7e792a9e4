package chat

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/comms"
	"positivity-exchange/comms/dnd"
)

// maxPauseDays limits /dnd.
const maxPauseDays = 365

// dndCache holds parsed account settings, because parsing loads a time zone.
type dndCache struct {
	values   [3]string // the arguments of dnd.Parse
	settings dnd.Settings
}

// DoNotDisturb returns the user's pause and quiet hours. Without quiet hours in the account, those of the
// configuration apply.
func (c *core) DoNotDisturb() dnd.Settings {
	p := c.st.Personal
	pause, quiet, zone := p.Value(comms.FactPause), p.Value(comms.FactQuiet), p.TimeZone()
	if values := [3]string{pause, quiet, zone}; values != c.dnd.values {
		c.dnd = dndCache{values, dnd.Parse(pause, quiet, zone)}
	}
	settings := c.dnd.settings
	if quiet == "" && c.config.Quiet != "" {
		settings.Hours, settings.Zone = c.config.QuietHours(), c.Location()
	}
	return settings
}

// IsSilenced reports whether do not disturb is on.
func (c *core) IsSilenced() bool { return c.DoNotDisturb().Silences(c.opts.Now()) }

// SilencedUntil describes the end of do not disturb, as in "until 15:04". It returns "" if do not disturb is off.
// clock is the layout of a time of day.
func (c *core) SilencedUntil(clock string) string {
	settings, end := c.DoNotDisturb(), c.opts.Now()
	if !settings.Silences(end) {
		return ""
	}
	if settings.IsPaused(end) {
		end = settings.Until
	}
	if settings.Zone != nil && settings.Silences(end) { // The quiet hours continue after any pause.
		at := end.In(settings.Zone)
		day := at.Day()
		if at.Hour()*60+at.Minute() >= settings.Hours.To {
			day++
		}
		end = time.Date(at.Year(), at.Month(), day, 0, settings.Hours.To, 0, 0, settings.Zone)
	}
	if end.Sub(c.opts.Now()) > 23*time.Hour {
		clock = "2 Jan " + clock
	}
	return "until " + c.inUserZone(end).Format(clock)
}

// describeSilence returns the notice that reports whether do not disturb is on.
func (c *core) describeSilence() string {
	switch until := c.SilencedUntil(command.WithZone(c.ClockLayout())); {
	case until == "":
		return "do not disturb is off"
	case c.DoNotDisturb().IsPaused(c.opts.Now()):
		return "do not disturb is on " + until
	default:
		return "quiet hours are on " + until
	}
}

// Pause runs /dnd, which silences notifications for a time. "off" ends the pause, and "" reports the current state.
func (c *commands) Pause(args string) bool {
	fact := comms.Fact{Key: comms.FactPause}
	now := c.Now()
	switch end, err := timetext.Future(args, now); {
	case args == "":
		c.Say("%s", c.describeSilence())
		return true
	case err == nil && !end.After(now.AddDate(0, 0, maxPauseDays)):
		fact.Value = strconv.FormatInt(end.UnixMilli(), 10)
	case err != nil && !errors.Is(err, timetext.ErrSyntax):
		return c.refuse("%v", err)
	case args != "off":
		return c.refuse("usage: /dnd 30m, 7d, 3pm, tomorrow or off; /set quiet 22:00-07:00 sets daily hours")
	}
	return c.storePreference(fact, func(where storedIn) {
		c.Say("%s%s", c.describeSilence(), where.caveat())
	})
}

// setQuietHours runs "/set quiet VALUE" for a user with an account.
func (c *commands) setQuietHours(value string) bool {
	fact, notice := comms.Fact{Key: comms.FactQuiet}, "quiet hours are off"
	if value != "" {
		hours, ok := dnd.ParseHours(value)
		if !ok || hours.From == hours.To {
			return c.refuse("%q is not a daily period: use the format 22:00-07:00, or off", value)
		}
		zone := c.ZoneName()
		if zone == "" {
			return c.refuse("%v", timetext.ErrNoZone)
		}
		fact.Value = hours.String() + " " + zone
		notice = fmt.Sprintf("quiet hours are %s (%s)", hours, zone)
	}
	return c.storePreference(fact, func(where storedIn) {
		configured := ""
		if where != inAccount {
			configured = value // The configuration outlasts the session.
			*c.st = c.st.WithFact(comms.Fact{Key: comms.FactQuiet})
		}
		if err := c.configureQuietHours(configured); err != nil {
			c.showError(err)
			return
		}
		c.Say("%s%s", notice, where.caveat())
	})
}

// configureQuietHours changes the quiet hours in the configuration.
func (c *core) configureQuietHours(hours string) error {
	if hours == c.config.Quiet {
		return nil
	}
	return c.configure("quiet", hours)
}

// shareQuietHours moves the quiet hours that an earlier version has saved for a browser or an SSH session into the
// account. Those in a configuration file stay there, because the user may have meant only that device.
func (c *Controller) shareQuietHours() {
	zone := c.ZoneName()
	if !c.opts.Remote || c.config.Quiet == "" || zone == "" {
		return
	}
	fact := comms.Fact{Key: comms.FactQuiet, Value: c.st.Personal.Value(comms.FactQuiet)}
	if fact.Value == "" {
		fact.Value = c.config.QuietHours().String() + " " + zone
	}
	c.storePreference(fact, func(where storedIn) {
		if where == inAccount {
			c.configureQuietHours("") //nolint:errcheck // a remote user's configuration is only in memory
		}
	})
}
