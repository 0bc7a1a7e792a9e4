package room

import (
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// describeFact returns the readable text of a record in which author changes a setting. For roles, see describeStatus.
func describeFact(author string, fact comms.Fact) string {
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
	case strings.HasPrefix(fact.Key, comms.FactJoined):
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
	case fact.TellsRead(), fact.Key == comms.FactSeen, strings.HasPrefix(fact.Key, comms.FactInbox):
		return "updated read positions"
	case fact.Key == comms.FactClosed:
		return "closed the room permanently"
	case fact.Key == comms.FactTitle && fact.Value != "":
		return "changed the title to " + fact.Value
	case fact.Key == comms.FactTitle:
		return "removed the title"
	case fact.Key == comms.FactArchived && fact.Value != "":
		return "archived the room"
	case fact.Key == comms.FactArchived:
		return "unarchived the room"
	case fact.Key == comms.FactReactions && fact.Value != "":
		return "allowed everyone to react"
	case fact.Key == comms.FactReactions:
		return "restricted reactions to users who can post"
	case fact.Key == comms.FactGuests && fact.Value == "no":
		return "restricted posting to registered users"
	case fact.Key == comms.FactGuests && fact.Value == comms.SpeakMembers:
		return "restricted posting to owners and exempt users"
	case fact.Key == comms.FactGuests && fact.Value != "":
		return "restricted posting to established accounts"
	case fact.Key == comms.FactGuests:
		return "allowed everyone to post"
	case fact.Key == comms.FactSlow && fact.Value != "":
		return "set slow mode to one message every " + fact.Value + " s"
	case fact.Key == comms.FactSlow:
		return "turned slow mode off"
	case fact.Key == comms.FactTopics && fact.Value != "":
		return "restricted topic changes to owners"
	case fact.Key == comms.FactTopics:
		return "allowed everyone to change the topic"
	case fact.Key == comms.FactKeeps && fact.Value == "0":
		return "set retention to keep all messages"
	case fact.Key == comms.FactKeeps && fact.Value != "":
		return "set retention to " + comms.InWords(comms.Keeps(fact.Value))
	case fact.Key == comms.FactKeeps:
		return "reset retention to the default"
	case fact.Key == comms.FactPage && fact.Value == comms.PageFound:
		return "published the room on the web, with search engine indexing"
	case fact.Key == comms.FactPage && fact.Value != comms.PageNone:
		return "published the room on the web"
	case fact.Key == comms.FactPage:
		return "unpublished the room"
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
