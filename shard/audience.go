package shard

import (
	"time"

	"positivity-exchange/comms"
)

// A client marks every room that external users read, and must not need a request for each room to find out. The shard
// therefore includes the room's comms.Audience in the response to a join, and announces each change. The audience
// changes with the room's roles, with the accounts, and when an invitation expires.

// currentAudience derives the room's audience. The caller holds the partition's mu.
func (r *openRoom) currentAudience() comms.Audience {
	return r.partition.server.opts.Accounts.Audience(r.Name(), r.Facts().Set, time.Now())
}

// announceAudience queues an event for the subscribers if the audience has changed. The caller holds the partition's mu,
// and must then wake r.ring.
func (r *openRoom) announceAudience() (isQueued bool) {
	current := r.currentAudience()
	if current == r.audience {
		return false
	}
	r.audience = current
	r.audienceEvent = comms.AppendEvent(nil, comms.FactTold{Room: r.Name(), Key: comms.FactAudience, Value: current.Fact().Value})
	r.ring.Notice(r.audienceEvent)
	return true
}
