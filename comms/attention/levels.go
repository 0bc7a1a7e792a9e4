package attention

import "positivity-exchange/comms"

// Notification levels of a room, which comms.FactNotify stores. The default is LevelAll.
const (
	LevelAlways   = "always"   // like LevelAll, and every other message outside threads notifies too
	LevelAll      = "all"      // like LevelMentions, and an open but unfocused client shows other messages
	LevelMentions = "mentions" // messages that address the user notify
	LevelNone     = "none"     // the room is muted
)

// Level returns the notification level of a room, given the values of the user's personal room by key.
func Level(personal map[string]string, room string) string { return personal[comms.FactNotify+room] }

// ReasonAt is like Reason, for a room with a level: at LevelAlways, other unread messages have comms.ReasonAlways.
func (r Reader) ReasonAt(level string, rec comms.Record, isDirect bool) string {
	reason := r.Reason(rec, isDirect)
	if reason == "" && level == LevelAlways && r.IsNews(rec) {
		return comms.ReasonAlways
	}
	return reason
}

// Notifies reports whether a message with a reason, which may be "", rings the bell and is pushed in a room with a level.
func Notifies(reason, level string) bool {
	if reason == comms.ReasonAlways {
		return level == LevelAlways
	}
	return reason != "" && level != LevelNone
}

// Counts reports whether a message with a reason gets a badge and is listed in Activity. A muted room omits the messages
// that address all of its members.
func Counts(reason, level string) bool {
	if reason == comms.ReasonDirect || reason == comms.ReasonEveryone {
		return level != LevelNone
	}
	return reason != "" && reason != comms.ReasonAlways
}
