package shard

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// An operator has authenticated either with the cluster secret or with the key of an account that has the operator
// role. audit_log.go records what operators do.

// operatorRetry returns a function that runs a command again with operator permissions, or nil if the user lacks the
// operator role. It also returns nil for commands that require the cluster secret (anything in a private room, and
// closing a room, which is irreversible), and for edits and reactions, where operators have no special permissions.
func (req request) operatorRetry(c comms.SetFact) func() {
	operator := req.actor.asOperator(c.Room)
	if operator == nil || c.Key == comms.FactClosed || isEditOrReaction(c) {
		return nil
	}
	return func() { request{session: req.session, actor: operator, tag: req.tag}.setFact(c) }
}

// isEditOrReaction reports whether a command edits a message or reacts to one.
func isEditOrReaction(c comms.SetFact) bool {
	_, deletes := comms.Fact{Key: c.Key}.Messages()
	return strings.HasPrefix(c.Key, comms.FactMessage) && !(deletes && c.Value == "")
}

// asOperator returns a copy of the actor with operator permissions. It returns nil if the user lacks the operator
// role, the room is private, or the actor already has these permissions.
func (a *actor) asOperator(room string) *actor {
	if a.Operator || comms.IsPrivate(room) || !a.session.server.opts.Accounts.IsOperator(a.User, a.Key) {
		return nil
	}
	operator := newActor(a.session, comms.Person{User: a.User, Key: a.Key})
	operator.Operator = true
	return operator
}

// requireOperatorRole makes a change fail if its author relies on the operator role and loses it while the change is
// queued.
func (a *actor) requireOperatorRole(c *room.Change) {
	if !a.Operator || a.Key == "" {
		return
	}
	decide := c.Decide
	c.Decide = func(record *roomlog.Record) (changes bool, err error) {
		if changes, err = decide(record); err == nil && !a.session.server.opts.Accounts.IsOperator(a.User, a.Key) {
			return false, accounts.ErrNotOperator
		}
		return changes, err
	}
}
