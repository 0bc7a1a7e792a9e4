package roomlog

import (
	"context"
	"time"
)

// heartbeatWait is longer than the heartbeat interval of any node.
const heartbeatWait = 1500 * time.Millisecond

// Living returns the registry entries of live nodes: those whose process exists on this host, or whose heartbeat
// changes while Living waits.
func Living(ctx context.Context, log Log) (living []Entry, err error) {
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
			living = append(living, e)
		}
	}
	if len(beats) == 0 {
		return living, nil
	}
	select { // the rest run on other hosts or in other containers, so wait for their heartbeats
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(heartbeatWait):
	}
	after, err := log.Entries(ctx)
	for _, e := range after {
		if beat, there := beats[e.Boot]; there && beat != e.Beat {
			living = append(living, e)
		}
	}
	return living, err
}
