package comms

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/comms/dnd"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/comms/setting"
)

// factRule validates a key that is not in the table of package setting.
type factRule struct {
	isPersonal bool                    // the key belongs in a PersonalRoom, and in no other
	value      func(Fact) error        // checks the value
	ending     func(rest string) error // checks what follows a key prefix; nil if value does, or if the key is no prefix
}

// factRules has the rules by key, or by key prefix including the dot.
var factRules = map[string]factRule{
	FactMessage:       {value: checkMessageChange},
	FactRole:          {value: oneOf("", RoleOwner, RoleMember, RoleMuted, RoleBanned, LiftBan, LiftMute), ending: CheckUserName},
	FactUntil:         {value: checkExpiry, ending: CheckUserName},
	FactPinnedMessage: {value: checkPin},

	schedule.Prefix:       {isPersonal: true, value: checkScheduled},
	schedule.SeriesPrefix: {isPersonal: true, value: checkScheduled},
	schedule.StepPrefix:   {value: func(f Fact) error { return CheckDescription(f.Value) }, ending: CheckUserName},

	FactAway:         {isPersonal: true, value: oneOf("", "yes")},
	FactFollow:       {isPersonal: true, value: checkThreadChoice},
	FactHidden:       {isPersonal: true, value: oneOf("", "yes")},
	FactIdle:         {isPersonal: true, value: checkIdle},
	FactIgnored:      {isPersonal: true, value: oneOf("", "yes"), ending: CheckUserName},
	FactInbox:        {isPersonal: true, value: checkInboxPosition, ending: CheckRoomName},
	FactInvited:      {isPersonal: true, value: checkInviter, ending: checkPrivateRoom},
	FactJoined:       {isPersonal: true, value: checkJoined, ending: checkPublicRoom},
	FactNotify:       {isPersonal: true, value: oneOf("", "always", "all", "mentions", "none"), ending: CheckRoomName},
	FactOrder:        {isPersonal: true, value: oneOf("", "name")},
	FactPause:        {isPersonal: true, value: checkTime},
	FactPreference:   {isPersonal: true, value: checkPreference},
	FactProfile:      {isPersonal: true, value: checkProfileDetail},
	FactQuiet:        {isPersonal: true, value: checkQuietHours},
	FactRead:         {isPersonal: true, value: checkMarks},
	FactRoom:         {isPersonal: true, value: oneOf("", "yes"), ending: checkPrivateRoom},
	FactSeen:         {isPersonal: true, value: checkMarks},
	FactStar:         {isPersonal: true, value: checkSectionName, ending: CheckRoomName},
	FactThreadsSince: {isPersonal: true, value: checkTime},
	FactTimeZone:     {isPersonal: true, value: func(f Fact) error { return checkTimeZone(f.Value) }},
	FactUnlisted:     {isPersonal: true, value: func(f Fact) error { return CheckDescription(f.Value) }, ending: checkPrivateRoom},
	FactUnread:       {isPersonal: true, value: checkUnreadMark, ending: CheckRoomName},
	FactVisit:        {isPersonal: true, value: checkClientState},
	later.Prefix:     {isPersonal: true, value: checkLater},
}

// ruleFor returns the rule for a key, and what follows the key's prefix.
func ruleFor(f Fact) (rule factRule, rest string) {
	if f.TellsRead() {
		return factRules[FactRead], ""
	}
	_, rest, _ = strings.Cut(f.Key, ".")
	return factRules[strings.TrimSuffix(f.Key, rest)], rest
}

// CheckFact validates the key and value of a room setting. It returns nil or a *Error with CodeBadField, CodeBadUser
// or a code of CheckContent. Every setting except FactClosed can be removed with an empty value.
func CheckFact(f Fact) error {
	if s, isSetting := setting.Find(f.Key); isSetting {
		return checkSetting(s, f)
	}
	switch rule, rest := ruleFor(f); {
	case rule.value == nil:
		return unknownKey(f)
	case rule.ending == nil:
		return rule.value(f)
	default:
		return cmp.Or(rule.ending(rest), rule.value(f))
	}
}

