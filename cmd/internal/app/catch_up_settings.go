package app

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
)

// catchUpTimeout is how long a starting node waits for one shard's settings.
const catchUpTimeout = 5 * time.Second

// catchUpOnSettings asks a running shard for what the heartbeat registry lacks: the flags of the nodes that have left,
// and the rooms of --rooms. A room is stored only when it is first used, so it would otherwise vanish when its
// partition moves here.
func (m *node) catchUpOnSettings(ctx context.Context) {
	s := &m.settings
	roomsFile, _ := settings.Find(settings.Rooms)
	s.mu.Lock()
	shards := slices.Concat(s.cluster.Holders(roomsFile), s.cluster.Nodes)
	s.mu.Unlock()
	for _, shard := range shards {
		if shard.Role != settings.Shard || shard.IsOld || shard.Name == s.self.Name {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, catchUpTimeout)
		answer, err := m.peers.Call(asking, shard.Addr, comms.Status{Rooms: true})
		cancel()
		report, _ := answer.(comms.StatusReport)
		var known settings.Cluster
		if err == nil {
			known, err = DecodeSettings(report.Settings)
		}
		if err != nil {
			m.logger.Info("cannot fetch the cluster settings from a shard", "shard", shard.Name, "err", err)
			continue
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.cluster = s.cluster.After(known)
		if m.cfg.customRooms == nil && len(s.cluster.Holders(roomsFile)) > 0 {
			s.rooms = report.Rooms
		}
		m.applySettings()
		m.reportSettingFaults()
		return
	}
}
