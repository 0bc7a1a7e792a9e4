package machine

import (
	"cmp"

	"positivity-exchange/resources/quorum"
)

// MaxReplicas is the highest number of replicas that this release supports.
const MaxReplicas = 5

// Replication is the number of replicas that the operator has chosen. It only steers NATS: majorities are always counted
// by a stream's actual voters. The zero value means that the number was never chosen.
type Replication struct {
	Replicas int  `json:"replicas"`
	Version  int  `json:"version"`        // incremented with each choice
	Done     bool `json:"done,omitempty"` // all streams have reached that number
}

// Wanted returns the number of replicas that every stream should have.
func (r Replication) Wanted() int { return cmp.Or(r.Replicas, quorum.Default) }

// IsChanging reports whether some streams may still have the previous number.
func (r Replication) IsChanging() bool { return r.Version > 0 && !r.Done }

// Most returns the highest number of replicas that a stream has, or is going to have.
func (r Replication) Most() int {
	if r.IsChanging() {
		return MaxReplicas
	}
	return r.Wanted()
}

// Choose returns the next choice. Choosing the default changes no stream, but keeps --peers from raising the number.
func (r Replication) Choose(replicas int) Replication {
	return Replication{Replicas: replicas, Version: r.Version + 1, Done: r.Version == 0 && replicas == quorum.Default}
}

// merge returns the newer choice. Of two simultaneous ones, the higher number wins.
func (r Replication) merge(other Replication) Replication {
	order := cmp.Or(cmp.Compare(other.Version, r.Version), cmp.Compare(other.Replicas, r.Replicas))
	if order > 0 || (order == 0 && other.Done) {
		return other
	}
	return r
}
