package transfer

import (
	"context"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/shard/roomlog"
)

// importName is the import's node name in the heartbeat registry and in owner records.
const importName = "import"

// heartbeatInterval is the time between the import's heartbeats.
const heartbeatInterval = 500 * time.Millisecond

// register checks that the log is not in use and has never been used, except by an interrupted import of the same
// export. It then adds the import to the heartbeat registry, so that no shard takes its partitions. The caller must
// call leave.
func (i *importer) register(ctx context.Context) (leave func() error, err error) {
	if err := i.checkNoLiveNodes(ctx); err != nil {
		return nil, err
	}
	for p := range i.opts.Partitions {
		o, err := i.readImportOwner(ctx, p)
		if err != nil {
			return nil, err
		}
		if o.Released {
			i.finishedEarlier++
		}
	}
	return i.startHeartbeats(ctx)
}

// startHeartbeats adds the import to the heartbeat registry until the caller calls leave.
func (i *importer) startHeartbeats(ctx context.Context) (leave func() error, err error) {
	self := roomlog.Process{Name: importName, Boot: i.boot, Role: importName, OS: roomlog.ThisProcess(), Version: roomlog.NewestVersion}
	if err := retryRefused(ctx, func() error { return i.log.Register(ctx, self) }); err != nil {
		return nil, err
	}
	beating, stop := context.WithCancel(context.WithoutCancel(ctx))
	var beats sync.WaitGroup
	beats.Go(func() {
		tick := time.NewTicker(heartbeatInterval)
		defer tick.Stop()
		for {
			select {
			case <-beating.Done():
				return
			case <-tick.C:
				i.log.Beat(beating, i.boot, nil) //nolint:errcheck // the next heartbeat may succeed
			}
		}
	})
	return func() error {
		stop()
		beats.Wait()
		return retryRefused(ctx, func() error { return i.log.Deregister(context.WithoutCancel(ctx), i.boot) })
	}, nil
}

// checkNoLiveNodes returns an error if any node in the heartbeat registry is alive.
func (i *importer) checkNoLiveNodes(ctx context.Context) error {
	var living []roomlog.Entry
	err := retryRefused(ctx, func() (err error) { living, err = roomlog.LiveNodes(ctx, i.log); return err })
	if err == nil && len(living) > 0 {
		e := living[0]
		err = fmt.Errorf("storage is in use by %s %s (process %d, %s): stop it first", e.Role, e.Name, e.OS.PID, e.Client)
	}
	return err
}
