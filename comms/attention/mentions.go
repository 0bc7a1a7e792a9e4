package attention

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/resources/contain"
)

// Prefixes of the IDs under which routers store the messages of webhooks. The IDs that clients generate have no dot
// this early.
const (
	WebhookPrefix  = "wh." // a message with a random ID
	DeliveryPrefix = "in." // a message that its sender may deliver again, possibly to another router
	AlertPrefix    = "al." // a message about alerts; the group, a dot and the message's key follow
)

// IsOwn reports whether the reader wrote rec. A webhook may post under its creator's name, but the creator has not seen
// that message.
func (r Reader) IsOwn(rec comms.Record) bool { return rec.User == r.User && !IsByWebhook(rec) }

// IsByWebhook reports whether a webhook has posted rec.
func IsByWebhook(rec comms.Record) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(rec.ID, prefix) }
	return hasPrefix(WebhookPrefix) || hasPrefix(DeliveryPrefix) || hasPrefix(AlertPrefix)
}

// IsMentionedIn reports whether text mentions the reader's name or one of the keywords. On a private server, a
// name without an @ counts only at the start of the text, because colleagues have names such as will and mark.
func (r Reader) IsMentionedIn(text string) bool {
	defer contain.Recover(nil)
	isInText := func(word string) bool { return comms.Mentions(text, word) }
	return r.isNamedIn(text) || slices.ContainsFunc(r.Words, isInText)
}

// IsInTeam reports whether the reader is a member of one of the teams.
func (r Reader) IsInTeam(teams []string) bool {
	return slices.ContainsFunc(teams, func(team string) bool { return slices.Contains(r.Rooms, team) })
}

func (r Reader) isNamedIn(text string) bool {
	switch {
	case r.User == "" || !strings.Contains(strings.ToLower(text), r.User): // Most texts need no parsing.
		return false
	case atname.Mentions(text, r.User):
		return true
	case r.IsPrivateServer:
		return Addressee(text) == r.User
	}
	return comms.Mentions(text, r.User)
}

// Addressee returns the name with which text starts before a colon or a comma, in lowercase, or "" if there is none.
func Addressee(text string) string {
	end := strings.IndexAny(text, ":,：，、")
	if end < 0 || strings.HasPrefix(text[end:], "://") {
		return ""
	}
	name := strings.ToLower(strings.TrimSpace(text[:end]))
	if comms.CheckUserName(name) != nil {
		return ""
	}
	return name
}
