package comms

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A fact says something about a room, or about a person in it. It has a key and a value,
// and stays until somebody sets another value. These are the keys:
const (
	FactRole   = "role."   // followed by a user's name: one of the Role constants
	FactUntil  = "until."  // followed by a user's name: when the user's ban or silence ends, in Unix milliseconds. It is set as "+" and milliseconds from then on. A new role takes it away
	FactStatus = "status." // followed by a user's name: the role and the mute that FactRole does not show; see PROTOCOL.md. Only shards set it
	FactGuests = "guests"  // who may speak besides owners and members; see the Speak constants
	FactSlow   = "slow"    // how many seconds pass between two messages of the same person; not of owners and members
	FactTopics = "topics"  // "owners": they alone may change the description
	FactKeeps  = "keeps"   // for how long the room keeps what is said, in milliseconds; older records are removed. "0": for ever. Without it, a private room keeps all, and others do what the cluster does
	FactPage   = "page"    // whether everybody can read the room on the web, as a page of the routers; see the Page constants
	FactClosed = "closed"  // "yes": nobody enters the room any more, no list has it, and its text is deleted
)

// These are the keys in a PersonalRoom, which has no others. There is one fact for each room and
// each person, so that two computers of the same user can change them at the same moment.
const (
	FactInvited = "in."     // followed by a private room's name: the name of the person that invites the user there. Others set this fact alone
	FactIgnored = "ignore." // followed by a user's name: "yes"
	FactRoom    = "room."   // followed by a private room's name: "yes" while the user is in it
	FactUnread  = "unread." // followed by any room's name: how far it counts as read, as Mark.String has it, whatever FactRead says
)

// Roles that a person can have in a room. Most people have none.
const (
	RoleOwner  = "owner"  // may give roles, and decide whether guests speak
	RoleMember = "member" // may speak even where guests may not
	RoleMuted  = "muted"  // may read, but not speak
	RoleBanned = "banned" // may neither enter, read nor speak
)

// Values that a command can set for FactRole to lift one sanction. The user keeps the role and the other sanction, whereas
// the value "" removes all three. They are never stored. Older servers reject them with CodeBadField.
const (
	LiftBan  = "unban"
	LiftMute = "unmute"
)

// Values of FactGuests.
const (
	SpeakAll     = ""
	SpeakNames   = "no"      // people with names of their own
	SpeakKnown   = "known"   // those of them whose names are a day old; or of another age: "known:" and milliseconds follow
	SpeakMembers = "members" // nobody else
)

// Values of FactPage. A private room has no page.
const (
	PageNone  = ""
	PageQuiet = "yes"    // search engines are asked to leave it out
	PageFound = "search" // search engines may have it
)

// SpeaksFrom returns the age from which on names may speak, for a value of FactGuests. It is not ok for other values.
func SpeaksFrom(value string) (age time.Duration, ok bool) {
	text, isAge := strings.CutPrefix(value, SpeakKnown+":")
	if !isAge {
		return 24 * time.Hour, value == SpeakKnown
	}
	n, err := strconv.ParseUint(text, 10, 40)
	return time.Duration(n) * time.Millisecond, err == nil && n > 0
}

// Keeps returns for how long a room keeps what is said, for a value of FactKeeps; 0: for ever.
func Keeps(value string) time.Duration {
	n, _ := strconv.ParseInt(value, 10, 64) //nolint:errcheck // then it is 0
	return time.Duration(n) * time.Millisecond
}

// KindSet is the kind of a record that sets a fact about its room. It came later than
// Record.Kind, so it stands in the Fields of a KindMessage.
const KindSet = "set"

// Fact is a key with its value.
type Fact struct {
	Key   string `json:"key"`
	Value string `json:"val"` // "" takes the fact away
}

// PrivateRoom returns the room that a fact in a PersonalRoom is about, "" if it is about none.
func (f Fact) PrivateRoom() string {
	for _, prefix := range []string{FactInvited, FactRoom} {
		if room, is := strings.CutPrefix(f.Key, prefix); is {
			return room
		}
	}
	return ""
}

// CheckFact returns nil, or a *Error with CodeBadField, CodeBadUser or a code of CheckContent:
// only the keys and values above are known, and those that change messages. Every fact can be
// taken away, but for FactClosed.
func CheckFact(f Fact) error {
	if strings.HasPrefix(f.Key, FactMessage) {
		return checkChange(f)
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
		return cmp.Or(CheckUserName(f.Key[len(FactUntil):]), checkNumber(f, MaxSeq))
	case f.Key == FactSlow:
		return checkNumber(f, maxSlow)
	case f.Key == FactKeeps && f.Value == "0":
		return nil
	case f.Key == FactKeeps:
		return checkNumber(f, maxKeeps)
	case f.Key == FactTopics:
		values = []string{"", RoleOwner + "s"}
	case f.Key == FactGuests:
		if _, isAge := SpeaksFrom(f.Value); isAge {
			return nil
		}
		values = []string{SpeakAll, SpeakNames, SpeakKnown, SpeakMembers}
	case f.Key == FactPage:
		values = []string{PageNone, PageQuiet, PageFound}
	case f.Key == FactClosed:
		values = []string{"yes"}
	default:
		return checkPersonalFact(f)
	}
	return checkValue(f, values)
}

