package comms

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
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
	FactKeeps  = "keeps"  // retention in milliseconds, "0" for unlimited; if unset, unlimited in private rooms and the cluster's default in others
	FactPage   = "page"   // whether routers publish the room as a web page; see the Page constants
	FactClosed = "closed" // "yes": the room cannot be joined, is unlisted, and its messages are deleted

	// Older servers reject the following settings with CodeBadField, and do not enforce them.

	FactTitle     = "title"     // shown instead of the room's name; at most MaxTitle bytes in any script
	FactArchived  = "archived"  // "yes": the room can be read, but not even its owners can post or react
	FactReactions = "reactions" // "yes": users whom FactGuests keeps from posting may still react
)

// Keys that are valid only in a PersonalRoom. Each room and each user has a separate key, so that two devices can
// make changes concurrently.
const (
	// FactInvited is a key prefix, followed by the name of a private room to which the user was invited. The value is
	// the inviting user. It is the only key that a user can set in another user's PersonalRoom.
	FactInvited = "in."
	FactIgnored = "ignore." // key prefix, followed by a username; the value is "yes" if that user is ignored
	FactRoom    = "room."   // key prefix, followed by a private room's name; the value is "yes" while the user is in that room
	// FactUnread is a key prefix, followed by a room name. The value is a read position (Mark.String) that overrides
	// the room's position in FactRead.
	FactUnread = "unread."
	// FactJoined is a key prefix, followed by a public room's name. While the user is in the room, the value is
	// "PLACE:SEQ": its position in the room list, and the sequence number after which its messages count as unread.
	// After the user has left, it is "left". Older servers reject it with CodeBadField.
	FactJoined = "joined."
	// FactNotify is a key prefix, followed by a room name. The value is the room's notification level: "all", "mentions"
	// or "none", which also stops push notifications. Older servers reject it with CodeBadField.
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
// the value "" removes all three. They are never stored. Older servers reject them with CodeBadField.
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

// CheckFact validates the key and value of a room setting. It returns nil or a *Error with CodeBadField, CodeBadUser
// or a code of CheckContent. Every setting except FactClosed can be removed with an empty value.
func CheckFact(f Fact) error {
	if strings.HasPrefix(f.Key, FactMessage) {
		return checkMessageChange(f)
	}
	var values []string
	user, isRole := strings.CutPrefix(f.Key, FactRole)
	switch {
	case isRole:
		if err := CheckUserName(user); err != nil {
			return err
		}
		values = []string{"", RoleOwner, RoleMember, RoleMuted, RoleBanned, LiftBan, LiftMute}
	case strings.HasPrefix(f.Key, FactUntil):
		f.Value = strings.TrimPrefix(f.Value, "+")
		return cmp.Or(CheckUserName(f.Key[len(FactUntil):]), checkNumericValue(f, MaxSeq))
	case f.Key == FactSlow:
		return checkNumericValue(f, maxSlowSeconds)
	case f.Key == FactKeeps && f.Value == "0":
		return nil
	case f.Key == FactKeeps:
		return checkNumericValue(f, maxRetentionMillis)
	case f.Key == FactTopics:
		values = []string{"", RoleOwner + "s"}
	case f.Key == FactGuests:
		if _, isAge := SpeaksFrom(f.Value); isAge {
			return nil
		}
		values = []string{SpeakAll, SpeakNames, SpeakKnown, SpeakMembers}
	case f.Key == FactPage:
		values = []string{PageNone, PageQuiet, PageFound}
	case f.Key == FactTitle:
		return checkTitle(f.Value)
	case f.PinnedMessage() != 0, f.Key == FactArchived, f.Key == FactReactions:
		values = []string{"", "yes"}
	case f.Key == FactClosed:
		values = []string{"yes"}
	default:
		return checkPersonalFact(f)
	}
	return checkValueOneOf(f, values)
}

// checkTitle validates a value of FactTitle. A title cannot imitate the marks with which clients show private rooms
// and users, or change the direction of the text around it.
func checkTitle(title string) error {
	isDirection := func(r rune) bool { return unicode.Is(unicode.Bidi_Control, r) }
	visible := strings.TrimLeftFunc(title, func(r rune) bool { return IsBlank(string(r)) })
	switch {
	case title == "":
		return nil
	case len(title) > MaxTitle:
		return errorf(CodeTooLong, "the title has %d bytes; %d are allowed", len(title), MaxTitle)
	case visible == "" || strings.ContainsFunc(title, isDirection):
		return errorf(CodeBadContent, "a title must be visible text, without direction marks")
	case strings.ContainsAny(visible[:1], "#@["):
		return errorf(CodeBadContent, "a title cannot begin with #, @ or [")
	}
	return checkText(title, "")
}

// maxSlowSeconds is the largest value of FactSlow.
const maxSlowSeconds = 3600

// maxRetentionMillis is the largest value of FactKeeps: a hundred years.
const maxRetentionMillis = 100 * 365 * 24 * 60 * 60 * 1000

// checkNumericValue returns nil if the value is empty or a number from 1 to limit.
func checkNumericValue(f Fact, limit uint64) error {
	if n, err := strconv.ParseUint(f.Value, 10, 64); f.Value == "" || err == nil && n > 0 && n <= limit {
		return nil
	}
	return errorf(CodeBadField, "%q must be a number from 1 to %d, not %q", truncateForError(f.Key), limit, truncateForError(f.Value))
}

// checkPersonalFact validates an entry of a user's private state, which is stored in the user's PersonalRoom.
func checkPersonalFact(f Fact) error {
	if isKnown, err := checkAttentionFact(f); isKnown {
		return err
	}
	if isKnown, err := checkInboxFact(f); isKnown {
		return err
	}
	if f.TellsRead() {
		if len(f.Value) > MaxContent {
			return errorf(CodeTooLong, "the list of read positions has %d bytes; %d are allowed", len(f.Value), MaxContent)
		}
		_, err := ParseMarks(f.Value)
		return err
	}
	if room, is := strings.CutPrefix(f.Key, FactUnread); is {
		if _, ok := parseMark(f.Value); !ok && f.Value != "" {
			return errorf(CodeBadField, "%q is not a valid read position", truncateForError(f.Value))
		}
		return CheckRoomName(room)
	}
	if room, is := strings.CutPrefix(f.Key, FactJoined); is {
		return checkJoined(room, f.Value)
	}
	if room, is := strings.CutPrefix(f.Key, FactNotify); is {
		return cmp.Or(CheckRoomName(room), checkValueOneOf(f, []string{"", "all", "mentions", "none"}))
	}
	if f.Key == FactAway || f.Key == FactHidden {
		return checkValueOneOf(f, []string{"", "yes"})
	}
	if isPreference, err := checkPreference(f); isPreference {
		return err
	}
	if f.Key == FactTimeZone {
		return checkTimeZone(f.Value)
	}
	if f.Key == FactVisit {
		if len(f.Value) > MaxContent {
			return errorf(CodeTooLong, "the saved client state has %d bytes; %d are allowed", len(f.Value), MaxContent)
		}
		return nil
	}
	if user, is := strings.CutPrefix(f.Key, FactIgnored); is {
		return cmp.Or(CheckUserName(user), checkValueOneOf(f, []string{"", "yes"}))
	}
	invited, isInvitation := strings.CutPrefix(f.Key, FactInvited)
	room, isRoom := strings.CutPrefix(f.Key, FactRoom)
	switch {
	case !isInvitation && !isRoom:
		return errorf(CodeBadField, "%q is not a room setting; valid settings include %s, %q and %q", truncateForError(f.Key), `"role.NAME"`, FactGuests, FactClosed)
	case !IsPrivate(invited+room) || IsPersonal(invited+room):
		return errorf(CodeBadRoom, "%q is not a private room", truncateForError(invited+room))
	case isInvitation && f.Value != "":
		return cmp.Or(CheckRoomName(invited), CheckUserName(f.Value))
	case isInvitation:
		return CheckRoomName(invited)
	}
	return cmp.Or(CheckRoomName(room), checkValueOneOf(f, []string{"", "yes"}))
}

// checkJoined validates the room and the value of a FactJoined entry.
func checkJoined(room, value string) error {
	place, seq, _ := strings.Cut(value, ":")
	_, badPlace := strconv.ParseUint(place, 10, 16)
	_, badSeq := strconv.ParseUint(seq, 10, 63)
	switch {
	case IsPrivate(room):
		return errorf(CodeBadRoom, "%q is not a public room", truncateForError(room))
	case value != "" && value != "left" && (badPlace != nil || badSeq != nil || len(value) > 32):
		return errorf(CodeBadField, `%q is not a valid value for a joined room; use "left", or "PLACE:SEQ" (the room's position in the list, and a record number)`, truncateForError(value))
	}
	return CheckRoomName(room)
}

func checkValueOneOf(f Fact, values []string) error {
	if slices.Contains(values, f.Value) {
		return nil
	}
	return errorf(CodeBadField, "%q cannot be %q; use one of %q", truncateForError(f.Key), truncateForError(f.Value), values)
}

// checkFactInRoom validates a room setting like CheckFact, and also checks that it is allowed in the given room.
func checkFactInRoom(room string, f Fact) error {
	if err := CheckFact(f); err != nil {
		return err
	}
	_, changesMessages := f.Messages()
	isForAnyRoom := f.Key == FactClosed || changesMessages && f.Value == "" // A profile picture is a message in a personal room.
	if IsPersonal(room) != (checkPersonalFact(f) == nil) && !isForAnyRoom {
		return errorf(CodeBadField, "%q cannot be set for #%s: personal rooms accept only account settings, and all other rooms accept only room settings", truncateForError(f.Key), truncateForError(room))
	}
	if f.Key == FactPage && f.Value != PageNone && IsPrivate(room) {
		return errorf(CodeBadField, "a private room cannot be published on the web")
	}
	return nil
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