// checkFactInRoom validates a room setting like CheckFact, and also checks that it is allowed in the given room.
func checkFactInRoom(room string, f Fact) error {
	if err := CheckFact(f); err != nil {
		return err
	}
	_, changesMessages := f.Messages()
	isForAnyRoom := f.Key == FactClosed || changesMessages && f.Value == "" // A profile picture is a message in a personal room.
	if rule, _ := ruleFor(f); IsPersonal(room) != rule.isPersonal && !isForAnyRoom {
		return errorf(CodeBadField, "%q cannot be set for #%s: personal rooms accept only account settings, "+
			"and all other rooms accept only room settings", truncateForError(f.Key), truncateForError(room))
	}
	if f.Key == FactPage && f.Value != PageNone && IsPrivate(room) {
		return errorf(CodeBadField, "a private room cannot be published on the web")
	}
	return nil
}

func unknownKey(f Fact) error {
	return errorf(CodeBadField, `%q is not a room setting; valid settings include "role.NAME", %q and %q`,
		truncateForError(f.Key), FactGuests, FactClosed)
}

func checkSetting(s setting.Setting, f Fact) error {
	_, isAge := SpeaksFrom(f.Value)
	switch {
	case slices.Contains(s.Values(), f.Value), s.Format == setting.AccountAge && isAge:
		return nil
	case s.Format == setting.Number, s.Format == setting.Duration:
		return checkNumericValue(f, s.Max)
	case s.Format == setting.Title:
		return checkTitle(f.Value)
	}
	return checkValueOneOf(f, s.Values())
}

// checkTitle validates a value of FactTitle. A title cannot imitate the marks with which clients show private rooms
// and users, or change the direction of the text around it.
func checkTitle(title string) error {
	visible := strings.TrimLeftFunc(title, func(r rune) bool { return IsBlank(string(r)) })
	switch {
	case len(title) > MaxTitle:
		return errorf(CodeTooLong, "the title has %d bytes; %d are allowed", len(title), MaxTitle)
	case visible == "" || strings.ContainsFunc(title, isDirection):
		return errorf(CodeBadContent, "a title must be visible text, without direction marks")
	case strings.ContainsAny(visible[:1], "#@["):
		return errorf(CodeBadContent, "a title cannot begin with #, @ or [")
	}
	return checkText(title, "")
}

func isDirection(r rune) bool { return unicode.Is(unicode.Bidi_Control, r) }

// checkSectionName validates a value of FactStar.
func checkSectionName(f Fact) error {
	const maxCharacters = 40
	switch n := utf8.RuneCountInString(f.Value); {
	case n == 0:
		return nil
	case n > maxCharacters:
		return errorf(CodeTooLong, "the section's name has %d characters; %d are allowed", n, maxCharacters)
	case IsBlank(f.Value) || strings.ContainsFunc(f.Value, isDirection):
		return errorf(CodeBadContent, "a section's name must be visible text, without direction marks")
	}
	return checkText(f.Value, "")
}

// checkNumericValue returns nil if the value is empty or a number from 1 to limit.
func checkNumericValue(f Fact, limit uint64) error {
	if n, err := strconv.ParseUint(f.Value, 10, 64); f.Value == "" || err == nil && n > 0 && n <= limit {
		return nil
	}
	return errorf(CodeBadField, "%q must be a number from 1 to %d, not %q", truncateForError(f.Key), limit, truncateForError(f.Value))
}

func checkValueOneOf(f Fact, values []string) error {
	if slices.Contains(values, f.Value) {
		return nil
	}
	return errorf(CodeBadField, "%q cannot be %q; use one of %q", truncateForError(f.Key), truncateForError(f.Value), values)
}

func oneOf(values ...string) func(Fact) error {
	return func(f Fact) error { return checkValueOneOf(f, values) }
}

func checkTime(f Fact) error { return checkNumericValue(f, MaxSeq) }

func checkExpiry(f Fact) error { return checkTime(Fact{f.Key, strings.TrimPrefix(f.Value, "+")}) }

func checkPin(f Fact) error {
	if f.PinnedMessage() == 0 {
		return unknownKey(f)
	}
	return checkValueOneOf(f, []string{"", "yes"})
}

func checkPublicRoom(room string) error {
	if IsPrivate(room) {
		return errorf(CodeBadRoom, "%q is not a public room", truncateForError(room))
	}
	return CheckRoomName(room)
}

func checkPrivateRoom(room string) error {
	if !IsPrivate(room) || IsPersonal(room) {
		return errorf(CodeBadRoom, "%q is not a private room", truncateForError(room))
	}
	return CheckRoomName(room)
}

func checkInviter(f Fact) error {
	if f.Value == "" {
		return nil
	}
	return CheckUserName(f.Value)
}

