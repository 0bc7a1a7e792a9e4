package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

const (
	monitorTimeout      = 3 * time.Second  // limits each request to a monitoring port
	syncRecheckInterval = 10 * time.Second // the time between repetitions of a failed check
)

const syncRemedy = "set sync_interval: always and a monitoring port on each NATS server, and pass each port to px with " +
	"--nats-monitor http://HOST:8222; to accept that a power failure can lose messages, set --sync normal"

// syncCheck has the result of the last checkServersSyncAlways.
type syncCheck struct {
	opts  Options
	err   atomic.Pointer[error] // nil before the first check
	began atomic.Int64          // when the last repetition began, in Unix milliseconds

	reconnects atomic.Uint64 // how often the connection had reconnected by then
}

func (c *syncCheck) verify(ctx context.Context) {
	c.err.Store(new(checkServersSyncAlways(ctx, c.opts)))
}

func (c *syncCheck) failure() error { return *c.err.Load() }

// syncFaults returns a fault while syncing is unverified. It repeats the check in the background, because a monitoring
// port may not respond, and the fault must end once the servers are fixed.
func (l *Log) syncFaults() []comms.Fault {
	failure := l.syncing.failure()
	last, now := l.syncing.began.Load(), time.Now().UnixMilli()
	reconnects := l.nc.Stats().Reconnects
	isDue := failure != nil || reconnects != l.syncing.reconnects.Load() // A restarted server may have other settings.
	if isDue && now-last >= syncRecheckInterval.Milliseconds() && l.syncing.began.CompareAndSwap(last, now) {
		l.syncing.reconnects.Store(reconnects)
		if ctx, done, err := l.calls.begin(context.Background(), syncRecheckInterval); err == nil {
			go func() {
				defer done()
				l.syncing.verify(ctx)
			}()
		}
	}
	if failure == nil {
		return nil
	}
	return []comms.Fault{{What: "a power failure may lose acknowledged messages: " + failure.Error(), Remedy: syncRemedy}}
}

// checkServersSyncAlways verifies, for --sync full, that each server syncs every write. Only the monitoring ports expose that
// setting. A minority of servers may be unreachable, so that a shard can restart while they are down.
func checkServersSyncAlways(ctx context.Context, opts Options) error {
	if opts.Embedded != nil || opts.Existing || opts.Sync == roomlog.SyncNormal {
		return nil
	}
	if len(opts.Monitor) == 0 {
		return errors.New("px cannot verify the servers' sync_interval without --nats-monitor")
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
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(base, "/")+"/varz", nil)
		if err != nil {
			return fmt.Errorf("--nats-monitor: %w", err)
		}
		resp, err := client.Do(req)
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
			return fmt.Errorf("NATS server %s at %s lacks sync_interval: always in its jetstream block", varz.Name, base)
		}
		if size := varz.JetStream.Meta.Size; len(opts.Monitor) < size {
			return fmt.Errorf("there are %d NATS servers, but --nats-monitor lists %d: repeat the flag for each server", size, len(opts.Monitor))
		}
	}
	if 2*len(lost) >= len(opts.Monitor) {
		return fmt.Errorf("--nats-monitor: %d of %d servers do not respond: %w", len(lost), len(opts.Monitor), lost[0])
	}
	for _, err := range lost {
		opts.Logger.Warn("cannot reach one NATS server to verify that it syncs every write; continuing, because a majority of the servers passed the check", "err", err)
	}
	return nil
}
