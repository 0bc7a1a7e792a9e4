package profile

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/BurntSushi/toml"

	"positivity-exchange/comms/dnd"
	"positivity-exchange/resources/textfile"
)

// Config is the content of the configuration file.
type Config struct {
	Profiled
	Theme   string `toml:"theme"`   // auto, dark, light or mono; the obsolete rich means auto
	Mouse   bool   `toml:"mouse"`   // px handles clicks and the wheel instead of the terminal
	Order   string `toml:"order"`   // room list order: own (manual) or new (unread first)
	Clock   string `toml:"clock"`   // 24h or 12h
	Shard   string `toml:"shard"`   // show the open room's shard: auto (unless the server is private), on or off
	Bell    bool   `toml:"bell"`    // ring the bell on a mention
	Desktop string `toml:"desktop"` // notifications: none, osc9, osc99 or osc777
	Quiet   string `toml:"quiet"`   // hours without bell and notifications, as 22:00-07:00
	Log     string `toml:"log"`     // log file; empty disables logging

	Highlight []string            `toml:"highlight"` // words that count as a mention
	Keys      map[string]string   `toml:"keys"`      // action name or "none", by key
	Profiles  map[string]Profiled `toml:"profiles"`  // the [profiles.NAME] tables, by name

	quiet dnd.Hours  // see QuietHours
	file  configFile // source of the settings
}

// Profiled holds the settings that a [profiles.NAME] table of the configuration file can contain. Selecting that table
// with --profile makes them override the top-level settings of the same names.
type Profiled struct {
	User   string `toml:"user"`   // user name; empty means the last one used
	Router string `toml:"router"` // comma-separated addresses
	Room   string `toml:"room"`   // room to open at the first start
}

// Sample is a commented configuration file with the default values.
//
//go:embed sample.toml
var Sample string

// ConfigPath returns the default path of the configuration file.
func ConfigPath() string { return filepath.Join(Home("XDG_CONFIG_HOME", ".config"), "client.toml") }

// LoadConfig reads a configuration file and applies defaults for missing settings. If path is empty, it reads
// ConfigPath, which need not exist. On failure it returns the defaults and an error that names the file and line.
func LoadConfig(path string) (Config, error) {
	optional := path == ""
	if optional {
		path = ConfigPath()
	}
	b, err := textfile.Read(path)
	// A system service's home directory may be /dev/null, which causes ENOTDIR.
	if optional && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)) {
		return Defaults(), nil
	}
	if err != nil {
		return Defaults(), fmt.Errorf("configuration: %w", err)
	}
	return parseConfig(path, string(b))
}

// Defaults returns the default configuration.
func Defaults() Config {
	c, _ := parseConfig("", "") // a test checks that the sample parses
	return c
}

// ParseConfig parses a configuration that does not come from a file. On failure it returns the defaults.
func ParseConfig(text string) (Config, error) {
	c, err := parseConfig("your settings", text)
	// Keep the text even if it is invalid. Otherwise, the next SetInMemory would discard the user's other settings.
	c.file.path, c.file.text = "your settings", withoutPrefixes(text)
	return c, err
}

// Text returns the configuration's source text.
func (c Config) Text() string { return c.file.text }

// parseSample parses Sample only once, because a gateway needs the defaults at every login.
var parseSample = sync.OnceValues(func() (c Config, err error) {
	_, err = toml.Decode(Sample, &c)
	return c, err
})

// parseConfig parses the text of a configuration file. On failure it returns the defaults.
func parseConfig(path, text string) (Config, error) {
	defaults, err := parseSample()
	if err != nil {
		return defaults, fmt.Errorf("cannot parse the built-in configuration: %w", err)
	}
	// Decoding writes into existing slices and maps.
	defaults.Highlight = slices.Clone(defaults.Highlight)
	defaults.Keys, defaults.Profiles = maps.Clone(defaults.Keys), maps.Clone(defaults.Profiles)
	c := defaults
	c.file = configFile{path, withoutPrefixes(text)}
	if text == "" {
		return c, nil
	}
	if err := c.file.checkTypes(); err != nil {
		return defaults, err
	}
	meta, err := toml.Decode(c.file.text, &c)
	if err != nil {
		if parse, ok := errors.AsType[toml.ParseError](err); ok {
			return defaults, fmt.Errorf("%s, line %d: %s", path, parse.Position.Line, cmp.Or(parse.Message, parse.Error()))
		}
		return defaults, fmt.Errorf("%s: %w", path, err)
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		return defaults, fmt.Errorf("%s: unknown setting %q; px client --print-config lists all settings", c.Where(unknown[0]...), unknown[0].String())
	}
	if err := c.checkValues(); err != nil {
		return defaults, err
	}
	return c, nil
}

// With returns the configuration overridden by the table [profiles.NAME]. An empty name changes nothing.
func (c Config) With(name string) (Config, error) {
	if name == "" {
		return c, nil
	}
	p, ok := c.Profiles[name]
	if !ok {
		return c, fmt.Errorf("the configuration file has no [profiles.%s] section", name)
	}
	c.User, c.Router, c.Room = cmp.Or(p.User, c.User), cmp.Or(p.Router, c.Router), cmp.Or(p.Room, c.Room)
	return c, nil
}

// QuietHours returns the parsed value of Quiet.
func (c Config) QuietHours() dnd.Hours { return c.quiet }

// Sets reports whether a top-level setting is given, as opposed to having its default.
func (c Config) Sets(name string) bool { return c.file.text != "" && c.file.where(name) != c.file.path }

// Where returns the file and line of a setting, for error messages. The arguments are its table names followed by its
// key.
func (c Config) Where(setting ...string) string { return c.file.where(setting...) }

// configFile is the file that a configuration was read from.
type configFile struct{ path, text string }

// where returns the file and line of a setting, given its table names followed by its key.
func (f configFile) where(setting ...string) string {
	if len(setting) == 0 {
		return f.path
	}
	want, table := strings.Join(setting[:len(setting)-1], "."), "" // the setting's table, and the current line's table
	for i, line := range strings.Split(f.text, "\n") {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			table, _, _ = strings.Cut(strings.Trim(line, "["), "]")
			if table = strings.ReplaceAll(table, `"`, ""); table == strings.Join(setting, ".") {
				return fmt.Sprintf("%s, line %d", f.path, i+1)
			}
			continue
		}
		name, _, ok := strings.Cut(line, "=")
		if ok && table == want && strings.Trim(strings.TrimSpace(name), `"'`) == setting[len(setting)-1] {
			return fmt.Sprintf("%s, line %d", f.path, i+1)
		}
	}
	return f.path
}
