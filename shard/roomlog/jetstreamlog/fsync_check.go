package jetstreamlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"positivity-exchange/shard/roomlog"
)

// monitorTimeout limits each request to a monitoring port.
const monitorTimeout = 3 * time.Second

// checkServersSyncAlways verifies, for --sync full, that each server syncs every write. Only the monitoring ports expose that
// setting. A minority of servers may be unreachable, so that a shard can restart while they are down.
func checkServersSyncAlways(opts Options) error {
	if opts.Embedded != nil {
		return nil
	}
	if opts.Sync != roomlog.SyncFull {
		opts.Logger.Info("by default, JetStream syncs to disk every 2 minutes, so recent messages can be lost if a majority of the NATS servers lose power at once; to prevent this, set sync_interval: always on each server (--sync full verifies that setting)")
		return nil
	}
	if len(opts.Monitor) == 0 {
		return errors.New("--sync full requires --nats-monitor: set sync_interval: always in each NATS server's jetstream block, then pass --nats-monitor http://HOST:8222 for each server so that px can verify the setting")
	}
	client := http.Client{Timeout: monitorTimeout}
	defer client.CloseIdleConnections()
	var lost []error
	for _, base := range opts.Monitor {
		var varz struct {
			Name      string `json:"server_name"`
			JetStream struct {
				Config struct {
					SyncAlways bool `json:"sync_always"`
				} `json:"config"`
				Meta struct {
					Size int `json:"cluster_size"`
				} `json:"meta"` // absent on a standalone server
			} `json:"jetstream"`
		}
		resp, err := client.Get(strings.TrimSuffix(base, "/") + "/varz")
		if err != nil {
			lost = append(lost, err)
			continue
		}
		err = json.NewDecoder(resp.Body).Decode(&varz)
		resp.Body.Close()
		if err != nil {
			return fmt.Errorf("--nats-monitor %s: %w", base, err)
		}
		if !varz.JetStream.Config.SyncAlways {
			return fmt.Errorf("--sync full: NATS server %s at %s does not sync every write: set sync_interval: always in its jetstream block", varz.Name, base)
		}
		if size := varz.JetStream.Meta.Size; len(opts.Monitor) < size {
			return fmt.Errorf("--sync full: there are %d NATS servers, but --nats-monitor lists %d: repeat the flag for each server", size, len(opts.Monitor))
		}
	}
	if 2*len(lost) >= len(opts.Monitor) {
		return fmt.Errorf("--nats-monitor: %w", errors.Join(lost...))
	}
	for _, err := range lost {
		opts.Logger.Warn("--sync full: cannot reach one NATS server to verify that it syncs every write; continuing, because a majority of the servers passed the check", "err", err)
	}
	return nil
}
