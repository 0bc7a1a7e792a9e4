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

// An operator has shown the cluster's secret, or has a key of a name with that role. audit.go records what operators do.

// takeCharge returns a function that carries out a command with the rights of an operator, for somebody who has that
// role. It returns nil for all others, and for what takes the secret: private rooms stay private, and closing one
// cannot be undone. Whoever edits or reacts says something, and operators do that like everybody else.
func (q request) takeCharge(c comms.SetFact) func() {
	inCharge := q.speaker.inCharge(c.Room)
	if inCharge == nil || c.Key == comms.FactClosed || saysSomething(c) {
		return nil
	}
	return func() { request{session: q.session, speaker: inCharge, tag: q.tag}.setFact(c) }
}

// saysSomething reports whether a command edits a message or reacts to one.
func saysSomething(c comms.SetFact) bool {
	_, deletes := comms.Fact{Key: c.Key}.Messages()
	return strings.HasPrefix(c.Key, comms.FactMessage) && !(deletes && c.Value == "")
}

// inCharge returns the speaker with the rights of an operator in a room, or nil if the speaker has no such role there, or
// has them by the secret.
func (who *speaker) inCharge(room string) *speaker {
	if who.Operator || comms.IsPrivate(room) || !who.session.server.opts.Names.IsOperator(who.User, who.Key) {
		return nil
	}
	inCharge := newSpeaker(who.session, comms.Person{User: who.User, Key: who.Key})
	inCharge.Operator = true
	return inCharge
}

// whileOperator has a change refused if its author, who makes it as an operator, is none any more once it is numbered.
func (who *speaker) whileOperator(c *room.Change) {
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

// placeWords says where something was done. Of a private room it does not: more people read that than may know who talks
// to whom.
func placeWords(room string) string {
	if comms.IsPrivate(room) {
		return " in a private room"
	}
	return " in #" + room
}

// actWords says what a command does, for comms.Act.
func actWords(c comms.SetFact) string {
	where := placeWords(c.Room)
	if _, reacts := (comms.Fact{Key: c.Key}).Reaction(); reacts {
		return "changed reactions" + where
	}
	if strings.HasPrefix(c.Key, comms.FactMessage) {
		return "deleted messages" + where
	}
	if user, isRole := strings.CutPrefix(c.Key, comms.FactRole); isRole {
		return roleWords(user, c.Value) + where
	}
	if user, isEnd := strings.CutPrefix(c.Key, comms.FactUntil); isEnd {
		after, _ := strconv.ParseInt(strings.TrimPrefix(c.Value, "+"), 10, 64) //nolint:errcheck // comms.CheckFact has seen it
		return "limited the ban or silence of " + user + " to " + comms.InWords(time.Duration(after)*time.Millisecond) + where
	}
	if strings.HasPrefix(c.Key, comms.FactInvited) { // a private room's name follows
		return "took an invitation back"
	}
	switch c.Key {
	case comms.FactClosed:
		return "closed the room for ever" + where
	case comms.FactGuests:
		return "let " + speakWords(c.Value) + " speak" + where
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

// roleWords says that a user was given a role.
func roleWords(user, role string) string {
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

// speakWords names those who may speak, for a value of comms.FactGuests.
func speakWords(value string) string {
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

// listActs answers with what operators have done. Who asks has shown the secret, or is an operator by name.
func (q request) listActs(c comms.ListActs) {
	s, who := q.session.server, q.speaker
	if !who.Operator && !s.opts.Names.IsOperator(who.User, who.Key) {
		q.reply(*accounts.ErrNotOperator)
		return
	}
	acts, err := roomlog.ReadActs(q.session.ctx, s.opts.Log, membership.Partition(accounts.Room), c.Before, c.Limit)
	if err != nil {
		q.refuse(storeRefusal(err, ""), "")
		return
	}
	q.reply(comms.ActList{Acts: acts})
}
