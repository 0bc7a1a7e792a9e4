package comms

import (
	"strconv"
	"strings"
	"time"
)

// Keys of room settings; see Fact. A setting keeps its value until it is set again.
const (
	FactRole = "role." // key prefix, followed by a username; the value is one of the Role constants
	// FactUntil is a key prefix, followed by a username. The stored value is when the user's ban or mute expires, in
	// Unix milliseconds. A command gives the duration as "+MILLISECONDS". Setting a new role clears the expiry.
	FactUntil = "until."
	// FactStatus is a key prefix, followed by a username. FactRole holds only what is in effect: a ban, or else a mute,
	// or else the role. This value holds the rest, such as the role of a banned user. Only shards set it.
	FactStatus = "status."
	FactGuests = "guests" // who may post besides room owners and members; see the Speak constants
	FactSlow   = "slow"   // slow mode: minimum seconds between a user's messages; owners and members are exempt
	FactTopics = "topics" // "owners": only room owners may change the topic
	FactKeeps  = "keeps"  // retention in milliseconds, "0" for unlimited; if unset, the cluster's default for public or for private rooms
	FactPage   = "page"   // whether routers publish the room as a web page; see the Page constants
	FactClosed = "closed" // "yes": the room cannot be joined, is unlisted, and its messages are deleted

	FactTitle     = "title"     // shown instead of the room's name; at most MaxTitle bytes in any script
	FactArchived  = "archived"  // "yes": the room can be read, but not even its owners can post or react
	FactReactions = "reactions" // "yes": users whom FactGuests keeps from posting may still react
	FactPinners   = "pinners"   // "posters": on a private server, everyone who may post may also pin, and not only owners
	FactTeam      = "team"      // "yes": on a private server, @ and this public room's name mentions its members
)

// Keys that are valid only in a PersonalRoom. Each room and each user has a separate key, so that two devices can
// make changes concurrently.
const (
	// FactInvited is a key prefix, followed by the name of a private room to which the user was invited. The value is
	// the inviting user. It is the only key that a user can set in another user's PersonalRoom.
	FactInvited = "in."
	FactIgnored = "ignore." // key prefix, followed by a username; the value is "yes" if that user is ignored
	FactRoom    = "room."   // key prefix, followed by a private room's name; the value is "yes" while the user is in that room
	// FactUnlisted is a key prefix, followed by the name of a private room that the user has closed, and can still read.
	// The value describes the room at that time: "#" and any title, or "@" and a group's members, separated by commas.
	FactUnlisted = "unlisted."
	// FactUnread is a key prefix, followed by a room name. The value is a read position (Mark.String) that overrides
	// the room's position in FactRead.
	FactUnread = "unread."
	// FactJoined is a key prefix, followed by a public room's name. While the user is in the room, the value is
	// "PLACE:SEQ": its position in the room list, and the sequence number after which its messages count as unread.
	// After the user has left, it is "left".
	FactJoined = "joined."
	// FactNotify is a key prefix, followed by a room name. The value is the room's notification level: "always", "all",
	// "mentions" or "none". Package attention describes them.
	FactNotify = "notify."
)

// Roles that a user can have in a room. Most users have none.
const (
	RoleOwner  = "owner"  // may assign roles and decide who can post
	RoleMember = "member" // may post even when guests may not
	RoleMuted  = "muted"  // may read but not post
	RoleBanned = "banned" // may not join, read or post
)

// Values that a command can set for FactRole to lift one sanction. The user keeps the role and the other sanction, whereas
// the value "" removes all three. They are never stored.
const (
	LiftBan  = "unban"
	LiftMute = "unmute"
)

// Values of the FactGuests setting, which controls who may post in a room.
const (
	SpeakAll     = ""
	SpeakNames   = "no"      // only users with accounts may post
	SpeakKnown   = "known"   // only accounts at least a day old may post; "known:MILLISECONDS" sets another age
	SpeakMembers = "members" // only room owners and members may post
)

// Values of FactPage. A private room has no page.
const (
	PageNone  = ""
	PageQuiet = "yes"    // published; search engines are asked not to index it
	PageFound = "search" // published; search engines may index it
)

// SpeaksFrom returns how old an account must be to post in a room whose FactGuests setting has the given value. If
// the value is not SpeakKnown, with or without an age, ok is false.
func SpeaksFrom(value string) (age time.Duration, ok bool) {
	text, isAge := strings.CutPrefix(value, SpeakKnown+":")
	if !isAge {
		return 24 * time.Hour, value == SpeakKnown
	}
	n, err := strconv.ParseUint(text, 10, 40)
	return time.Duration(n) * time.Millisecond, err == nil && n > 0
}

// Keeps returns the retention period for a value of FactKeeps. Zero means unlimited.
func Keeps(value string) time.Duration {
	n, _ := strconv.ParseInt(value, 10, 64) // a parse error yields 0
	return time.Duration(n) * time.Millisecond
}

// KindSet is the kind of a record that sets a Fact. For compatibility it appears in the Fields of a KindMessage, not
// in Record.Kind.
const KindSet = "set"

// Fact is a key-value room setting, or an entry in a user's PersonalRoom.
type Fact struct {
	Key   string `json:"key"`
	Value string `json:"val"` // "" removes the setting
}

// PrivateRoom returns the room named in a FactInvited or FactRoom key, and "" for any other key.
func (f Fact) PrivateRoom() string {
	for _, prefix := range []string{FactInvited, FactRoom} {
		if room, is := strings.CutPrefix(f.Key, prefix); is {
			return room
		}
	}
	return ""
}

// Fields returns the message fields of the record that stores the setting f.
func (f Fact) Fields() Fields {
	return Fields("").With("kind", KindSet).With("key", f.Key).With("val", f.Value)
}

// Fact returns the room setting that a record with these fields changes. If the record changes none, ok is false.
func (f Fields) Fact() (fact Fact, ok bool) {
	if !f.mayHave(KindSet) {
		return fact, false
	}
	return FactIn(string("{" + f + "}"))
}

// FactIn returns the room setting that a record changes, given its stored content as built by JoinContent. If the
// record changes none, ok is false.
func FactIn(content string) (fact Fact, ok bool) {
	members, err := scanObject([]byte(content), nil)
	if err != nil || stringMember(members, "kind") != KindSet {
		return fact, false
	}
	fact = Fact{Key: stringMember(members, "key"), Value: stringMember(members, "val")}
	return fact, fact.Key != ""
}
