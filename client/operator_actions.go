package client

import (
	"context"

	"positivity-exchange/comms"
)

// Operators have a room owner's permissions in every room, through Session.SetFact and similar methods. Their actions
// are recorded in the audit log; see Session.Acts.

// SetFactBecause is like SetFact, for operators. The reason is recorded in the audit log.
func (s *Session) SetFactBecause(ctx context.Context, name string, fact comms.Fact, why string) error {
	_, err := s.setFact(ctx, comms.SetFact{Room: name, Key: fact.Key, Value: fact.Value, Why: why}, comms.Person{})
	return err
}

// ChangeName changes an account or the registration policy. Operators who are logged in to an account may use
// comms.KeepName (reserve a name), comms.BlockName, their inverses, and comms.SetDoor (set the registration policy).
// Any user may use comms.Invite, and request deletion of their account with comms.LeaveName.
func (s *Session) ChangeName(ctx context.Context, change comms.ChangeName) error {
	change.Tag = newTag()
	_, err := ask[comms.Done](ctx, s, &query{command: change, tag: change.Tag, mutating: true})
	return err
}

// Acts returns the newest audit log entries before the given sequence number, at most limit of them, oldest first. If
// before is 0, it reads from the end of the log. Only operators may call it.
func (s *Session) Acts(ctx context.Context, before uint64, limit int) ([]comms.Act, error) {
	command := comms.ListActs{Before: before, Limit: limit, Tag: newTag()}
	answer, err := ask[comms.ActList](ctx, s, &query{command: command, tag: command.Tag})
	return answer.Acts, err
}

// Space returns what uses the cluster's storage. It requires an operator. While the report's Time is 0, the router is
// still counting: call Space again.
func (s *Session) Space(ctx context.Context) (comms.SpaceReport, error) {
	command := comms.MeasureSpace{Tag: newTag()}
	return ask[comms.SpaceReport](ctx, s, &query{command: command, tag: command.Tag})
}
