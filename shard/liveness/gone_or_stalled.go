package liveness

// Heartbeat is what the heartbeat registry shows of another process.
type Heartbeat int

// The states of a heartbeat.
const (
	Unregistered Heartbeat = iota // The process has no entry.
	Beating                       // Its heartbeat has changed recently.
	Unchanged                     // Its heartbeat has not changed, but storage may be rejecting everyone's.
	Silent                        // Its heartbeat has not changed, although storage has accepted the observer's.
)

// Classify reports whether an owner is gone, so that its partitions may be taken, and whether it is stalled, so that
// asking it is pointless. gossipAlive is gossip's view of the owner.
func Classify(gossipAlive bool, heartbeat Heartbeat) (gone, stalled bool) {
	switch heartbeat {
	case Unregistered:
		return !gossipAlive, !gossipAlive
	case Silent:
		return !gossipAlive, true
	case Unchanged:
		return false, true
	default:
		return false, false
	}
}
