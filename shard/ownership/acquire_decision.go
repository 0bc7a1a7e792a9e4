package ownership

import (
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// verdict is the action to take for a partition that this shard does not own.
type verdict int

const (
	acquire         verdict = iota // compare-and-swap the owner record
	redirect                       // send the client to another shard
	ask                            // ask the live owner to yield
	releaseUnserved                // release the partition: this shard is its recorded owner, but is draining and does not serve it
	wait                           // retry later: no shard can serve the partition yet
)

// decisionInputs holds the inputs of decide and shouldKeepAfterAcquire.
type decisionInputs struct {
	self       membership.Member // this shard
	record     roomlog.Owner     // the partition's owner record
	tableOwner membership.Member // the shard that the table assigns the partition to; zero if none

	// These fields apply if the record names an owner.
	gone    bool // the owner is gone and may be replaced
	stalled bool // the owner's heartbeat has stalled, so it would not respond to a client

	// These fields apply if the record is released.
	promisedTo   membership.Member // the live shard that the record names as the next owner; zero if none
	releaserDead bool              // gossip considers the releasing shard dead
}

// decide is the core of the ownership protocol, and is a pure function. It returns the action for a partition, and
// the shard to redirect to or to ask. It never takes a partition from a live shard.
func decide(v decisionInputs) (verdict, Where) {
	assignedHere := v.tableOwner.Boot == v.self.Boot
	tableSays := Where{Name: v.tableOwner.Name, Addr: v.tableOwner.Client}
	byTable := func() (verdict, Where) {
		switch {
		case assignedHere:
			return acquire, Where{}
		case v.tableOwner.Name == "":
			return wait, Where{}
		}
		return redirect, tableSays
	}
	switch r := v.record; {
	case r.Epoch == 0:
		return byTable()
	case r.Released && r.NextName == v.self.Name && v.self.State == membership.StateActive:
		return acquire, Where{} // The previous owner named this shard as its successor, which overrides the partition table.
	case r.Released && assignedHere:
		// The record names another successor, but the table has changed since. Routers no longer send clients there, so
		// that shard might never acquire the partition.
		return acquire, Where{}
	case r.Released && v.promisedTo.Name != "" && v.promisedTo.Name != v.self.Name:
		// Use the address from gossip, because the shard may have restarted since the record was written.
		return redirect, Where{Name: v.promisedTo.Name, Addr: v.promisedTo.Client}
	case r.Released:
		return byTable()
	case r.Boot == v.self.Boot && v.self.State == membership.StateDraining:
		return releaseUnserved, tableSays
	case r.Boot == v.self.Boot:
		// The record already names this shard, so the response to an earlier acquire was lost.
		return acquire, Where{}
	case v.gone:
		return byTable()
	case v.stalled:
		return wait, Where{}
	case assignedHere:
		return ask, Where{Name: r.Name, Addr: r.Addr, Epoch: r.Epoch}
	default:
		return redirect, Where{Name: r.Name, Addr: r.Addr, Epoch: r.Epoch}
	}
}
