package shard

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// An operator has authenticated either with the cluster secret or with the key of an account that has the operator
// role. audit.go records what operators do.

// operatorRetry returns a function that runs a command again with operator permissions, or nil if the user lacks the
// operator role. It also returns nil for commands that require the cluster secret (anything in a private room, and
// closing a room, which is irreversible), and for edits and reactions, where operators have no special permissions.
func (q request) operatorRetry(c comms.SetFact) func() {
	operator := q.actor.asOperator(c.Room)
	if operator == nil || c.Key == comms.FactClosed || isEditOrReaction(c) {
		return nil
	}
	return func() { request{session: q.session, actor: operator, tag: q.tag}.setFact(c) }
}

// isEditOrReaction reports whether a command edits a message or reacts to one.
func isEditOrReaction(c comms.SetFact) bool {
	_, deletes := comms.Fact{Key: c.Key}.Messages()
	return strings.HasPrefix(c.Key, comms.FactMessage) && !(deletes && c.Value == "")
}

// asOperator returns a copy of the actor with operator permissions. It returns nil if the user lacks the operator
// role, the room is private, or the actor already has these permissions.
func (who *actor) asOperator(room string) *actor {
	if who.Operator || comms.IsPrivate(room) || !who.session.server.opts.Names.IsOperator(who.User, who.Key) {
		return nil
	}
	operator := newActor(who.session, comms.Person{User: who.User, Key: who.Key})
	operator.Operator = true
	return operator
}

// requireOperatorRole makes a change fail if its author relies on the operator role and loses it while the change is
// queued.
func (who *actor) requireOperatorRole(c *room.Change) {
	if !who.Operator || who.Key == "" {
		return
	}
	decide := c.Decide
	c.Decide = func(record *roomlog.Record) (changes bool, err error) {
		if changes, err = decide(record); err == nil && !who.session.server.opts.Names.IsOperator(who.User, who.Key) {
			return false, accounts.ErrNotOperator
		}
		return changes, err
	}
}
