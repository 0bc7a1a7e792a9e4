package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

const (
	hotRoomCount = 10
	hotMessages  = 4 // additional messages in each postInterval
	heatDuration = 30 * time.Second
	heatHelp     = "\n`heat` makes one shard's rooms busy, and shows how px spreads them."
)

// loadShares holds fractions of the cluster's load: the heated shard's before rebalancing, and the busiest shard's after.
type loadShares struct {
	Before float64 `json:"before"`
	After  float64 `json:"after"`
}

// heat makes some of a shard's background rooms busy, instead of any that were busy before.
func (c *simUsers) heat(shard string) {
	now := c.placement()
	c.trafficMu.Lock()
	defer c.trafficMu.Unlock()
	c.hotRooms, c.hotUntil = nil, time.Now().Add(heatDuration)
	for i := 2; i < len(c.rooms) && len(c.hotRooms) < hotRoomCount; i++ {
		if now.shardOf(c.rooms[i]) == shard {
			c.hotRooms = append(c.hotRooms, i)
		}
	}
}

// postToHotRooms posts the additional messages of the n-th postInterval. The caller holds trafficMu.
func (c *simUsers) postToHotRooms(n int) {
	if len(c.hotRooms) == 0 || time.Now().After(c.hotUntil) {
		return
	}
	texts := phrases()
	for i := n * hotMessages; i < (n+1)*hotMessages; i++ {
		room, round := c.hotRooms[i%len(c.hotRooms)], i/len(c.hotRooms)
		c.senderOf(room, round).Post(c.rooms[room], texts[i%len(texts)], 0)
	}
}

// heatAndRebalance heats the shard of o, runs px rebalance, and sets o.Load.
func (h *host) heatAndRebalance(ctx context.Context, o *outcome) error {
	h.users.heat(o.Shard)
	h.post(fmt.Sprintf("The rooms of %s are getting busy. Measuring the load, then moving some…", o.Shard))
	cmd := exec.CommandContext(ctx, h.cluster.program, "rebalance", "--json", "--window", "3s",
		"--router", h.users.router, "--data", h.cluster.data())
	cmd.Env = append(withoutClusterVars(os.Environ()), "XDG_STATE_HOME="+h.cluster.workDir.dir)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%w: %s", err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	var report struct {
		Shards []struct {
			Shard string
			loadShares
		}
	}
	err = json.Unmarshal(out, &report)
	for _, s := range report.Shards {
		if s.Shard == o.Shard {
			o.Load.Before = s.Before
		}
		o.Load.After = max(o.Load.After, s.After)
	}
	return err
}
