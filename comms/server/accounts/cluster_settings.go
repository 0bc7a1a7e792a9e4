package accounts

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// The values of px config are tokens in the server's settings, which older releases preserve. This package stores
// them as text, and leaves their meaning to the nodes.

// The first word in the value of a comms.ChangeSettings.
const (
	SettingSet     = "set"     // followed by a name and a value
	SettingReset   = "reset"   // followed by a name
	SettingSuspend = "suspend" // followed by names
	SettingResume  = "resume"
)

// These prefixes are followed by NAME:CHANGED:VALUE, with a URL-escaped value.
const (
	tokenSetting   = "config:"
	tokenSuspended = "config-suspended:"
)

// SealedPrefix begins an encrypted value, which the audit log omits.
const SealedPrefix = "sealed:"

// maxStoredSettings limits the size of all tokens, because every change of the server's settings stores them again.
const maxStoredSettings = 8 << 10

var settingName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,39}$`)

// StoredSetting is a cluster setting that px config has set or reset.
type StoredSetting struct {
	Value       string `json:"value,omitempty"` // empty after a reset
	Changed     int64  `json:"changed"`         // when it was set or reset, in Unix milliseconds
	IsSuspended bool   `json:"suspended,omitempty"`
}

// isOn reports whether a stored setting has a value that is in effect.
func isOn(s StoredSetting) bool { return s.Value != "" && s.Value != "off" && !s.IsSuspended }

// StoredSettings is the stored form of all cluster settings. Comparing two of them is a cheap way to detect a change.
type StoredSettings string

// ByName decodes the settings.
func (s StoredSettings) ByName() map[string]StoredSetting {
	all := map[string]StoredSetting{}
	for token := range strings.FieldsSeq(string(s)) {
		fields := strings.SplitN(token, ":", 4)
		if len(fields) < 4 {
			continue
		}
		setting := StoredSetting{IsSuspended: strings.HasPrefix(token, tokenSuspended)}
		setting.Changed, _ = strconv.ParseInt(fields[2], 10, 64) // The time only tells changes apart.
		setting.Value, _ = url.QueryUnescape(fields[3])          // An invalid value counts as reset.
		all[fields[1]] = setting
	}
	return all
}

func encodeSettings(all map[string]StoredSetting) StoredSettings {
	var tokens strings.Builder
	for _, name := range slices.Sorted(maps.Keys(all)) {
		setting, prefix := all[name], tokenSetting
		if setting.IsSuspended {
			prefix = tokenSuspended
		}
		fmt.Fprintf(&tokens, " %s%s:%d:%s", prefix, name, setting.Changed, url.QueryEscape(setting.Value))
	}
	return StoredSettings(tokens.String())
}

// ChangeStoredSettings returns the settings after a comms.ChangeSettings with the given value. The error is a *comms.Error.
func ChangeStoredSettings(before map[string]StoredSetting, change string, now time.Time) (map[string]StoredSetting, error) {
	all := map[string]StoredSetting{}
	maps.Copy(all, before)
	verb, rest, _ := strings.Cut(change, " ")
	name, value, _ := strings.Cut(rest, " ")
	hasName := settingName.MatchString(name)
	switch {
	case verb == SettingSet && hasName && value != "", verb == SettingReset && hasName && value == "":
		all[name] = StoredSetting{Value: value, Changed: max(now.UnixMilli(), before[name].Changed+1)}
	case verb == SettingSuspend && hasName, verb == SettingResume && rest == "":
		for name, setting := range all {
			setting.IsSuspended = setting.Value != "" && slices.Contains(strings.Fields(rest), name)
			all[name] = setting
		}
	default:
		return nil, &comms.Error{Code: comms.CodeBadField, Message: "invalid change of a setting; see px config --help"}
	}
	if len(encodeSettings(all)) > maxStoredSettings {
		why := fmt.Sprintf("the stored settings can have at most %d bytes; shorten a list", maxStoredSettings)
		return nil, &comms.Error{Code: comms.CodeTooLong, Message: why}
	}
	return all, nil
}

// StoredSettings returns what px config has stored.
func (d *Directory) StoredSettings() StoredSettings {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.settings().stored
}

// changeStoredSettings validates a comms.ChangeSettings, and returns the record to store for it.
func (d *Directory) changeStoredSettings(c comms.ChangeName, now time.Time) (comms.Fact, error) {
	s := d.settings()
	all, err := ChangeStoredSettings(s.stored.ByName(), c.Value, now)
	if err != nil || encodeSettings(all) == s.stored {
		return comms.Fact{}, err
	}
	s.stored = encodeSettings(all)
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// describeStoredSettings returns the audit log's description of a comms.ChangeSettings.
func describeStoredSettings(c comms.ChangeName) string {
	verb, rest, _ := strings.Cut(c.Value, " ")
	name, value, _ := strings.Cut(rest, " ")
	switch verb {
	case SettingSet:
		if strings.HasPrefix(value, SealedPrefix) {
			return "set the setting " + name
		}
		return fmt.Sprintf("set the setting %s to %.500s", name, value)
	case SettingReset:
		return "reset the setting " + name
	case SettingSuspend:
		return "suspended the settings " + strings.ReplaceAll(rest, " ", ", ")
	}
	return "resumed the suspended settings"
}
