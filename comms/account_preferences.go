package comms

import (
	"cmp"
	"strings"

	"positivity-exchange/comms/dnd"
)

// Keys in a PersonalRoom for do not disturb and for the room list. Older servers reject them with CodeBadField.
const (
	// FactPause is the time until which the user's notifications are silenced, in Unix milliseconds.
	FactPause = "dnd"
	// FactQuiet is the daily period in which the user's notifications are silenced, and its time zone, as in
	// "22:00-07:00 Europe/Berlin". FactTimeZone overrides that zone.
	FactQuiet = "quiet"
	// FactStar is a key prefix, followed by a room name. The value is "yes" if the room is listed first.
	FactStar = "star."
	// FactOrder is "name" if the room list is alphabetical.
	FactOrder = "order"
	// FactIdle is the time of the last search for old conversations, in Unix milliseconds, followed by a space and
	// those conversations with their newest sequence numbers, in the format of Marks. The room list omits each of them
	// until it has a newer record.
	FactIdle = "idle"
)

// checkPreference validates a setting with one of the keys above. For any other key, isPreference is false.
func checkPreference(f Fact) (isPreference bool, err error) {
	if room, isStar := strings.CutPrefix(f.Key, FactStar); isStar {
		return true, cmp.Or(CheckRoomName(room), checkValueOneOf(f, []string{"", "yes"}))
	}
	switch f.Key {
	case FactPause:
		return true, checkNumericValue(f, MaxSeq)
	case FactQuiet:
		return true, checkQuietHours(f.Value)
	case FactOrder:
		return true, checkValueOneOf(f, []string{"", "name"})
	case FactIdle:
		searchedAt, marks, _ := strings.Cut(f.Value, " ")
		badTime := checkNumericValue(Fact{Key: f.Key, Value: searchedAt}, MaxSeq)
		return true, cmp.Or(badTime, checkPersonalFact(Fact{Key: FactRead, Value: marks}))
	}
	return false, nil
}

func checkQuietHours(value string) error {
	text, zone, _ := strings.Cut(value, " ")
	hours, _ := dnd.ParseHours(text)
	isComplete := hours.String() == text && zone != ""
	if value != "" && !isComplete {
		return errorf(CodeBadField, `%q is not a daily period; use the format "22:00-07:00 Europe/Berlin"`, truncateForError(value))
	}
	return checkTimeZone(zone)
}
