// Package attention holds the one rule that decides which messages are unread for a user, and which of them address the
// user. Shards apply it to the log, and clients to the records that arrive live, so that badges, Activity, push
// notifications and bots agree.
package attention

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// Reader is the user to whom the rule is applied.
type Reader struct {
	User            string
	Words           []string // highlight words, which count as mentions
	Ignored         []string // users whose messages count for nothing
	IsPrivateServer bool
}

// Heeds reports whether rec has a text by another user, which the reader does not ignore.
func (r Reader) Heeds(rec comms.Record) bool {
	hasText := !rec.Fields.ChangesMessages() && rec.Fields.Change() != comms.ChangeDeleted
	return hasText && !r.IsOwn(rec) && !slices.Contains(r.Ignored, rec.User)
}

// IsNews reports whether rec makes its room unread. The argument isDirect is true for a conversation or a group.
func (r Reader) IsNews(rec comms.Record, isDirect bool) bool {
	if part, isPart := comms.FindPart(rec.ID); isPart && part.Number > 1 {
		return false
	}
	if !r.Heeds(rec) || rec.Fields.InThread() {
		return false
	}
	if !isDirect {
		return true
	}
	fact, _ := rec.Fields.Fact()
	return !strings.HasPrefix(fact.Key, comms.FactRole) // A group lists its members in its first records.
}

// Reason returns why rec addresses the reader, as one of the comms.Reason constants, or "" if it does not. It does not
// cover comms.ReasonThread, which depends on the other messages of the thread; see Following.
func (r Reader) Reason(rec comms.Record, isDirect bool) string {
	if rec.Kind != comms.KindMessage || !r.Heeds(rec) {
		return ""
	}
	if _, isSetting := rec.Fields.Fact(); isSetting && isDirect {
		return ""
	}
	to, text, isReply := rec.Answer()
	switch {
	case isDirect:
		return comms.ReasonDirect
	case r.IsMentionedIn(text):
		return comms.ReasonMention
	case isReply && to.User == r.User && !rec.Fields.InThread():
		return comms.ReasonReply
	case rec.Fields.Everyone():
		return comms.ReasonEveryone
	}
	return ""
}
