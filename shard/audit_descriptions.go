package shard

import (
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// describeAction returns the audit log's description of a command; see comms.Act.
func describeAction(c comms.SetFact) string {
	where := accounts.DescribeRoom(c.Room)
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
		after, _ := strconv.ParseInt(strings.TrimPrefix(c.Value, "+"), 10, 64) // validated by comms.CheckFact
		return "limited the ban or silence of " + user + " to " + comms.InWords(time.Duration(after)*time.Millisecond) + where
	}
	if strings.HasPrefix(c.Key, comms.FactInvited) { // The rest of the key is a private room's name.
		return "took an invitation back"
	}
	if strings.HasPrefix(c.Key, comms.FactPinnedMessage) {
		return "changed the pinned messages" + where
	}
	switch c.Key {
	case comms.FactClosed:
		return "closed the room for ever" + where
	case comms.FactGuests:
		return "let " + describePosters(c.Value) + " speak" + where
	case comms.FactTitle:
		return "changed the title" + where
	case comms.FactArchived:
		if c.Value == "" {
			return "unarchived the room" + where
		}
		return "archived the room" + where
	case comms.FactReactions:
		return "changed who can react" + where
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
