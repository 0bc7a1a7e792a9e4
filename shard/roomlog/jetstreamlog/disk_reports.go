package jetstreamlog

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/ctxtime"
)

// Each embedded server publishes the free space of its disk, so that every process that writes knows all disks. No
// stream stores these subjects.
const (
	diskSubject    = "$PX.DISK"    // a disk, as JSON
	measureSubject = "$PX.MEASURE" // asks all servers to publish at once
)

const (
	diskInterval   = 500 * time.Millisecond
	repeatInterval = 2 * time.Second // between reports that differ by less than minDiskChange
	minDiskChange  = 1 << 20
	diskMaxAge     = 5 * time.Second        // a server that is silent for longer counts as down
	measureTimeout = 500 * time.Millisecond // how long an upload waits for new measurements
)

// ReportDisk publishes the results of measure and layout for the embedded server of the named machine, until ctx ends.
func ReportDisk(
	ctx context.Context, local LocalServer, machine string, measure func() (free, size uint64), layout func() Layout,
) error {
	nc, err := nats.Connect("", nats.InProcessServer(local), nats.Timeout(openTimeout), nats.MaxReconnects(-1))
	if err != nil {
		return err
	}
	defer nc.Close()
	asked := make(chan struct{}, 1)
	_, err = nc.Subscribe(measureSubject, func(*nats.Msg) {
		select {
		case asked <- struct{}{}:
		default:
		}
	})
	var sent disk
	var sentAt time.Time
	for err == nil {
		d := disk{Machine: machine, Layout: layout()}
		d.Free, d.Size = measure()
		if now := time.Now().Truncate(diskInterval); now.Sub(sentAt).Abs() >= repeatInterval || !d.resembles(sent) {
			var report []byte
			if report, err = json.Marshal(d); err == nil {
				sent, sentAt, err = d, now, nc.Publish(diskSubject, report)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-asked:
			sentAt = time.Time{}
		case <-time.After(ctxtime.UntilTick(diskInterval)):
		}
	}
	return err
}

// resembles reports whether a new measurement can wait for repeatInterval.
func (d disk) resembles(sent disk) bool {
	change := max(d.Free, sent.Free) - min(d.Free, sent.Free)
	return change < minDiskChange && d.Size == sent.Size && d.Voters == sent.Voters && maps.Equal(d.Stores, sent.Stores)
}

// diskReports holds the newest measurement of each embedded server. It stays empty with external servers.
type diskReports struct {
	mu        sync.Mutex
	byMachine map[string]diskReport
}

type diskReport struct {
	disk
	received time.Time
}

func (r *diskReports) receive(m *nats.Msg) {
	var d disk
	if json.Unmarshal(m.Data, &d) != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byMachine == nil {
		r.byMachine = map[string]diskReport{}
	}
	r.byMachine[d.Machine] = diskReport{d, time.Now()}
}

// since returns the measurements that have arrived since a given time.
func (r *diskReports) since(oldest time.Time) (all disks) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, report := range r.byMachine {
		if !report.received.Before(oldest) {
			all = append(all, report.disk)
		}
	}
	slices.SortFunc(all, func(a, b disk) int { return cmp.Compare(a.Machine, b.Machine) })
	return all
}

// current returns the measurements of the running servers.
func (r *diskReports) current() disks { return r.since(time.Now().Add(-diskMaxAge)) }

// watchDisks subscribes to the measurements of the embedded servers, and asks for the first ones.
func (l *Log) watchDisks() error {
	if _, err := l.nc.Subscribe(diskSubject, l.disks.receive); err != nil {
		return fmt.Errorf("cannot subscribe to the machines' reports of their disk space: %w", err)
	}
	return l.nc.Publish(measureSubject, nil)
}

// measureDisks returns new measurements, because uploads can fill a disk between two regular ones. For a server that
// does not respond in time, it returns the previous measurement.
func (l *Log) measureDisks(ctx context.Context) disks {
	asked, running := time.Now(), len(l.disks.current())
	if running > 0 && l.nc.Publish(measureSubject, nil) == nil {
		ctx, cancel := context.WithTimeout(ctx, measureTimeout)
		defer cancel()
		for len(l.disks.since(asked)) < running && ctxtime.Sleep(ctx, 2*time.Millisecond) == nil {
		}
	}
	return l.disks.current()
}
