package demo

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	initialShards  = 5
	maxShards      = 9                // shards are named s1 to s9
	freezeDuration = 10 * time.Second // how long a frozen shard stays stopped before it resumes automatically
)

// clusterState is the state of the demo's shards. The lists are sorted.
type clusterState struct {
	Running []string `json:"running"`
	Frozen  []string `json:"frozen,omitempty"`
	Here    string   `json:"here"` // the shard that serves the #demo room
}

func shardName(n int) string { return fmt.Sprint("s", n) }

// unusedShardNames lists the names available for a new shard.
func (s clusterState) unusedShardNames() (names []string) {
	for n := 1; n <= maxShards; n++ {
		if name := shardName(n); !slices.Contains(s.Running, name) && !slices.Contains(s.Frozen, name) {
			names = append(names, name)
		}
	}
	return names
}

// validateCommand fills in the command's default shard and validates it. A non-empty refusal is the reply that rejects
// the command.
func validateCommand(s clusterState, c command) (_ command, refusal string) {
	switch c.Verb {
	case kill, freeze, drain:
		c.Shard = cmp.Or(c.Shard, s.Here)
		return c, s.stopRefusalText(c)
	case heat:
		c.Shard = cmp.Or(c.Shard, s.Here)
		switch {
		case len(s.Frozen) > 0:
			return c, "px rebalances only a healthy cluster. Type `thaw` first."
		case len(s.Running) == 1:
			return c, "One shard cannot share its load. Type `add` first."
		}
		return c, s.stopRefusalText(c)
	case thaw:
		if len(s.Frozen) == 0 {
			return c, "No shard is frozen."
		}
		if c.Shard = cmp.Or(c.Shard, s.Frozen[0]); !slices.Contains(s.Frozen, c.Shard) {
			return c, fmt.Sprintf("%s is not frozen. Try `thaw %s`.", c.Shard, s.Frozen[0])
		}
	case add:
		free := s.unusedShardNames()
		if len(free) == 0 {
			return c, fmt.Sprintf("The demo is limited to %d shards. Try `kill`.", maxShards)
		}
		if c.Shard = cmp.Or(c.Shard, free[0]); !slices.Contains(free, c.Shard) {
			return c, fmt.Sprintf("A new shard can be named %s.", joinNames(free, "or"))
		}
	}
	return c, ""
}

// stopRefusalText returns the reply that rejects a kill, freeze or drain, or "" if the command is allowed.
func (s clusterState) stopRefusalText(c command) string {
	isFrozen := slices.Contains(s.Frozen, c.Shard)
	switch {
	case isFrozen && c.Verb == kill:
		return ""
	case isFrozen:
		return fmt.Sprintf("%s is frozen. Try `thaw %[1]s` or `kill %[1]s`.", c.Shard)
	case !slices.Contains(s.Running, c.Shard):
		return fmt.Sprintf("You can %s %s.", c.Verb, joinNames(s.Running, "or"))
	case len(s.Running) == 1:
		return fmt.Sprintf("%s is the last running shard, and the chat needs one. Type `add` first.", c.Shard)
	}
	return ""
}

// joinNames formats names as in "s1, s2 and s3".
func joinNames(names []string, last string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " " + last + " " + names[len(names)-1]
}
