package client

import (
	"context"

	"positivity-exchange/comms"
)

// TellRead broadcasts the user's read positions to all clients in the user's comms.PersonalRoom, which receive a
// FactTold. Nothing is stored. If this session is the only client there, the shard is not contacted.
//
// If the user has push notifications (FactTold.Phone), TellRead suppresses them for all earlier messages, so call it
// only while the user is looking at the application. Pass empty marks if the user has noticed new messages without
// reading them.
func (s *Session) TellRead(ctx context.Context, marks comms.Marks) error {
	room := comms.PersonalRoom(s.User())
	for _, fact := range marks.Facts() {
		told := comms.SetFact{Room: room, Key: comms.FactRead, Value: fact.Value, Live: true}
		if s.echoIfAlone(told) {
			continue
		}
		if _, err := s.setFact(ctx, told, comms.Person{}); err != nil {
			return err
		}
	}
	return nil
}

// echoIfAlone emits a read-position update as a local FactTold event if this session is the user's only client in the
// personal room, and reports whether it did. The caller then need not contact the shard. Without this shortcut, every
// message in a busy room would cause one command from each user who reads it.
func (s *Session) echoIfAlone(told comms.SetFact) (alone bool) {
	s.inspect(func() {
		r := s.rooms[told.Room]
		if alone = r != nil && r.state == stateUp && r.clients == 1; alone {
			s.events.add(FactTold{Room: told.Room, Fact: comms.Fact{Key: told.Key, Value: told.Value}})
		}
	})
	return alone
}
