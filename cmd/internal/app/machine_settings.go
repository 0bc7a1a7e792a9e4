package app

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/settings"
)

// A joining machine is checked against the cluster's settings, and saves those that other nodes would follow. It thus
// keeps them if the first machine is lost, or after a rollback.
//
// This file converts between settings.Values and machine.Settings. They differ in one value: for machines, web-push
// is the web client's URL instead of "on".

// Inherit returns the configuration with the settings that a machine has saved.
func (c Config) Inherit(saved machine.Settings) (Config, error) {
	c, err := c.withRoomsLoaded()
	if err != nil {
		return c, err
	}
	c.inherited = settings.Values{}
	for _, s := range settings.All() {
		value, found := saved[s.Name]
		switch {
		case !found || c.Flags[s.Name] != "":
		case s.Name == settings.Rooms && c.customRooms == nil && value != settings.BuiltInRooms:
			err = json.Unmarshal([]byte(value), &c.customRooms)
		case s.Name == settings.WebPush && value != settings.Off:
			c.inherited[s.Name], c.inherited[settings.WebURL] = settings.On, value
		case s.Parse != nil:
			c.inherited[s.Name], err = s.Parse(value)
		}
		if err != nil {
			const format = "%s has an invalid value for --%s: %w; pass that flag to override the value"
			return c, fmt.Errorf(format, machine.FileName, s.Name, err)
		}
	}
	return c, nil
}

// forMachines converts a node's values. Machines do not compare their URLs.
func forMachines(values settings.Values, webPushURL string) machine.Settings {
	converted := machine.Settings{}
	maps.Copy(converted, values)
	delete(converted, settings.WebURL)
	if values.IsOn(settings.WebPush) {
		converted[settings.WebPush] = cmp.Or(webPushURL, settings.Off)
	}
	return converted
}

// GivenSettings returns the values that the process was given or has inherited. Defaults are left out, because some
// depend on the release that created the cluster.
func (c Config) GivenSettings() machine.Settings {
	self := c.settingsNode(0)
	values := settings.Values{settings.PushTokenFile: settings.FileMissing, settings.TLSCert: settings.FileMissing}
	maps.Copy(values, self.Inherited)
	maps.Copy(values, self.Flags)
	return forMachines(values, settings.Cluster{}.WebPushURL(self))
}

// SavedSettings returns GivenSettings as Inherit reads them.
func (c Config) SavedSettings() machine.Settings {
	saved := c.GivenSettings()
	delete(saved, settings.PushTokenFile)
	delete(saved, settings.TLSCert)
	if c.customRooms != nil {
		saved[settings.Rooms] = string(c.roomsJSON())
	}
	return saved
}

// InheritableSettings returns those of SavedSettings that a joining machine receives.
func (c Config) InheritableSettings() machine.Settings {
	inheritable := c.SavedSettings()
	maps.DeleteFunc(inheritable, func(name, _ string) bool {
		s, _ := settings.Find(name)
		return s.Kind == settings.Risky
	})
	return inheritable
}

// InitialSettings returns what a machine reports until its nodes call OnSettings. The settings of routers are left out,
// because it may have none.
func (c Config) InitialSettings() machine.Settings {
	return reportedSettings(settings.Cluster{}, c.settingsNode(settings.Shard))
}

// reportedSettings returns the values with which a joining machine's flags must agree. Stored settings are left out,
// because they override any flag.
func reportedSettings(cluster settings.Cluster, self settings.Node) machine.Settings {
	values := settings.Values{}
	for _, s := range settings.All() {
		value, source := cluster.Resolve(s, self)
		isUsed := s.Role&(self.Role|settings.Shard) != 0 // Every machine runs a shard.
		if (isUsed || source != settings.FromDefault) && cluster.Stored[s.Name].Value == "" {
			values[s.Name] = value
		}
	}
	return forMachines(values, cluster.WebPushURL(self))
}
