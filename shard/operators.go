package shard

import (
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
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

// describeRoom names a room for the audit log. It hides the names of private rooms, because readers of the audit log
// must not learn who talks to whom.
func describeRoom(room string) string {
	if comms.IsPrivate(room) {
		return " in a private room"
	}
	return " in #" + room
}

// describeAction returns the audit log's description of a command; see comms.Act.
func describeAction(c comms.SetFact) string {
	where := describeRoom(c.Room)
	if _, reacts := (comms.Fact{Key: c.Key}).Reaction(); reacts {
		return "changed reactions" + where
	}
	if strings.HasPrefix(c.Key, comms.FactMessage) {
		return "deleted messages" + where
	}
	if user, isRole := strings.CutPrefix(c.Key, comms.FactRole); isRole {
		return describeRole(user, c.Value) + where
	}
	if user, isEnd := strings.CutPrefix(c.Key, comms.FactUntil); isEnd {
		after, _ := strconv.ParseInt(strings.TrimPrefix(c.Value, "+"), 10, 64) //nolint:errcheck // validated by comms.CheckFact
		return "limited the ban or silence of " + user + " to " + comms.InWords(time.Duration(after)*time.Millisecond) + where
	}
	if strings.HasPrefix(c.Key, comms.FactInvited) { // The rest of the key is a private room's name.
		return "took an invitation back"
	}
	switch c.Key {
	case comms.FactClosed:
		return "closed the room for ever" + where
	case comms.FactGuests:
		return "let " + describePosters(c.Value) + " speak" + where
	case comms.FactSlow:
		return "changed the pause between messages" + where
	case comms.FactTopics:
		return "changed who describes the room" + where
	case comms.FactPage:
		return "changed whether the web has the room" + where
	case comms.FactKeeps:
		return "changed for how long the room keeps what is said" + where
	}
	return "changed " + c.Key + where
}

// describeRole returns the audit log's description of a role change.
func describeRole(user, role string) string {
	switch role {
	case comms.RoleBanned, comms.RoleMuted:
		return role + " " + user
	case comms.LiftBan:
		return "unbanned " + user
	case comms.LiftMute:
		return "unmuted " + user
	case comms.RoleMember:
		return "made " + user + " a member"
	case comms.RoleOwner:
		return "made " + user + " an owner"
	}
	return "took the role or the ban from " + user
}

// describePosters describes who may post under a value of comms.FactGuests.
func describePosters(value string) string {
	switch value {
	case comms.SpeakAll:
		return "everybody"
	case comms.SpeakNames:
		return "no guests"
	case comms.SpeakMembers:
		return "members alone"
	}
	return "no new names"
}

// listAuditEntries responds with a page of the audit log. It requires the cluster secret or the operator role.
func (q request) listAuditEntries(c comms.ListActs) {
	s, who := q.session.server, q.actor
	if !who.Operator && !s.opts.Names.IsOperator(who.User, who.Key) {
		q.reply(*accounts.ErrNotOperator)
		return
	}
	acts, err := roomlog.ReadActs(q.session.ctx, s.opts.Log, membership.Partition(accounts.Room), c.Before, c.Limit)
	if err != nil {
		q.reject(storageError(err, ""), "")
		return
	}
	q.reply(comms.ActList{Acts: acts})
}
