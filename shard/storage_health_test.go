package shard

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
)

// slowLog delays its response to Inspect.
type slowLog struct {
	roomlog.Log
	takes time.Duration
}

func (l slowLog) Inspect(context.Context) roomlog.Health {
	time.Sleep(l.takes)
	return roomlog.Health{Stuck: true}
}

// TestSlowStorageIsReportedAsFault checks that the fault clears afterwards, and that status requests do not wait for
// storage.
func TestSlowStorageIsReportedAsFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Server{opts: Options{Log: slowLog{takes: time.Minute}, Health: &health.Registry{}}, erasures: newEraseBudget(nil), notifier: &push.Notifier{}}
		done := make(chan struct{})
		began := time.Now()
		go func() {
			defer close(done)
			if found := s.inspectStore(t.Context()); !found.Stuck {
				t.Errorf("%+v", found)
			}
		}()
		for _, c := range []struct {
			after  time.Duration
			faults int
		}{{storeSlow - time.Second, 0}, {storeSlow + time.Second, 1}, {2 * time.Minute, 0}} {
			time.Sleep(time.Until(began.Add(c.after)))
			found := s.opts.Health.Faults()
			if len(found) != c.faults || c.faults > 0 && (found[0].Kind != comms.FaultFailing ||
				!strings.Contains(found[0].What, "has not responded") || found[0].Since != began.UnixMilli()) {
				t.Errorf("after %s: %+v", c.after, found)
			}
			s.addHealthAndTotals(&comms.MemberStatus{})
		}
		<-done
	})
}
