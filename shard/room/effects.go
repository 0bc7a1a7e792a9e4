package room

import (
	"positivity-exchange/shard/roomlog"
)

// Effects lists the actions that the caller of a Room method must perform, in order. The caller supplies and reuses
// the slice, so that effects need no allocation.
type Effects []Effect

// Effect is one action for the caller to perform. Type determines which fields are set.
type Effect struct {
	Type     EffectType
	To       *Person          // the affected user
	Bytes    int64            // amount to add to the affected user's count of uncommitted bytes
	ID       string           // ID of a rejected message
	Err      error            // reason for a rejection
	Record   *roomlog.Record  // the record as stored
	Shown    *roomlog.Record  // the record as sent to subscribers
	Accepted int64            // when Record was queued, in monotonic nanoseconds; 0 unless it is a message or topic
	Change   *Change          // the change to respond to
	Messages []roomlog.Record // new versions of changed messages
}

// EffectType says what the caller has to do.
type EffectType int

const (
	Counted     EffectType = iota // do nothing except add Effect.Bytes to the user's count of uncommitted bytes
	Rejected                      // tell the user in Effect.To that the message Effect.ID was rejected with Effect.Err
	Duplicate                     // acknowledge a duplicate by sending the stored Effect.Record to the user in Effect.To
	Answered                      // call Change.Answer with Err
	Published                     // send Effect.Shown to all subscribers, including its author
	Changed                       // discard the old text of Effect.Messages, or of the whole room if that is empty
	Reacted                       // the reactions of Messages have changed
	Listed                        // update the room's entry in room lists
	Replaced                      // remove the user in Effect.To, whose client has rejoined over another connection
	Evicted                       // evict the user in Effect.To, who has lost access to the room
	MemberAdded                   // Record has let a user into a private room
	Orphaned                      // Effect.Record will not be stored; delete its file if no message refers to it
)

func (e *Effects) add(one Effect) { *e = append(*e, one) }
