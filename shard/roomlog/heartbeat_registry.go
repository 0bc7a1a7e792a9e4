package roomlog

import (
	"context"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// Process identifies one run of a node. Several nodes may share one operating system process, as in px up.
type Process struct {
	Name   string    `json:"name"` // node name, stable across restarts
	Boot   string    `json:"boot"` // ID of this run; sorts by start time
	Role   string    `json:"role"` // "shard" or "router"
	Client string    `json:"client"`
	OS     OSProcess `json:"os"`
	Alone  bool      `json:"alone"` // the OS process runs only shards, so it may be killed

	// Release is the node's comms.Release. It is empty up to 0.12.0.
	Release string `json:"release,omitempty"`
	// Version is the newest storage format that the node supports.
	Version int `json:"version,omitempty"`
	// Bucket is the node's --s3-url.
	Bucket string `json:"bucket,omitempty"`
	// Flags has the node's flags for cluster settings, as a URL query. It must stay short, and contain no secrets.
	Flags string `json:"flags,omitempty"`
	// FollowsSettings is false in 0.13.0, whose nodes publish no Flags and ignore stored settings.
	FollowsSettings bool `json:"follows,omitempty"`
	// RequestsClaim is always true. Nodes of 0.13.0 do not start beside a node without it.
	RequestsClaim bool `json:"requests_claim,omitempty"`
}

// OSProcess identifies an operating system process, even after its PID is reused. Unknown fields are zero. Two values
// are comparable only if Kernel and PIDNS are known and equal.
type OSProcess struct {
	Kernel string `json:"kernel"` // boot id of the kernel
	PIDNS  string `json:"pidns"`  // PID namespace
	PID    int    `json:"pid"`
	Start  uint64 `json:"start"` // start time in clock ticks since the kernel's boot
}

// Entry is one node's entry in the heartbeat registry.
type Entry struct {
	Process
	Beat  uint64 `json:"beat"`            // changes with every heartbeat
	Wants []int  `json:"wants,omitempty"` // partitions whose owner is alive but unreachable from this node
}

// heartbeatWait is longer than the heartbeat interval of any node.
const heartbeatWait = 1500 * time.Millisecond

// LiveNodes returns the registry entries of live nodes: those whose process exists on this host, or whose heartbeat
// changes within heartbeatWait.
func LiveNodes(ctx context.Context, log Registry) (live []Entry, err error) {
	before, err := log.Entries(ctx)
	if err != nil {
		return nil, err
	}
	beats := map[string]uint64{}
	for _, e := range before {
		switch known, gone := ProcessGone(e.OS); {
		case !known:
			beats[e.Boot] = e.Beat
		case !gone:
			live = append(live, e)
		}
	}
	if len(beats) == 0 {
		return live, nil
	}
	// The remaining nodes run on other hosts or in other containers, so wait for their heartbeats.
	if err := ctxtime.Sleep(ctx, heartbeatWait); err != nil {
		return nil, err
	}
	after, err := log.Entries(ctx)
	for _, e := range after {
		if beat, there := beats[e.Boot]; there && beat != e.Beat {
			live = append(live, e)
		}
	}
	return live, err
}
