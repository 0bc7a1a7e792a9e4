package chat

import (
	"slices"
	"strings"

	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
)

// Set changes, saves and applies a setting. A remote guest's settings are not saved. Without a value, it lists the
// settings.
func (c *commands) Set(args string) bool {
	name, value, hasValue := strings.Cut(args, " ")
	if !hasValue {
		found := false
		for _, s := range c.config.Settings() {
			if name == "" || name == s.Name {
				c.Tell("/set " + s.Name + " " + strings.Trim(s.Value, `"`) + " · " + s.About)
				found = true
			}
		}
		if name == "" || name == comms.FactTimeZone {
			c.Tell(DescribeZone(c.st.Personal.TimeZone()))
			found = true
		}
		if !found {
			return c.refuse("unknown setting %q; /set lists all settings", name)
		}
		return true
	}
	if name == comms.FactTimeZone {
		return c.setZone(value)
	}
	set, until := c.config.Set, " and saved"
	if c.opts.Remote {
		set = c.config.SetInMemory
	}
	if c.persist.saver == nil {
		until = " for this session"
	}
	next, err := set(name, strings.Trim(strings.TrimSpace(value), `"`))
	if err != nil {
		return c.refuse("%v", err)
	}
	c.applyConfig(next)
	if !c.opts.Remote {
		until += " in " + next.Where()
	}
	c.Say("%s is set%s", name, until)
	return true
}

// Config returns the current configuration.
func (c *core) Config() profile.Config { return c.config }

// applyConfig switches to a configuration.
func (c *core) applyConfig(config profile.Config) {
	c.config = config
	if !slices.Equal(c.st.Highlight, config.Highlight) {
		*c.st = c.st.Recheck()
	}
	c.st.Highlight, c.st.NewFirst = config.Highlight, config.Order == "new"
	c.emit(ConfigChanged{})
}
