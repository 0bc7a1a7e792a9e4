package main

import (
	"slices"

	"positivity-exchange/cmd/internal/load/stress"
)

// relayRoomSize is the number of users in the room of the relay scenario.
const relayRoomSize = 3000

// measureRelayCost compares a large room of relayed clients with one whose clients connect to its shard, by CPU time
// per message and memory per idle user.
func measureRelayCost(b *bench, f *metrics) error {
	atOwner, atRouter := b.pxCluster(1, ""), b.pxCluster(1, "")
	atRouter.public = true
	talk := mustProfile("fanout", b.Duration("duration"))
	talk.Sessions, talk.Window, talk.Rate = relayRoomSize, 0, 20
	silent := mustProfile("idle", b.Duration("duration"))
	silent.Sessions, silent.Rooms, silent.Joins = relayRoomSize, 1, 1
	owner, all, memory := map[bool]float64{}, map[bool]float64{}, map[bool]float64{} // keyed by whether clients are relayed
	for _, t := range alternate(b, atOwner, atRouter) {
		r, err := b.run(t, talk)
		if err != nil {
			return err
		}
		owner[t.public], all[t.public] = r.CPU, r.CPU+r.OtherCPU
		if memory[t.public], err = b.memoryPerSession(t, silent); err != nil {
			return err
		}
	}
	f.add("shard CPU per message, relayed / direct clients", owner[true]/owner[false])
	f.add("CPU of all processes per message, relayed / direct clients", all[true]/all[false])
	f.add("memory per idle user, relayed / direct clients", memory[true]/memory[false])
	return nil
}

// memoryPerSession returns the memory that all processes of a cluster use per session.
func (b *bench) memoryPerSession(t pxTarget, p stress.Profile) (bytes float64, err error) {
	started, err := t.start(b.Context.Context)
	if err != nil {
		return 0, err
	}
	defer started.stop()
	started.pids, started.others = slices.Concat(started.pids, started.others), nil
	r, err := b.load(started, p)
	return r.PerHead, err
}
