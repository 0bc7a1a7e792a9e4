package profile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
	"positivity-exchange/comms/dnd"
)

// anyName is a wildcard key in the tables of the sample configuration.
const anyName = "*"

// checkTypes rejects a setting whose value has a different type than in the sample, and explains what is expected.
// The TOML library would report Go type names, or ignore the value.
func (f configFile) checkTypes() error {
	var file, sample map[string]any
	if _, err := toml.Decode(f.text, &file); err != nil {
		return nil // parseConfig reports the same error in more detail.
	}
	if _, err := toml.Decode(withoutPrefixes(Sample), &sample); err != nil {
		return fmt.Errorf("cannot parse the built-in configuration: %w", err)
	}
	sample["keys"] = map[string]any{anyName: ""}
	sample["profiles"] = map[string]any{anyName: map[string]any{"user": "", "router": "", "room": ""}}
	return f.checkType(file, sample)
}

// checkType compares the type of a value with the sample's, recursing into tables.
func (f configFile) checkType(value, sample any, setting ...string) error {
	ok, takes := true, ""
	switch sample := sample.(type) {
	case bool:
		_, ok = value.(bool)
		takes = "must be true or false"
	case string:
		_, ok = value.(string)
		takes = "must be a quoted string"
	case []any:
		list, isList := value.([]any)
		ok = isList && !slices.ContainsFunc(list, func(v any) bool { _, text := v.(string); return !text })
		takes = `must be a list of strings: ["one", "two"]`
	case map[string]any:
		var table map[string]any
		table, ok = value.(map[string]any)
		takes = fmt.Sprintf("is a table: put [%s] above its settings", strings.Join(setting, "."))
		for _, name := range slices.Sorted(maps.Keys(table)) {
			inside, known := sample[name]
			if !known {
				inside = sample[anyName]
			}
			if err := f.checkType(table[name], inside, append(setting, name)...); err != nil {
				return err
			}
		}
	}
	if !ok {
		return fmt.Errorf("%s: %s %s", f.where(setting...), setting[len(setting)-1], takes)
	}
	return nil
}

// checkValues rejects invalid values, normalizes room names and parses the quiet hours.
func (c *Config) checkValues() error {
	c.Room = syntax.RoomName(c.Room)
	for name, p := range c.Profiles {
		p.Room = syntax.RoomName(p.Room)
		c.Profiles[name] = p
		if err := c.checkUserRouterRoom(p, "profiles", name); err != nil {
			return err
		}
	}
	if err := errors.Join(
		c.checkUserRouterRoom(c.Profiled),
		c.checkOneOf("theme", c.Theme, "auto", "dark", "light", "mono", "rich"),
		c.checkOneOf("order", c.Order, "own", "new"),
		c.checkOneOf("clock", c.Clock, "24h", "12h"),
		c.checkOneOf("shard", c.Shard, "auto", "on", "off"),
		c.checkOneOf("desktop", c.Desktop, "none", "osc9", "osc99", "osc777"),
	); err != nil {
		return err
	}
	if slices.ContainsFunc(c.Highlight, func(word string) bool { return strings.TrimSpace(word) == "" }) {
		return fmt.Errorf("%s: highlight contains an empty word", c.Where("highlight"))
	}
	if c.Quiet == "" {
		return nil
	}
	var ok bool
	if c.quiet, ok = dnd.ParseHours(c.Quiet); !ok {
		return fmt.Errorf("%s: quiet = %q: use the format 22:00-07:00", c.Where("quiet"), c.Quiet)
	}
	return nil
}

// checkUserRouterRoom validates the user, router and room in a table, or at the top level if table is empty.
func (c *Config) checkUserRouterRoom(p Profiled, table ...string) error {
	if err := comms.CheckUserName(p.User); err != nil && p.User != "" {
		return fmt.Errorf("%s: %w", c.Where(append(table, "user")...), err)
	}
	if _, err := client.ParseRouters(p.Router); err != nil && p.Router != "" {
		return fmt.Errorf("%s: %w", c.Where(append(table, "router")...), err)
	}
	if err := comms.CheckRoomName(p.Room); err != nil && p.Room != "" {
		return fmt.Errorf("%s: %w", c.Where(append(table, "room")...), err)
	}
	return nil
}

// checkOneOf validates a setting that has a fixed set of values.
func (c *Config) checkOneOf(name, value string, allowed ...string) error {
	if slices.Contains(allowed, value) {
		return nil
	}
	return fmt.Errorf("%s: %s = %q: use %s", c.Where(name), name, value, strings.Join(allowed, ", "))
}
