package app

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// A node publishes its flags in the heartbeat registry. It resolves the cluster settings whenever the running nodes or
// the stored values have changed. It learns both from reads that it makes anyway.

// Keys in roomlog.Process.Flags, in addition to the names of settings.
const (
	inheritedPrefix = "inherited."
	webhookPortKey  = "webhook-listen"
)

// nodeSettings is a node's view of the cluster settings.
type nodeSettings struct {
	self  settings.Node
	apply func(appliedSettings) // passes the values to the shard or the router

	hasSeenRoomsFile atomic.Bool // a shard of the cluster has had --rooms

	mu      sync.Mutex
	inputs  settingsInputs
	boots   []string // the running nodes, sorted
	cluster settings.Cluster
	applied appliedSettings
	faults  []comms.Fault
	rooms   []comms.Room // set by catchUpOnSettings
}

// settingsInputs is the state of the accounts from which the settings were resolved.
type settingsInputs struct {
	stored            accounts.StoredSettings
	isLoaded, isStale bool
}

// appliedSettings is what a shard or a router needs to configure itself.
type appliedSettings struct {
	settings.Values
	webPushURL string       // empty unless Web Push is on
	emailURL   string       // for the links in emails; empty unless email is on
	rooms      []comms.Room // from another shard's rooms file
	isStale    bool         // the accounts are unreadable, so the stored values may have changed
}

// settingsNode returns the process as a node with the given role. It has the flags of other roles too.
func (c Config) settingsNode(role settings.Role) settings.Node {
	flags := settings.Values{}
	maps.Copy(flags, c.Flags)
	if c.WebURL != "" {
		flags[settings.WebURL] = c.WebURL
	}
	if c.customRooms != nil { // The list is too long for a heartbeat.
		flags[settings.Rooms] = fmt.Sprintf("a list of %d with checksum %.4x", len(c.customRooms), sha256.Sum256(c.roomsJSON()))
	}
	if len(c.PushTokens) > 0 {
		flags[settings.PushTokenFile] = settings.FileGiven
	}
	if c.TLS.Cert != "" {
		flags[settings.TLSCert] = settings.FileGiven
	}
	return settings.Node{Name: c.Name, Role: role, Flags: flags, Inherited: c.inherited}
}

// settingsRole converts a node's role.
func settingsRole(role membership.Role, hasWebhookPort bool) settings.Role {
	switch {
	case role == membership.RoleShard:
		return settings.Shard
	case hasWebhookPort:
		return settings.Router | settings.WebhookPort
	}
	return settings.Router
}

// encodeFlags returns the value of roomlog.Process.Flags. Every heartbeat rewrites it, so it has only what the node uses.
func encodeFlags(n settings.Node) string {
	query := url.Values{}
	if n.Role&settings.WebhookPort != 0 {
		query.Set(webhookPortKey, "")
	}
	for _, s := range settings.All() {
		switch {
		case s.Role&n.Role == 0:
		case n.Flags[s.Name] != "":
			query.Set(s.Name, n.Flags[s.Name])
		case n.Inherited[s.Name] != "":
			query.Set(inheritedPrefix+s.Name, n.Inherited[s.Name])
		}
	}
	return query.Encode()
}

// decodeNode returns the node that a registry entry describes.
func decodeNode(p roomlog.Process) settings.Node {
	query, _ := url.ParseQuery(p.Flags) // The result has all valid pairs.
	n := settings.Node{
		Name: p.Name, Addr: p.Client, Role: settingsRole(membership.Role(p.Role), query.Has(webhookPortKey)),
		Flags: settings.Values{}, Inherited: settings.Values{}, IsOld: !p.FollowsSettings,
	}
	for _, s := range settings.All() {
		if value := query.Get(s.Name); value != "" {
			n.Flags[s.Name] = value
		} else if value := query.Get(inheritedPrefix + s.Name); value != "" {
			n.Inherited[s.Name] = value
		}
	}
	return n
}

