package chat

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// Set changes, saves and applies a setting. A remote guest's settings are not saved. Without a value, it lists the
// settings.
func (c *commands) Set(args string) bool {
	name, value, hasValue := strings.Cut(args, " ")
	if !hasValue {
		found := false
		for _, s := range c.config.Settings() {
			if name == "" || name == s.Name {
				c.Tell(c.st.ListItem("/set " + s.Name + " " + c.effectiveValue(s) + " · " + s.About))
				found = true
			}
		}
		if name == "" || name == comms.FactTimeZone {
			const about = "your account's time zone, such as Europe/Berlin; off uses the zone of this device"
			c.Tell(c.st.ListItem("/set timezone " + cmp.Or(c.st.Personal.TimeZone(), zoneOff) + " · " + about))
			found = true
		}
		if !found {
			return c.refuse("unknown setting %q; /set lists all settings", name)
		}
		return true
	}
	value = strings.Trim(strings.TrimSpace(value), `"`)
	switch name {
	case comms.FactTimeZone:
		return c.setZone(value)
	case comms.FactOrder:
		return c.setOrder(value)
	case keywordsSetting:
		if c.session != nil && c.session.Own() && !c.opts.Remote {
			return c.setKeywords(value)
		}
	case comms.FactQuiet:
		if value == "off" {
			value = ""
		}
		if c.session != nil && c.session.Own() {
			return c.setQuietHours(value)
		}
		if value != "" && c.Location() == timetext.UnknownZone() {
			return c.refuse("%v", timetext.ErrNoZone)
		}
	}
	return c.setConfigured(name, value)
}

// effectiveValue returns the value of a setting as the user types it. An account setting overrides the configuration.
func (c *core) effectiveValue(s profile.Setting) string {
	switch {
	case s.Name == comms.FactOrder && c.st.Personal.SortsByName():
		return "name"
	case s.Name == keywordsSetting:
		return attention.KeywordsValue(c.keywords())
	case s.Name == comms.FactQuiet && c.st.Personal.Value(comms.FactQuiet) != "":
		return c.DoNotDisturb().Hours.String()
	}
	return strings.Trim(s.Value, `"`)
}

// setConfigured changes a setting of the configuration, and reports the result to the user.
func (c *Controller) setConfigured(name, value string) bool {
	if err := c.configure(name, value); err != nil {
		return c.refuse("%v", err)
	}
	c.shareConfigured(name)
	until := " and saved"
	if c.persist.saver == nil {
		until = " for this session"
	}
	if !c.opts.Remote {
		until += " in " + c.config.Where()
	}
	c.Say("%s is set%s", name, until)
	return true
}

// configure changes and applies a setting of the configuration. A local user's file is changed too.
func (c *core) configure(name, value string) error {
	set := c.config.Set
	if c.opts.Remote {
		set = c.config.SetInMemory
	}
	next, err := set(name, value)
	if err == nil {
		c.applyConfig(next)
	}
	return err
}

// Config returns the current configuration.
func (c *core) Config() profile.Config { return c.config }

// applyConfig switches to a configuration.
func (c *core) applyConfig(config profile.Config) {
	c.config = config
	keywords := c.keywords()
	if !slices.Equal(c.st.Highlight, keywords) {
		*c.st = c.st.Recheck()
	}
	c.st.Highlight, c.st.NewFirst = keywords, config.Order == "new"
	c.emit(ConfigChanged{})
}