func checkJoined(f Fact) error {
	place, seq, _ := strings.Cut(f.Value, ":")
	_, badPlace := strconv.ParseUint(place, 10, 16)
	_, badSeq := strconv.ParseUint(seq, 10, 63)
	isListed := badPlace == nil && badSeq == nil && len(f.Value) <= 32
	if isListed || f.Value == "" || f.Value == "left" {
		return nil
	}
	return errorf(CodeBadField, `%q is not a valid value for a joined room; use "left", or "PLACE:SEQ" `+
		`(the room's position in the list, and a record number)`, truncateForError(f.Value))
}

func checkMarks(f Fact) error {
	if len(f.Value) > MaxContent {
		return errorf(CodeTooLong, "the list of read positions has %d bytes; %d are allowed", len(f.Value), MaxContent)
	}
	_, err := ParseMarks(f.Value)
	return err
}

func checkUnreadMark(f Fact) error {
	if _, ok := parseMark(f.Value); !ok && f.Value != "" {
		return errorf(CodeBadField, "%q is not a valid read position", truncateForError(f.Value))
	}
	return nil
}

func checkIdle(f Fact) error {
	searchedAt, marks, _ := strings.Cut(f.Value, " ")
	return cmp.Or(checkTime(Fact{f.Key, searchedAt}), checkMarks(Fact{f.Key, marks}))
}

func checkInboxPosition(f Fact) error {
	if at, err := ParsePosition(f.Value); f.Value != "" && (err != nil || at == nil) {
		return errorf(CodeBadField, "%q is not a valid position", truncateForError(f.Value))
	}
	return nil
}

func checkThreadChoice(f Fact) error {
	f.Value = cmp.Or(f.Value, "no:0")
	if _, _, ok := f.ThreadChoice(); !ok {
		return errorf(CodeBadField, `%q must be named "follow.ROOM.ROOT", and be "yes:SEQ" or "no:SEQ"`, truncateForError(f.Key))
	}
	return nil
}

func checkLater(f Fact) error {
	entry, ok := later.Parse(f.Key, cmp.Or(f.Value, later.Entry{}.Value()))
	if !ok {
		return errorf(CodeBadField, `%q must be named "later.ROOM.SEQ", and be "SENT:DUE:STAGE"`, truncateForError(f.Key))
	}
	return CheckRoomName(entry.Room)
}

func checkScheduled(f Fact) error {
	entry, ok := schedule.Parse(f.Key, f.Value)
	switch {
	case !ok || entry.Due < 0 || entry.Due > MaxSeq || entry.ReplyTo > MaxSeq:
		return errorf(CodeBadField, `%q must be named "scheduled.SEQ" or "repeating.SEQ", and be such an entry in JSON`, truncateForError(f.Key))
	case f.Value == "":
		return nil
	case entry.IsReminder() && entry.ReplyTo == 0 && entry.ReplyUser == "":
		return checkPrivateRoom(entry.Notes)
	case IsPersonal(entry.Room):
		return errorf(CodeBadRoom, "a message cannot be scheduled for a personal room")
	case entry.ReplyTo != 0 || entry.ReplyUser != "":
		return cmp.Or(CheckUserName(entry.ReplyUser), checkPrivateRoom(entry.Notes), CheckRoomName(entry.Room))
	}
	return cmp.Or(checkPrivateRoom(entry.Notes), CheckRoomName(entry.Room))
}

func checkClientState(f Fact) error {
	if len(f.Value) > MaxContent {
		return errorf(CodeTooLong, "the saved client state has %d bytes; %d are allowed", len(f.Value), MaxContent)
	}
	return nil
}

func checkPreference(f Fact) error {
	names := []string{"rooms", "bell", "clock", "desktop", "highlight", "mouse", "order", "shard", "theme"}
	if !slices.Contains(names, strings.TrimPrefix(f.Key, FactPreference)) {
		return unknownKey(f)
	}
	if len(f.Value) > MaxContent {
		return errorf(CodeTooLong, "the setting has %d bytes; %d are allowed", len(f.Value), MaxContent)
	}
	return checkText(f.Value, "")
}

func checkQuietHours(f Fact) error {
	text, zone, _ := strings.Cut(f.Value, " ")
	hours, _ := dnd.ParseHours(text)
	isComplete := hours.String() == text && zone != ""
	if f.Value != "" && !isComplete {
		return errorf(CodeBadField, `%q is not a daily period; use the format "22:00-07:00 Europe/Berlin"`, truncateForError(f.Value))
	}
	return checkTimeZone(zone)
}
