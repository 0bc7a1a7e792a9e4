package room

import (
	"fmt"

	"positivity-exchange/comms"
)

// maxPinnedMessages is how many messages a room can have pinned.
const maxPinnedMessages = 50

// allowedToPin checks whether a person may pin or unpin a message. Allowed must have passed already.
func (r *Room) allowedToPin(person *Person, fact comms.Fact) error {
	pinned := 0
	for key := range r.facts.Set {
		if (comms.Fact{Key: key}).PinnedMessage() != 0 {
			pinned++
		}
	}
	isOnPrivateServer := person.Standing != nil && person.Standing.Private()
	pinsAsPoster := isOnPrivateServer && r.facts.Set[comms.FactPinners] != "" && !r.canModerate(person)
	mustPost := comms.IsPrivate(r.Name()) || r.facts.Archived() || pinsAsPoster // Each pin posts a line.
	if err := r.facts.Allowed(person, actMessage); err != nil && mustPost {
		return err
	}
	switch seq := fact.PinnedMessage(); {
	case !r.canModerate(person) && !comms.IsPrivate(r.Name()) && !pinsAsPoster:
		return NotAllowed("only owners can pin and unpin messages in #" + r.Name() + r.facts.suggestOwners("do it"))
	case fact.Value == "":
		return nil
	case seq > r.sequencer.head.Seq || seq < r.First():
		return &comms.Error{Code: comms.CodeBadRange, Message: fmt.Sprintf("the room has no message #%d", seq)}
	case pinned >= maxPinnedMessages:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("a room can have at most %d pinned messages; /unpin one first", maxPinnedMessages)}
	}
	return nil
}
