package liveness

// Classify reports whether an owner is gone, so that its partitions may be taken, and whether it is stalled, so that
// asking it is pointless.
//
// gossipAlive is gossip's view, and decides alone if the owner is not registered in the heartbeat registry. unchanged
// means that its heartbeat has not changed. That does not justify a takeover, because a storage outage stops all
// heartbeats. silent does: the heartbeat has not changed although one of this process's own was stored.
func Classify(gossipAlive, registered, silent, unchanged bool) (gone, stalled bool) {
	if !registered {
		return !gossipAlive, !gossipAlive
	}
	return !gossipAlive && silent, unchanged
}
