package room

import (
	"positivity-exchange/shard/roomlog"
)

// Effects are what follows from an input, in the order in which it is to be told. The caller lends
// their memory, so that a message costs none.
type Effects []Effect

// Effect is one thing that follows from an input.
type Effect struct {
	Type     EffectType
	To       *Person          // whom it concerns
	Bytes    int64            // by which the messages of To that wait to be stored have grown
	ID       string           // of a refused message
	Err      error            // why something is refused
	Record   *roomlog.Record  // as the log has it
	Shown    *roomlog.Record  // the same as members get it
	Accepted int64            // when Record was queued, Unix time in ns; 0: it is no message or the like
	Change   *Change          // that is answered
	Messages []roomlog.Record // as they are now
}

// EffectType says what the caller has to do.
type EffectType int

const (
	Counted    EffectType = iota // nothing, but for Bytes
	Refused                      // tell To that the message ID is not stored, because of Err
	Repeated                     // give To the Record again, which is stored already
	Answered                     // tell the author of Change that it is done, or Err
	Published                    // show Shown to all members, and so to its author
	Changed                      // forget what Messages said before; none: forget all that was said
	Reacted                      // Messages have other reactions than before
	Listed                       // update the room's entry in lists
	Replaced                     // have To leave, whose client uses another connection now
	PutOut                       // have To leave, who may not be in the room any more
	Readmitted                   // Record has lifted the ban on a member of a private room
)

func (e *Effects) add(one Effect) { *e = append(*e, one) }
