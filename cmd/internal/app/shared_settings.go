package app

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/shard/push"
)

// sharedSetting is a flag on which all machines of a cluster must agree.
type sharedSetting struct {
	flag       string
	routerOnly bool
	// get returns the value in a normal form. Machines of different versions compare and store it, so it must not change.
	get func(Config) string
	// set applies a result of get. It is nil for a flag that names a file with secrets, which no machine can inherit.
	set func(*Config, string) error
}

func sharedSettings() []sharedSetting {
	return []sharedSetting{{
		flag: "retention",
		get:  func(c Config) string { return formatDuration(c.Retention) },
		set:  func(c *Config, value string) error { return parseDuration(value, &c.Retention) },
	}, {
		flag: "file-space", routerOnly: true,
		get: func(c Config) string { return formatSize(c.FileSpace) },
		set: func(c *Config, value string) error { return parseSize(value, &c.FileSpace) },
	}, {
		flag: "rate-limit",
		get:  func(c Config) string { return formatLimit(cmp.Or(c.RateLimit, DefaultRateLimit)) },
		set:  func(c *Config, value string) error { return parseLimit(value, &c.RateLimit) },
	}, {
		flag: "presence-limit",
		get:  func(c Config) string { return formatLimit(cmp.Or(c.PresenceLimit, DefaultPresenceLimit)) },
		set:  func(c *Config, value string) error { return parseLimit(value, &c.PresenceLimit) },
	}, {
		flag: "limit-exempt",
		get:  func(c Config) string { return formatExempt(c.LimitExempt) },
		set:  func(c *Config, value string) error { return parseExempt(value, &c.LimitExempt) },
	}, {
		flag: "anonymous-read", routerOnly: true,
		get: func(c Config) string { return onOrOff(c.AnonymousRead) },
		set: func(c *Config, value string) error {
			c.AnonymousRead = value != off
			return nil
		},
	}, {
		flag: "push-host",
		get:  func(c Config) string { return formatList(c.PushHosts.Values()) },
		set:  func(c *Config, value string) error { return parsePushHosts(value, &c.PushHosts) },
	}, {
		flag: "web-push", // The value is the web client's URL, without which an inheriting machine could not send anything.
		get:  func(c Config) string { return cmp.Or(c.WebPushURL, off) },
		set: func(c *Config, value string) error {
			if value != off {
				c.WebPushURL = value
			}
			return nil
		},
	}, {
		flag: "web-push-host",
		get:  func(c Config) string { return formatList(c.WebPushHosts.Values()) },
		set:  func(c *Config, value string) error { return parsePushHosts(value, &c.WebPushHosts) },
	}, {
		flag: "push-delay",
		get:  func(c Config) string { return formatDuration(cmp.Or(c.PushDelay, DefaultPushDelay)) },
		set:  func(c *Config, value string) error { return parseDuration(value, &c.PushDelay) },
	}, {
		flag: "rooms",
		get: func(c Config) string {
			if c.customRooms == nil {
				return builtInRooms
			}
			text, _ := json.Marshal(c.customRooms) // Rooms consist of strings and numbers.
			return string(text)
		},
		set: func(c *Config, value string) error {
			if value == builtInRooms {
				return nil
			}
			return json.Unmarshal([]byte(value), &c.customRooms)
		},
	}, {
		flag: "push-token-file",
		get:  func(c Config) string { return setOrNot(c.PushHosts.HasTokens()) },
	}, {
		flag: "tls-cert",
		get:  func(c Config) string { return setOrNot(c.TLS.Cert != "") },
	}}
}

func parsePushHosts(value string, hosts *push.Hosts) error {
	parsed, bad := push.ParseHosts(parseList(value))
	if bad != "" {
		return fmt.Errorf("%q is not a host or a network", bad)
	}
	*hosts = parsed
	return nil
}

const builtInRooms = "the built-in list"

// SharedFlags returns the names of the flags on which all machines must agree.
func SharedFlags() (flags []string) {
	for _, s := range sharedSettings() {
		flags = append(flags, s.flag)
	}
	return flags
}

// isChosen reports whether the setting was given or inherited, instead of being a default.
func (s sharedSetting) isChosen(c Config) bool {
	return slices.Contains(c.GivenFlags, s.flag) || s.get(c) != s.get(Config{})
}

// reported returns the value that machines report to each other. A list of rooms is too long for that.
func (s sharedSetting) reported(c Config) string {
	value := s.get(c)
	if s.flag == "rooms" && value != builtInRooms {
		return fmt.Sprintf("a list of %d with checksum %.4x", len(c.customRooms), sha256.Sum256([]byte(value)))
	}
	return value
}

// Inherit returns the configuration with the values in inherited for all flags that were not given. The result is
// ready for the other methods that return settings.
func (c Config) Inherit(inherited machine.Settings) (Config, error) {
	if c.RoomsFile != "" {
		rooms, err := c.rooms()
		if err != nil {
			return c, err
		}
		c.customRooms = rooms
	}
	for _, s := range sharedSettings() {
		value, found := inherited[s.flag]
		if !found || s.set == nil || s.isChosen(c) {
			continue
		}
		if err := s.set(&c, value); err != nil {
			return c, fmt.Errorf("%s has an invalid value for --%s: %w; pass that flag to override the value", machine.FileName, s.flag, err)
		}
		c.GivenFlags = append(slices.Clip(c.GivenFlags), s.flag)
	}
	return c, nil
}

// InheritableSettings returns the values that a joining machine passes to Inherit. Defaults are left out, because some
// depend on the release that created the cluster.
func (c Config) InheritableSettings() machine.Settings {
	settings := machine.Settings{}
	for _, s := range sharedSettings() {
		if s.set != nil && s.isChosen(c) {
			settings[s.flag] = s.get(c)
		}
	}
	return settings
}

// GivenSettings returns the values that a joining machine will not inherit, for comparison with EffectiveSettings.
func (c Config) GivenSettings() machine.Settings {
	settings := machine.Settings{}
	for _, s := range sharedSettings() {
		if s.set == nil || s.isChosen(c) {
			settings[s.flag] = s.reported(c)
		}
	}
	return settings
}

// EffectiveSettings returns the values that apply on a machine. The default of --file-space depends on the storage, so
// it is left out; see WithStorageDefaults.
func (c Config) EffectiveSettings(hasRouter bool) machine.Settings {
	settings := machine.Settings{}
	for _, s := range sharedSettings() {
		// Releases up to 0.12.0 have another default for this flag, which must cause no fault where it has no effect.
		isUnused := s.flag == "anonymous-read" && c.WebhookListen == "" && !s.isChosen(c)
		if value := s.reported(c); value != "" && !isUnused && (hasRouter || !s.routerOnly) {
			settings[s.flag] = value
		}
	}
	return settings
}
