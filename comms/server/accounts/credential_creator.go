package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/comms"
)

const (
	// tokenCreator is followed by HASH:NAME/TERM, where HASH is a webhook's key or the hash of the pending code. Older
	// versions move unknown tokens, so it names its credential.
	tokenCreator = "creator:"
	tokenTerm    = "term:" // followed by Entry.term
)

// creator is the origin of a webhook or a recovery code. It is zero for those from releases before 0.6.0.
type creator struct {
	name string // the account's owner, an operator, or comms.OperatorUser for the cluster secret
	term int    // the operator's Entry.term at the time
}

// creatorOf returns the creator of the credential that a change adds. The caller holds d.mu.
func (d *Directory) creatorOf(c comms.ChangeName) creator {
	switch {
	case c.By != "":
		return creator{c.By, d.byFoldedName[Fold(c.By)].term}
	case c.Key != "":
		return creator{name: c.User}
	}
	return creator{name: comms.OperatorUser}
}

func (c creator) token(hash string) string {
	return fmt.Sprint(tokenCreator, hash, ":", c.name, "/", c.term)
}

// parseCreatorToken parses a token without its prefix. It drops the token if the entry has no such credential.
func (e *Entry) parseCreatorToken(text string) {
	end := strings.LastIndex(text, ":")
	if end <= 0 {
		return
	}
	hash := text[:end]
	name, number, _ := strings.Cut(text[end+1:], "/")
	term, _ := strconv.Atoi(number) // An invalid number counts as the first term.
	if hash == e.codeHash {
		e.codeCreator = creator{name, term}
	}
	for i := range e.Webhooks {
		if e.Webhooks[i].key == hash {
			e.Webhooks[i].creator = creator{name, term}
		}
	}
}

// holdsRole reports whether the account may act as an operator, provided that its sign-in is current.
func (e *Entry) holdsRole() bool { return e.Operator && !e.isBlocked() }

// hasLostRole reports whether an operator's term has ended, which is permanent. It returns false for the zero creator.
// The caller holds d.mu.
func (d *Directory) hasLostRole(operator creator) bool {
	if operator.name == "" {
		return false
	}
	e := d.byFoldedName[Fold(operator.name)]
	return e.Name != operator.name || !e.holdsRole() || e.term != operator.term
}

// isSuspended reports whether an operator's sign-in has expired. It returns false for the zero creator. The caller
// holds d.mu.
func (d *Directory) isSuspended(operator creator) bool {
	if operator.name == "" {
		return false
	}
	e := d.byFoldedName[Fold(operator.name)]
	return d.hasExpired(&e)
}

// operator returns the creator of a read token that an operator has created for another account, and otherwise zero.
// Only such a token depends on its creator's rights.
func (h *Webhook) operator() creator {
	if !h.Reads || h.creator.name == h.User || h.creator.name == comms.OperatorUser {
		return creator{}
	}
	return h.creator
}

// TokenCreator returns the operator who created the read token with this key for another account, or "". The token
// must not read a room from which that operator is banned.
func (d *Directory) TokenCreator(key string) string {
	if !comms.IsHookKey(key) {
		return ""
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	h := d.webhooks[key]
	return h.operator().name
}

// withoutLapsedCredentials returns e without the read tokens and the recovery code whose creators have lost the
// operator role. The caller holds d.mu.
func (d *Directory) withoutLapsedCredentials(e Entry) Entry {
	if d.hasLostRole(e.codeCreator) || d.isSuspended(e.codeCreator) {
		e.codeHash = ""
	}
	hasLapsed := func(h Webhook) bool { return d.hasLostRole(h.operator()) }
	if slices.ContainsFunc(e.Webhooks, hasLapsed) {
		e.Webhooks = slices.DeleteFunc(slices.Clone(e.Webhooks), hasLapsed)
	}
	return e
}

// RemainingWebhooks returns the webhooks that a user may still hold after losing the operator role: those
// that the user created and that only post, and those without a recorded creator. Operators can create webhooks only
// for webhook accounts, so other accounts are omitted.
func (d *Directory) RemainingWebhooks(name string) []comms.Device {
	d.mu.RLock()
	defer d.mu.RUnlock()
	user := d.byFoldedName[Fold(name)]
	hadRole := user.Name == name && (user.Operator || user.term > 0)
	var remaining []comms.Device
	for _, e := range d.byFoldedName {
		if !e.WebhookOnly || e.isBlocked() {
			continue
		}
		for _, h := range e.Webhooks {
			isOwnPoster := h.creator.name == name && !h.Reads
			mayBeOwn := h.creator.name == "" && hadRole
			if isOwnPoster || mayBeOwn {
				hook := h.describe(true)
				hook.Account = e.Name
				remaining = append(remaining, hook)
			}
		}
	}
	slices.SortStableFunc(remaining, func(a, b comms.Device) int { return strings.Compare(a.Account, b.Account) })
	return remaining
}
