package faulttest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

// divergedWarning is part of what a machine logs if one of its replicas differs from the others.
const divergedWarning = "has diverged from the other replicas"

// diskDamage records the damage that a run has done to the machines' disks.
type diskDamage struct {
	mu     sync.Mutex // held during an episode, because px survives damage on only one machine at a time
	byHost map[string]int
}

// damageMachine damages a message file of a machine that is running, stopped or killed, and waits for the repair.
func damageMachine(ctx context.Context, e *Episode, p *Process) error {
	c := e.Cluster
	if !c.disks.mu.TryLock() {
		return errNoFreeTarget
	}
	defer c.disks.mu.Unlock()
	before, err := machine.Load(c.dataOf(p.Name))
	if err != nil || !before.MayRepair(time.Now()) {
		return err
	}
	if c.disks.byHost == nil {
		c.disks.byHost = map[string]int{}
	}
	c.disks.byHost[p.Name]++
	kinds := []string{"bit", "sector", "truncate", "delete"}
	state := []string{"running", "stopped", "killed"}[e.Rand.IntN(3)]
	switch state {
	case "running":
		kinds = kinds[:2] // A running machine reports a lost file that users read, but leaves the repair to the operator.
	case "stopped":
		if err := e.ErrUnlessOverlapping(p.Terminate(machineTimeout)); err != nil {
			return err
		}
	case "killed":
		p.Kill()
	}
	kind := kinds[e.Rand.IntN(len(kinds))]
	path, persists, err := damageMessageFile(c.dataOf(p.Name), kind, e.Rand.Float64(), e.Rand.Float64())
	e.t.Logf("%s: %s in %s, while px is %s", e.ID, kind, path, state)
	if state != "running" {
		_, startErr := c.StartMachine(p.Name)
		err = errors.Join(err, startErr)
	}
	if err != nil {
		return err
	}
	isRepaired := func() bool {
		now, err := machine.Load(c.dataOf(p.Name))
		return err == nil && now.Name != before.Name && !now.Repairing
	}
	// NATS may also rewrite the file from its cache or its Raft log. px then needs some time to compare the replicas.
	timeout := machineTimeout
	if state == "running" {
		timeout += scrubDelay(c.dataOf(p.Name))
	}
	if err := waitFor(ctx, timeout, "repair of "+path, func() bool { return isRepaired() || !persists() }); err != nil {
		return err
	}
	for end := time.Now().Add(e.Length); !isRepaired() && time.Now().Before(end) && ctx.Err() == nil; {
		sleep(ctx, 100*time.Millisecond)
	}
	if err := c.AwaitHealthyStreams(ctx); err != nil {
		return err
	}
	// A repaired machine builds its read cache before it serves, which takes longer the more the run has stored.
	isReady := func() bool { return machine.Waiting(c.dataOf(p.Name)) == "" }
	return e.ErrUnlessOverlapping(waitFor(ctx, machineTimeout+scrubDelay(c.dataOf(p.Name)), "return of "+p.Name, isReady))
}

// scrubDelay returns how long the scrub may take to find damage in a data directory. By the manual, a pass reads 4 MB/s
// and is followed by a pause ten times as long. The damaged file may be the first of one pass and the last of the next.
func scrubDelay(data string) time.Duration {
	const bytesPerSecond, passes = 4 << 20, 1 + 10 + 1
	var total int64
	for _, size := range messageFiles(data, "*") {
		total += size
	}
	return passes * time.Second * time.Duration(total/bytesPerSecond)
}

// messageFiles returns the sizes, by path, of the message files of the streams that match a pattern.
func messageFiles(data, streams string) map[string]int64 {
	// The pattern is valid, so Glob cannot fail.
	paths, _ := filepath.Glob(filepath.Join(data, "store", "jetstream", "*", "streams", streams, "msgs", "*.blk"))
	sizes := map[string]int64{}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			sizes[path] = info.Size()
		}
	}
	return sizes
}

// damageMessageFile damages one of the rooms' message files. which and where are between 0 and 1, and select the file
// and the position. persists reports whether the file still has the bytes that were written into it.
func damageMessageFile(data, kind string, which, where float64) (path string, persists func() bool, err error) {
	const sector = 512
	sizes := messageFiles(data, "*-records-*")
	maps.DeleteFunc(sizes, func(_ string, size int64) bool { return size < 2*sector })
	paths := slices.Sorted(maps.Keys(sizes))
	if len(paths) == 0 {
		return "", nil, fmt.Errorf("%s has no message files", data)
	}
	path = paths[int(which*float64(len(paths)))]
	content, err := os.ReadFile(path)
	if err != nil {
		return path, nil, err
	}
	offset := int(where * float64(len(content)-sector))
	garbage := []byte{content[offset] ^ 1}
	switch kind {
	case "delete":
		return path, func() bool { return false }, os.Remove(path)
	case "truncate":
		return path, func() bool { return false }, os.Truncate(path, int64(offset))
	case "sector":
		garbage, offset = make([]byte, sector), offset/sector*sector
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return path, nil, err
	}
	_, err = f.WriteAt(garbage, int64(offset))
	copy(content[offset:], garbage)
	return path, func() bool {
		now, err := os.ReadFile(path)
		return err == nil && bytes.HasPrefix(now, content[:offset+len(garbage)])
	}, errors.Join(err, f.Close())
}

// checkNoFalseAlarm returns an error if a machine has repaired itself more often than its disk was damaged, if any
// replica has diverged, or if a machine with a healthy disk has isolated itself.
func (c *Cluster) checkNoFalseAlarm() (err error) {
	c.disks.mu.Lock()
	defer c.disks.mu.Unlock()
	for i := range c.opts.Machines {
		host := hostName(i)
		state, loadErr := machine.Load(c.dataOf(host))
		if state != nil && len(state.Repairs) > c.disks.byHost[host] {
			loadErr = fmt.Errorf("%s has repaired itself %d times, but was damaged %d times", host, len(state.Repairs), c.disks.byHost[host])
		}
		err = errors.Join(err, loadErr)
	}
	if n := c.countLogged(divergedWarning); n > 0 {
		err = errors.Join(err, fmt.Errorf("machines have logged %q %d times", divergedWarning, n))
	}
	if n := c.countLogged(clockError); n > 0 && !c.hasSteppedClock.Load() {
		err = errors.Join(err, fmt.Errorf("machines have reported a wrong clock %d times, although none was stepped", n))
	}
	if n := c.countLogged(diskIsolationWarning); n > 0 && !c.hasStalledDisk.Load() {
		err = errors.Join(err, fmt.Errorf("machines have isolated themselves %d times, although no disk was stalled", n))
	}
	return err
}
