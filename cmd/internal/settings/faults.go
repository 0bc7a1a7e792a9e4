package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// Faults returns the problems with the settings that a node uses. The texts do not depend on the node, so that px
// status lists each once.
func (c Cluster) Faults(n Node) (faults []comms.Fault) {
	if c.IsStoredUnknown { // The node reports that the accounts are unreadable.
		return nil
	}
	var suspended []string
	hasStored := false
	for _, s := range All() {
		if c.Stored[s.Name].IsSuspended {
			suspended = append(suspended, s.Name)
		}
		hasStored = hasStored || c.Stored[s.Name].Value != ""
		if n.uses(s) && s.Kind != Address {
			faults = slices.Concat(faults, c.disagreement(s), c.lostFlag(s), c.invalidStoredValue(s))
		}
	}
	if len(suspended) > 0 {
		faults = append(faults, comms.Fault{
			What:   "px import has suspended these settings: " + strings.Join(suspended, ", "),
			Remedy: "unless this is a restore drill, run px config resume",
		})
	}
	if old := c.OldNodes(); hasStored && len(old) > 0 {
		faults = append(faults, comms.Fault{
			What:   "the settings of px config are ignored by the older release on " + listNames(old),
			Remedy: "upgrade those nodes, or give them the values as flags",
		})
	}
	if n.Role&Shard != 0 && c.ValuesOf(n).IsOn(WebPush) && c.WebPushURL(n) == "" {
		faults = append(faults, comms.Fault{
			What:   "web-push is on, but no node has a --web-url with https, so browsers get no notifications",
			Remedy: "restart a node with --web-url, or run px config set web-push off",
		})
	}
	return faults
}

// disagreement returns a fault if a setting differs between the running nodes.
func (c Cluster) disagreement(s Setting) []comms.Fault {
	byValue := map[string][]Node{}
	for _, g := range c.Groups(s) {
		byValue[g.Value] = append(byValue[g.Value], g.Nodes...)
	}
	if len(byValue) < 2 {
		return nil
	}
	var values []string
	for _, value := range slices.Sorted(maps.Keys(byValue)) {
		values = append(values, value+" on "+listNames(Names(byValue[value])))
	}
	fix := "Choose the value for all nodes with px config set " + s.Name + " VALUE"
	if s.Parse == nil {
		fix = "Restart the nodes so that they have the same --" + s.Name
	}
	return []comms.Fault{{What: "the nodes disagree on --" + s.Name, Remedy: "it is " + strings.Join(values, "; ") + ". " + fix}}
}

// lostFlag returns a fault if a value depends on a flag that no running node has: the value is lost at the next
// restart, or has already left with its node.
func (c Cluster) lostFlag(s Setting) []comms.Fault {
	running := c
	running.Departed = nil
	if c.Stored[s.Name].Value != "" || len(running.Holders(s)) > 0 {
		return nil
	}
	for _, n := range c.Nodes {
		lost, origin := "", "a machine has inherited"
		if departed := c.Holders(s); len(departed) > 0 {
			lost, origin = departed[0].Flags[s.Name], departed[0].Name+" had"
		} else if c.Stored[s.Name].Changed == 0 {
			lost = n.Inherited[s.Name]
		}
		if left, _ := running.Resolve(s, n); !n.uses(s) || lost == "" || lost == left {
			continue
		}
		keep := fmt.Sprintf("run px config set %s %s", s.Name, lost)
		if s.Parse == nil {
			keep = "restart the nodes with --" + s.Name
		}
		return []comms.Fault{{
			What:   fmt.Sprintf("no running node has the --%s that %s", s.Name, origin),
			Remedy: fmt.Sprintf("if you still want the setting, %s; otherwise, run px config reset %s", keep, s.Name),
		}}
	}
	return nil
}

// invalidStoredValue returns a fault for a stored value that this release does not understand.
func (c Cluster) invalidStoredValue(s Setting) []comms.Fault {
	text := c.Stored[s.Name].Value
	if text == "" || s.Parse == nil {
		return nil
	}
	if _, err := s.Parse(text); err != nil {
		return []comms.Fault{{
			What:   "the stored value of " + s.Name + " is invalid, so its default applies",
			Remedy: fmt.Sprintf("run px config set %s VALUE, and %v", s.Name, err),
		}}
	}
	return nil
}

// maxNames keeps the faults of a large cluster readable.
const maxNames = 8

// listNames joins the first names with commas.
func listNames(names []string) string {
	if len(names) > maxNames {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames], ", "), len(names)-maxNames)
	}
	return strings.Join(names, ", ")
}
