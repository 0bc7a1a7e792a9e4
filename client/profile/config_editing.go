package profile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/BurntSushi/toml"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/resources/textfile"
)

// Setting is a top-level setting that can be changed while the client is running.
type Setting struct {
	Name  string
	Value string // the current value, in TOML syntax
	About string // description of the allowed values
}

// startOnly lists the settings that only take effect at startup.
var startOnly = []string{"user", "router", "room", "log"}

// settingPrefix is a pattern for the prefix that releases up to 0.12.0 wrote before some settings.
const settingPrefix = `#px\+? `

// prefixedLine matches the start of a line with a prefixed setting.
var prefixedLine = regexp.MustCompile(`(?m)^` + settingPrefix + `(\w+\s*=)`)

// withoutPrefixes removes the prefixes from the settings in a configuration text.
func withoutPrefixes(text string) string { return prefixedLine.ReplaceAllString(text, "$1") }

// sampleLine matches a setting in the sample and its trailing comment.
var sampleLine = regexp.MustCompile(`(?m)^(\w+) = .*?# (.*)$`)

// Settings returns the settings that Set can change, in the order of the sample.
func (c Config) Settings() (all []Setting) {
	top, _, _ := strings.Cut(Sample, "\n[")
	values := map[string]any{}
	toml.Decode(top, &values)         //nolint:errcheck // the sample is valid
	toml.Decode(c.file.text, &values) //nolint:errcheck // already validated by LoadConfig
	for _, line := range sampleLine.FindAllStringSubmatch(top, -1) {
		if !slices.Contains(startOnly, line[1]) {
			all = append(all, Setting{Name: line[1], Value: valueText(values[line[1]]), About: line[2]})
		}
	}
	return all
}

// valueText formats a value in TOML syntax.
func valueText(value any) string {
	list, isList := value.([]any)
	if !isList {
		if text, is := value.(string); is {
			return strconv.Quote(text)
		}
		return fmt.Sprint(value)
	}
	var texts []string
	for _, v := range list {
		texts = append(texts, valueText(v))
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

// Set changes a setting in the configuration file and returns the new configuration. typed is the value without
// quotes or brackets, with list items separated by spaces or commas. The rest of the file is preserved. An invalid
// value changes nothing.
func (c Config) Set(name, typed string) (Config, error) {
	path := cmp.Or(c.file.path, ConfigPath())
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	text, err := textfile.Read(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c, err
	}
	next, changed, err := c.withChangedSetting(path, string(text), name, typed)
	if err != nil {
		return c, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return c, err
	}
	if err := atomicfile.Replace(path, []byte(changed)); err != nil {
		return c, err
	}
	return next, nil
}

// SetInMemory is like Set, but only changes the returned configuration and writes no file.
func (c Config) SetInMemory(name, typed string) (Config, error) {
	next, _, err := c.withChangedSetting(c.file.path, c.file.text, name, typed)
	return next, err
}

// WithValue is like SetInMemory for a Setting.Value. An invalid value, as from a later version, changes nothing.
func (c Config) WithValue(name, value string) Config {
	next, err := parseConfig(c.file.path, withSetting(c.file.text, name, value))
	if err != nil {
		return c
	}
	return next
}

// withChangedSetting changes a setting in a configuration text, and returns the new configuration and text.
func (c Config) withChangedSetting(path, text, name, typed string) (next Config, changed string, err error) {
	settings := c.Settings()
	i := slices.IndexFunc(settings, func(s Setting) bool { return s.Name == name })
	if i < 0 {
		return c, "", fmt.Errorf("unknown setting %q", name)
	}
	var value any = typed
	switch old := settings[i].Value; {
	case strings.HasPrefix(old, "["):
		value = splitList(typed)
		var list struct{ Words []any }
		if _, err := toml.Decode("words = "+typed, &list); err == nil { // The user has copied the syntax that /set prints.
			value = list.Words
		}
	case old == "true" || old == "false":
		is, known := map[string]bool{"true": true, "yes": true, "on": true, "false": false, "no": false, "off": false}[typed]
		if !known {
			return c, "", fmt.Errorf("%s must be yes or no", name)
		}
		value = is
	}
	changed = withSetting(text, name, valueText(value))
	if next, err = parseConfig(path, changed); err != nil {
		at := configFile{path, withoutPrefixes(changed)}.where(name) // Strip the error's location, because the rejected line is never written to the file.
		return c, "", errors.New(strings.TrimPrefix(err.Error(), at+": "))
	}
	next.Profiled = c.Profiled // Keep the user, router and room, which flags may have overridden.
	return next, changed, nil
}

// splitList returns the items of a typed list. If it has commas, only they separate, so that an item can be a phrase.
func splitList(typed string) []any {
	items := []any{}
	if typed == "off" {
		return items
	}
	const commas = ",，、"
	isSeparator := unicode.IsSpace
	if strings.ContainsAny(typed, commas) {
		isSeparator = func(r rune) bool { return strings.ContainsRune(commas, r) }
	}
	for item := range strings.FieldsFuncSeq(typed, isSeparator) {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// withSetting returns the configuration text with a top-level setting replaced or added.
func withSetting(text, name, value string) string {
	lines := strings.SplitAfter(text, "\n")
	const quoted = `"(?:[^"\\]|\\.)*"|'[^']*'`
	set := regexp.MustCompile(`^((?:` + settingPrefix + `)?\s*` + name + `\s*=\s*)(` + quoted + `|\[(?:` + quoted + `|[^\]"'])*\]|\w+)`)
	at := 0 // insertion point, after the last top-level setting
	for i, line := range lines {
		if strings.HasPrefix(strings.TrimSpace(line), "[") {
			break
		}
		if m := set.FindStringSubmatchIndex(line); m != nil {
			lines[i] = line[:m[4]] + value + line[m[5]:]
			return strings.Join(lines, "")
		}
		if strings.Contains(line, "=") && !strings.HasPrefix(strings.TrimSpace(line), "#") {
			at = i + 1
		}
	}
	if at > 0 && !strings.HasSuffix(lines[at-1], "\n") {
		lines[at-1] += "\n"
	}
	setting := name + " = " + value + "\n"
	return strings.Join(slices.Insert(lines, at, setting), "")
}
