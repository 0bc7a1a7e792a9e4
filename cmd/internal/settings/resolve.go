package settings

import (
	"maps"
	"net/url"
	"slices"

	"positivity-exchange/comms/server/accounts"
)

// Cluster is everything that decides the settings, as one node sees it.
type Cluster struct {
	Nodes  []Node                            `json:"nodes"` // the running nodes, oldest first
	Stored map[string]accounts.StoredSetting `json:"stored"`
	// Departed holds the nodes that have left, with only those flags that no running node has. Their followers keep
	// the values, because the node may only be restarting.
	Departed []Node `json:"departed"`

	IsStoredUnknown bool `json:"stored_unknown"` // the accounts have not been read yet
	PredatesFiles   bool `json:"predates_files"` // the cluster was created without file sharing, so FileSpace defaults to off
}

// Node is a shard or a router.
type Node struct {
	Name      string `json:"name"`
	Addr      string `json:"addr"` // identifies a restarted router, whose name is random
	Role      Role   `json:"role"`
	Flags     Values `json:"flags"`
	Inherited Values `json:"inherited"` // what the node's machine received when it joined
	IsOld     bool   `json:"old"`       // the node's release publishes no flags, and ignores stored settings
}

func (n Node) uses(s Setting) bool { return n.Role&s.Role != 0 && !n.IsOld }

func (n Node) hasFlag(s Setting) bool { return n.uses(s) && n.Flags[s.Name] != "" }

// Source is the origin of a value.
type Source string

// The sources, in the order of their precedence.
const (
	FromSuspension  Source = "suspended"
	FromStorage     Source = "stored"
	FromFlag        Source = "flag"
	FromInheritance Source = "inherited"
	FromDefault     Source = "default"
)

// Resolve returns the value of a setting on a node.
func (c Cluster) Resolve(s Setting, n Node) (value string, source Source) {
	stored, inherited := c.Stored[s.Name], n.Inherited[s.Name]
	storedValue, isStored := c.storedValue(s)
	holders := c.Holders(s)
	switch {
	case c.IsStoredUnknown && s.Kind == Risky: // A stored value may turn the flag off.
		return Off, FromDefault
	case stored.IsSuspended:
		return Off, FromSuspension
	case isStored:
		return storedValue, FromStorage
	case n.Flags[s.Name] != "":
		return n.Flags[s.Name], FromFlag
	case s.IsFollowed() && len(holders) > 0:
		return holders[0].Flags[s.Name], FromFlag
	case inherited != "" && stored.Changed == 0 && (s.Kind != Risky || c.mayHaveFlag(s, inherited)):
		return inherited, FromInheritance
	}
	return c.defaultOf(s), FromDefault
}

// storedValue returns the normal form of a stored value. One that only a newer release understands selects the
// default, and not a flag that it was meant to override.
func (c Cluster) storedValue(s Setting) (value string, isStored bool) {
	text := c.Stored[s.Name].Value
	if text == "" || s.Parse == nil {
		return "", false
	}
	if value, err := s.Parse(text); err == nil {
		return value, true
	}
	return c.defaultOf(s), true
}

func (c Cluster) defaultOf(s Setting) string {
	if s.Name == FileSpace && c.PredatesFiles {
		return Off
	}
	return s.Default
}

// Holders returns the nodes whose flag for a setting counts, oldest first.
func (c Cluster) Holders(s Setting) []Node {
	return slices.DeleteFunc(slices.Concat(c.Nodes, c.Departed), func(n Node) bool { return !n.hasFlag(s) })
}

// mayHaveFlag reports whether any node may have a flag with this value. Machines of release 0.13.0 inherited Risky
// settings. Those apply only while the flag exists, so that removing it stops deletion.
func (c Cluster) mayHaveFlag(s Setting, value string) bool {
	return len(c.OldNodes()) > 0 || slices.ContainsFunc(c.Holders(s), func(n Node) bool { return n.Flags[s.Name] == value })
}

// OldNodes returns the names of the running nodes that ignore stored settings.
func (c Cluster) OldNodes() []string {
	return Names(slices.DeleteFunc(slices.Clone(c.Nodes), func(n Node) bool { return !n.IsOld }))
}

// Names returns the sorted names of nodes.
func Names(nodes []Node) (names []string) {
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	slices.Sort(names)
	return names
}

// ValuesOf returns all settings of a node.
func (c Cluster) ValuesOf(n Node) Values {
	values := Values{}
	for _, s := range All() {
		values[s.Name], _ = c.Resolve(s, n)
	}
	return values
}

// WebPushURL returns the URL to which a node's Web Push notifications link, or "" if browsers allow notifications at
// none of the cluster's URLs.
func (c Cluster) WebPushURL(n Node) string {
	for _, n := range slices.Concat([]Node{n}, c.Nodes, c.Departed) {
		for _, link := range []string{n.Flags[WebURL], n.Inherited[WebURL]} {
			if AllowsWebPush(link) {
				return link
			}
		}
	}
	return ""
}

// AllowsWebPush reports whether browsers allow notifications at a URL.
func AllowsWebPush(link string) bool {
	u, err := url.Parse(link)
	return err == nil && (u.Scheme == "https" || slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, u.Hostname()))
}

// After returns c with the departed nodes that follow from the previous state. A departed node's flag is forgotten
// when the node is back, when a running node has that flag, and when px config sets or resets the setting.
func (c Cluster) After(previous Cluster) Cluster {
	c.Departed = nil
	for _, n := range slices.Concat(previous.Nodes, previous.Departed) {
		if slices.ContainsFunc(c.Nodes, func(running Node) bool { return running.Name == n.Name || running.Addr == n.Addr }) {
			continue
		}
		n.Flags, n.Inherited = maps.Clone(n.Flags), nil
		maps.DeleteFunc(n.Flags, func(name, _ string) bool {
			s, _ := Find(name)
			isStillHeld := slices.ContainsFunc(c.Nodes, func(running Node) bool { return running.hasFlag(s) })
			return isStillHeld || !n.uses(s) || c.Stored[name] != previous.Stored[name]
		})
		if len(n.Flags) > 0 {
			c.Departed = append(c.Departed, n)
		}
	}
	return c
}

// Group is a set of nodes on which a setting has the same value from the same source.
type Group struct {
	Value  string
	Source Source
	Nodes  []Node
}

// Groups returns the values of a setting on the running nodes that use it. If there are none, it returns the value
// that a new node would get.
func (c Cluster) Groups(s Setting) (groups []Group) {
	for _, n := range c.Nodes {
		if !n.uses(s) {
			continue
		}
		value, source := c.Resolve(s, n)
		i := slices.IndexFunc(groups, func(g Group) bool { return g.Value == value && g.Source == source })
		if i < 0 {
			i, groups = len(groups), append(groups, Group{Value: value, Source: source})
		}
		groups[i].Nodes = append(groups[i].Nodes, n)
	}
	if groups == nil {
		value, source := c.Resolve(s, Node{})
		return []Group{{Value: value, Source: source}}
	}
	return groups
}
