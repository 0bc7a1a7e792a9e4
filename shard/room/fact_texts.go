package room

import (
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/setting"
	"positivity-exchange/shard/roomlog"
)

// describeFact returns the readable text of a record in which author changes a setting. For roles, see describeStatus.
func describeFact(author string, fact comms.Fact) string {
	if s, isSetting := setting.Find(fact.Key); isSetting {
		return s.Describe(fact.Value, comms.InWords).Record
	}
	ignored, ignores := strings.CutPrefix(fact.Key, comms.FactIgnored)
	switch {
	case ignores && fact.Value != "":
		return "ignores " + ignored
	case ignores:
		return "no longer ignores " + ignored
	case fact.Key == comms.FactInvited+fact.PrivateRoom():
		// This text is for the invited user removing the invitation. Package shard writes the text for a new
		// invitation.
		return "has seen the invitation to #" + comms.RoomTitle(fact.PrivateRoom(), author)
	case fact.Key == comms.FactRoom+fact.PrivateRoom() && fact.Value != "":
		return "is in #" + comms.RoomTitle(fact.PrivateRoom(), author)
	case fact.Key == comms.FactRoom+fact.PrivateRoom():
		return "has left #" + comms.RoomTitle(fact.PrivateRoom(), author)
	case strings.HasPrefix(fact.Key, comms.FactJoined), strings.HasPrefix(fact.Key, comms.FactUnlisted):
		return "changed the room list"
	case fact.PinnedMessage() != 0 && fact.Value != "":
		return "pinned #" + fact.Key[len(comms.FactPinnedMessage):]
	case fact.PinnedMessage() != 0:
		return "unpinned #" + fact.Key[len(comms.FactPinnedMessage):]
	case strings.HasPrefix(fact.Key, comms.FactNotify):
		return "changed a room's notification level"
	case fact.Key == comms.FactTimeZone:
		return "changed the time zone"
	case strings.HasPrefix(fact.Key, comms.FactUnread):
		return "changed a room's unread mark"
	case fact.Key == comms.FactVisit && fact.Value == "":
		return "deleted the saved client state"
	case fact.Key == comms.FactVisit:
		return "saved the client state"
	case roomlog.IsReadPosition(fact):
		return "updated read positions"
	}
	return "changed " + fact.Key
}

// DescribeAction returns the audit log's description of a change; see comms.Act. where names the room.
func DescribeAction(c comms.Fact, where string) string {
	if _, reacts := c.Reaction(); reacts {
		return "changed reactions" + where
	}
	if strings.HasPrefix(c.Key, comms.FactMessage) {
		return "deleted messages" + where
	}
	if user, isRole := roles.UserOf(c.Key); isRole {
		return describeRole(user, c.Value) + where
	}
	if user, isEnd := strings.CutPrefix(c.Key, comms.FactUntil); isEnd {
		return describeTimeLimit(user, c.Value) + where
	}
	if strings.HasPrefix(c.Key, comms.FactInvited) { // The rest of the key is a private room's name.
		return "took an invitation back"
	}
	if strings.HasPrefix(c.Key, comms.FactPinnedMessage) {
		return "changed the pinned messages" + where
	}
	if s, isSetting := setting.Find(c.Key); isSetting {
		return s.Describe(c.Value, comms.InWords).Audit + where
	}
	return "changed " + c.Key + where
}

// describeTimeLimit returns the audit log's description of a value of comms.FactUntil.
func describeTimeLimit(user, value string) string {
	ms, isTimed := parseMillis(value)
	switch {
	case !isTimed:
		return "removed the time limit of the ban or mute of " + user
	case strings.HasPrefix(value, "+"):
		return "limited the ban or silence of " + user + " to " + comms.InWords(time.Duration(ms)*time.Millisecond)
	}
	return "set the ban or mute of " + user + " to end at " + time.UnixMilli(ms).UTC().Format("2006-01-02 15:04 MST")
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
