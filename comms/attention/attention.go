// Package attention holds the one rule that decides which messages are unread for a user, and which of them address the
// user. Shards apply it to the log, and clients to the records that arrive live, so that badges, Activity, push
// notifications and bots agree.
package attention

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// Reader is the user to whom the rule is applied. See NewReader.
type Reader struct {
	User            string
	Words           []string // keywords, which count as mentions
	Rooms           []string // the public rooms in the user's list; a message tells which of them it mentions as teams
	Ignored         []string // users whose messages count for nothing
	IsPrivateServer bool
}

// Heeds reports whether rec is a message by another user, whom the reader does not ignore. No other record is
// unread: no topic, setting, pin, edit or reaction, and no deleted message.
func (r Reader) Heeds(rec comms.Record) bool {
	_, isSetting := rec.Fields.Fact()
	isMessage := rec.Kind == comms.KindMessage && !isSetting && rec.Fields.Change() != comms.ChangeDeleted
	return isMessage && !r.IsOwn(rec) && !slices.Contains(r.Ignored, rec.User)
}

// IsNews reports whether rec makes its room unread.
func (r Reader) IsNews(rec comms.Record) bool {
	return r.Heeds(rec) && !isLaterPart(rec) && !rec.Fields.InThread()
}

// Reason returns why rec addresses the reader, as one of the comms.Reason constants, or "" if it does not. It does not
// cover comms.ReasonThread, which depends on the other messages of the thread; see Following. The argument
// isDirect is true for a conversation or a group.
func (r Reader) Reason(rec comms.Record, isDirect bool) string {
	if r.isRoleChange(rec) && !isDirect { // An invitation would otherwise go unnoticed. A group has a first message.
		return comms.ReasonMention
	}
	if !r.Heeds(rec) {
		return ""
	}
	to, text, isReply := rec.Answer()
	switch {
	case r.IsMentionedIn(text), r.IsInTeam(rec.Fields.Teams().All()):
		return comms.ReasonMention
	case isDirect && isLaterPart(rec):
		return ""
	case isDirect:
		return comms.ReasonDirect
	case isReply && to.User == r.User && !rec.Fields.InThread():
		return comms.ReasonReply
	case rec.Fields.Everyone():
		return comms.ReasonEveryone
	}
	return ""
}

// isRoleChange reports whether rec is another user's change of the reader's role, such as an invitation.
func (r Reader) isRoleChange(rec comms.Record) bool {
	fact, _ := rec.Fields.Fact()
	return fact.Key == comms.FactRole+r.User && rec.User != r.User && !slices.Contains(r.Ignored, rec.User)
}

// MentionedByEdit returns the message to which the edit rec has added a mention of the reader, or 0.
func (r Reader) MentionedByEdit(rec comms.Record) uint64 {
	if !rec.Fields.ChangesMessages() {
		return 0
	}
	if !slices.Contains(rec.Fields.AddedMentions(), r.User) && !r.IsInTeam(rec.Fields.Teams().All()) {
		return 0
	}
	fact, _ := rec.Fields.Fact()
	if seqs, _ := fact.Messages(); len(seqs) == 1 {
		return seqs[0]
	}
	return 0
}

func isLaterPart(rec comms.Record) bool {
	part, isPart := comms.FindPart(rec.ID)
	return isPart && part.Number > 1
}

// maxItemText limits UnreadItem.Text, in bytes.
const maxItemText = 300

// Item describes a message that addresses a user.
func Item(rec comms.Record, reason string) comms.UnreadItem {
	_, text, _ := rec.Answer()
	if len(text) > maxItemText {
		text = strings.ToValidUTF8(text[:maxItemText], "") + "…"
	}
	return comms.UnreadItem{
		Seq: rec.Seq, Message: rec.Seq, Reason: reason, User: rec.User, Own: rec.Own, Time: rec.Time,
		Text: strings.Clone(text), // The record may share its memory with a whole page.

		Literal: rec.Fields.Literal(),
	}
}
