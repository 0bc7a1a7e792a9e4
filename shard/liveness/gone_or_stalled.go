package liveness

// Classify reports whether an owner is gone and whether it is stalled. It is gone if gossip considers it dead,
// and it is silent in the heartbeat registry or missing from it. It is stalled, and thus unresponsive, if its
// heartbeat has stopped.
//
// gossipAlive is gossip's view. registered means that the owner is in the registry. silent means that its heartbeat did
// not change while one of this process's heartbeats succeeded. unchanged means only that its heartbeat did not change.
func Classify(gossipAlive, registered, silent, unchanged bool) (gone, stalled bool) {
	if !registered {
		return !gossipAlive, !gossipAlive
	}
	return !gossipAlive && silent, unchanged
}
