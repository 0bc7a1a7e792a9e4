package comms

// Keys in a PersonalRoom for do not disturb and for the room list.
const (
	// FactPause is the time until which the user's notifications are silenced, in Unix milliseconds.
	FactPause = "dnd"
	// FactQuiet is the daily period in which the user's notifications are silenced, and its time zone, as in
	// "22:00-07:00 Europe/Berlin". FactTimeZone overrides that zone.
	FactQuiet = "quiet"
	// FactStar is a key prefix, followed by a room name. The value is "yes" if the room is listed first. Any other
	// value names the room's section of the list.
	FactStar = "star."
	// FactOrder is "name" if the room list is alphabetical.
	FactOrder = "order"
	// FactPreference is a key prefix. With "rooms", the value lists the rooms as the user has arranged them, separated by
	// spaces. With the name of a client setting, such as "highlight", it is that setting's value in TOML syntax, for
	// clients without a configuration file.
	FactPreference = "pref."
	// FactIdle is the time of the last search for old conversations, in Unix milliseconds, followed by a space and
	// those conversations with their newest sequence numbers, in the format of Marks. The room list omits each of them
	// until it has a newer record.
	FactIdle = "idle"
)