// maxSlow is the longest time between two messages that FactSlow allows, in seconds.
const maxSlow = 3600

// maxKeeps is the longest time that FactKeeps allows, in milliseconds: a hundred years.
const maxKeeps = 100 * 365 * 24 * 60 * 60 * 1000

// checkNumber returns nil if a fact is taken away, or has a number from 1 to most.
func checkNumber(f Fact, most uint64) error {
	if n, err := strconv.ParseUint(f.Value, 10, 64); f.Value == "" || err == nil && n > 0 && n <= most {
		return nil
	}
	return errorf(CodeBadField, "%q is a number from 1 to %d, and not %q", clip(f.Key), most, clip(f.Value))
}

// checkPersonalFact is CheckFact for the keys in a PersonalRoom.
func checkPersonalFact(f Fact) error {
	if f.TellsRead() {
		if len(f.Value) > MaxContent {
			return errorf(CodeTooLong, "%d bytes say how far rooms were read; %d are allowed", len(f.Value), MaxContent)
		}
		_, err := ParseMarks(f.Value)
		return err
	}
	if room, is := strings.CutPrefix(f.Key, FactUnread); is {
		if _, ok := parseMark(f.Value); !ok && f.Value != "" {
			return errorf(CodeBadField, "%q does not say how far a room was read", clip(f.Value))
		}
		return CheckRoomName(room)
	}
	if f.Key == FactTimeZone {
		return checkTimeZone(f.Value)
	}
	if f.Key == FactVisit {
		if len(f.Value) > MaxContent {
			return errorf(CodeTooLong, "%d bytes are left behind; %d are allowed", len(f.Value), MaxContent)
		}
		return nil
	}
	if user, is := strings.CutPrefix(f.Key, FactIgnored); is {
		return cmp.Or(CheckUserName(user), checkValue(f, []string{"", "yes"}))
	}
	invited, isInvitation := strings.CutPrefix(f.Key, FactInvited)
	room, isRoom := strings.CutPrefix(f.Key, FactRoom)
	switch {
	case !isInvitation && !isRoom:
		return errorf(CodeBadField, "%q is nothing that can be set for a room; %s, %q and %q are", clip(f.Key), `"role.NAME"`, FactGuests, FactClosed)
	case !IsPrivate(invited+room) || IsPersonal(invited+room):
		return errorf(CodeBadRoom, "%q is no private room", clip(invited+room))
	case isInvitation && f.Value != "":
		return cmp.Or(CheckRoomName(invited), CheckUserName(f.Value))
	case isInvitation:
		return CheckRoomName(invited)
	}
	return cmp.Or(CheckRoomName(room), checkValue(f, []string{"", "yes"}))
}

// checkValue returns nil if a fact has one of these values.
func checkValue(f Fact, values []string) error {
	if slices.Contains(values, f.Value) {
		return nil
	}
	return errorf(CodeBadField, "%q cannot be %q; use one of %q", clip(f.Key), clip(f.Value), values)
}

// checkFactOf is CheckFact for a fact about a certain room.
func checkFactOf(room string, f Fact) error {
	if err := CheckFact(f); err != nil {
		return err
	}
	if IsPersonal(room) != (checkPersonalFact(f) == nil) && f.Key != FactClosed {
		return errorf(CodeBadField, "%q cannot be set for #%s", clip(f.Key), clip(room))
	}
	if f.Key == FactPage && f.Value != PageNone && IsPrivate(room) {
		return errorf(CodeBadField, "a private room has no web page, which everybody could read")
	}
	return nil
}

// Fields returns the Fields of the record that sets the fact, which is of the kind KindSet.
func (f Fact) Fields() Fields {
	return Fields("").With("kind", KindSet).With("key", f.Key).With("val", f.Value)
}

// Fact returns what a record with these fields sets. It is not ok if the record is of
// another kind than KindSet.
func (f Fields) Fact() (fact Fact, ok bool) {
	if !f.mayHave(KindSet) {
		return fact, false
	}
	return FactIn(string("{" + f + "}"))
}

// FactIn returns what a record sets whose stored content is made by JoinContent. It is not ok if the record is of
// another kind than KindSet.
func FactIn(content string) (fact Fact, ok bool) {
	members, err := scanObject([]byte(content), nil)
	if err != nil || text(members, "kind") != KindSet {
		return fact, false
	}
	fact = Fact{Key: text(members, "key"), Value: text(members, "val")}
	return fact, fact.Key != ""
}