// updateSettings resolves and applies the settings if their inputs have changed. accountsErr is the result of the
// latest read of the accounts.
func (m *node) updateSettings(accountsErr error) {
	s := &m.settings
	s.mu.Lock()
	defer s.mu.Unlock()
	inputs := settingsInputs{stored: m.accounts.StoredSettings(), isLoaded: m.accounts.Loaded(), isStale: accountsErr != nil}
	entries := m.liveness.Entries()
	boots := make([]string, 0, len(entries))
	for i := range entries {
		if boot := entries[i].Boot; boot == m.boot || m.cluster.Alive(boot) {
			boots = append(boots, boot)
		}
	}
	slices.Sort(boots)
	if s.applied.Values != nil && inputs == s.inputs && slices.Equal(boots, s.boots) {
		return
	}
	s.inputs, s.boots = inputs, boots

	storer, storesFiles := m.log.(roomlog.FileStorer)
	cluster := settings.Cluster{
		Stored: inputs.stored.ByName(), IsStoredUnknown: !inputs.isLoaded, PredatesFiles: !storesFiles || storer.PredatesFiles(),
	}
	for _, boot := range boots {
		i := slices.IndexFunc(entries, func(e roomlog.Entry) bool { return e.Boot == boot })
		cluster.Nodes = append(cluster.Nodes, decodeNode(entries[i].Process))
	}
	s.cluster = cluster.After(s.cluster)
	m.applySettings()
	m.reportSettingFaults()
}

// applySettings puts the resolved settings into effect, and logs those that have changed. The caller holds settings.mu.
func (m *node) applySettings() {
	s := &m.settings
	if rooms, _ := settings.Find(settings.Rooms); len(s.cluster.Holders(rooms)) > 0 {
		s.hasSeenRoomsFile.Store(true)
	}
	if m.cfg.OnSettings != nil && !s.cluster.IsStoredUnknown {
		m.cfg.OnSettings(reportedSettings(s.cluster, s.self))
	}
	before := s.applied
	now := appliedSettings{Values: s.cluster.ValuesOf(s.self), rooms: s.rooms, isStale: s.inputs.isStale}
	if now.IsOn(settings.WebPush) {
		now.webPushURL = s.cluster.WebPushURL(s.self)
	}
	if now.Text(settings.SMTPURL) != "" {
		now.emailURL = s.cluster.WebPushURL(s.self) // One-click unsubscribing requires https too.
	}
	hasSameURLs := now.webPushURL == before.webPushURL && now.emailURL == before.emailURL
	if maps.Equal(now.Values, before.Values) && hasSameURLs && now.isStale == before.isStale &&
		len(now.rooms) == len(before.rooms) { // The rooms are set only once.
		return
	}
	s.applied = now
	m.cfg.connLimits.SetExempt(now.Networks(settings.LimitExempt))
	s.apply(now)
	for _, setting := range settings.All() {
		value, source := s.cluster.Resolve(setting, s.self)
		isExpected := value == before.Values[setting.Name]
		if before.Values == nil {
			isExpected = source == settings.FromDefault || value == s.self.Flags[setting.Name]
		}
		if setting.Role&s.self.Role != 0 && !isExpected {
			m.logger.Info("applying a cluster setting", "name", setting.Name, "value", setting.Show(value), "source", source)
		}
	}
}

// reportSettingFaults updates the node's status, and logs new faults. The caller holds settings.mu.
func (m *node) reportSettingFaults() {
	s := &m.settings
	faults := s.cluster.Faults(s.self)
	for _, f := range faults {
		if !slices.ContainsFunc(s.faults, func(known comms.Fault) bool { return known.What == f.What }) {
			m.logger.Warn(f.What + ": " + f.Remedy)
		}
	}
	s.faults = faults
	m.health.Set("settings", faults...)
}

// describeSettings returns the value of comms.StatusReport.Settings, which includes any change that was stored before.
func (m *node) describeSettings(ctx context.Context) string {
	m.updateSettings(m.accounts.read(ctx))
	m.settings.mu.Lock()
	defer m.settings.mu.Unlock()
	text, _ := json.Marshal(m.settings.cluster) // It consists of strings and numbers.
	return string(text)
}

// DecodeSettings decodes comms.StatusReport.Settings.
func DecodeSettings(text string) (cluster settings.Cluster, err error) {
	err = json.Unmarshal([]byte(text), &cluster)
	return cluster, err
}
