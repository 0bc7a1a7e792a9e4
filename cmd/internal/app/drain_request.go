package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/tlsconn"
)

// DrainIdleTimeout is how long Drain waits for any data from a draining shard. A healthy shard pings an idle connection
// after comms.PingAfter.
const DrainIdleTimeout = 5 * comms.PingAfter / 2

// leaveTimeout limits the time from a shard's last progress report until it closes the connection. In that time it
// leaves the cluster and the heartbeat registry.
const leaveTimeout = 10 * time.Second

// Drain asks the shard at addr to hand over all its partitions, and returns once the shard has left the cluster. The
// last call to progress has Left set.
func Drain(ctx context.Context, dial peer.Dial, addr, name string, secret []byte, progress func(comms.DrainProgress)) error {
	conn, stop, err := dialAsOperator(ctx, dial, addr, secret, comms.Drain{Name: name})
	if tlsconn.IsConfigError(err) {
		return fmt.Errorf("shard %s: %w", name, err)
	}
	if err != nil {
		return fmt.Errorf("shard %s does not respond at %s and may have crashed, in which case its rooms fail over; run px status to see the shard's state", name, addr)
	}
	defer conn.Close()
	defer stop()
	conn.SetIdle(DrainIdleTimeout)
	for {
		e, err := conn.ReadEvent()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("shard %s has reported no progress for %s; the drain may still be running: run px status to see the shard's state", name, DrainIdleTimeout)
		}
		if err != nil {
			return errors.Join(ctx.Err(), fmt.Errorf("shard %s disconnected before the drain finished: %w", name, err))
		}
		switch e := e.(type) {
		case comms.Error:
			return &e
		case comms.DrainProgress:
			if e.Left {
				return awaitLeft(ctx, conn, e, progress)
			}
			progress(e)
		}
	}
}

// awaitLeft waits until the shard closes the connection, which is the last step of its shutdown. It then passes last,
// the shard's final progress report, to progress.
func awaitLeft(ctx context.Context, conn *comms.Conn, last comms.DrainProgress, progress func(comms.DrainProgress)) error {
	late := time.AfterFunc(leaveTimeout, func() { conn.Close() })
	var err error
	for err == nil {
		_, err = conn.ReadEvent()
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case !late.Stop():
		return fmt.Errorf("shard %s is drained, but did not exit within %s", last.Name, leaveTimeout)
	}
	progress(last)
	return nil
}
