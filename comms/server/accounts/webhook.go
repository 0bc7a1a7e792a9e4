package accounts

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// maxWebhooks is the maximum number of webhooks per account, in addition to its devices.
const maxWebhooks = 50

// Webhook is a secret token for one room. Anyone who has the secret can post to that room as the account or, if Reads
// is set, read the room with the account's permissions. It is listed with the account's devices, but cannot be used
// to log in.
type Webhook struct {
	User   string // name of the account that the webhook acts as
	Device string // the webhook's name in the device list
	Room   string
	Reads  bool // the token can read the room but cannot post

	key     string // hash of the webhook's secret; see comms.HookKey
	added   int64  // Unix milliseconds
	creator creator
}

// Webhook looks up a webhook by its comms.HookKey. If it does not exist, its account is blocked or expired, or it
// is a read token whose creator can no longer act as an operator, ok is false. It is called for every webhook request.
func (d *Directory) Webhook(key string) (h Webhook, ok bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	h, ok = d.webhooks[key]
	e := d.byFoldedName[Fold(h.User)]
	expiry := d.expiryOfKey(key)
	hasOwner := ok && !e.isBlocked() && !expiry.HasExpired(&e, time.Now()) && !d.hasStoppedUnder(expiry, &e)
	if !hasOwner || d.hasLostRole(h.operator()) || d.isSuspended(h.operator()) {
		return Webhook{}, false
	}
	return h, true
}

// CheckWebhookExpiry returns an error if a webhook exists, but is suspended until its owner, or the operator who
// created it, renews a sign-in.
func (d *Directory) CheckWebhookExpiry(key string) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	h, exists := d.webhooks[key]
	e := d.byFoldedName[Fold(h.User)]
	expired := h.User
	switch {
	case !exists || e.isBlocked() || d.hasLostRole(h.operator()):
		return nil
	case d.isSuspended(h.operator()):
		expired = h.creator.name
	case !d.expiryOfKey(key).HasExpired(&e, time.Now()):
		return nil
	}
	return notAllowed("the sign-in of " + expired + " has expired; this works again once " + expired + " has signed in")
}

// IsWebhookAccount reports whether the account exists only for webhooks.
func (d *Directory) IsWebhookAccount(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	return e.Name == name && e.WebhookOnly
}

// webhookPageSize is the number of webhooks after which AllWebhooks begins no further account.
const webhookPageSize = 100

// AllWebhooks returns a page of the webhooks of the accounts whose names sort after a name, as operators may see them.
// next is the argument for the following page, or "" on the last one.
func (d *Directory) AllWebhooks(after string) (page []comms.Device, next string) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	users := map[string]bool{}
	for _, h := range d.webhooks {
		if h.User > after {
			users[h.User] = true
		}
	}
	page = []comms.Device{}
	for _, user := range slices.Sorted(maps.Keys(users)) {
		if len(page) >= webhookPageSize {
			return page, page[len(page)-1].Account
		}
		for _, h := range d.withoutLapsedCredentials(d.byFoldedName[Fold(user)]).Webhooks {
			hook := h.describe(true)
			hook.Account = user
			page = append(page, hook)
		}
	}
	return page, ""
}

// describe returns the webhook's entry in a device list. Operators must not see the names of private rooms, which
// reveal who talks to whom.
func (h *Webhook) describe(forOperator bool) comms.Device {
	room := h.Room
	if forOperator {
		room = comms.HidePrivateRooms(room)
	}
	return comms.Device{Name: h.Device, Added: h.added, Room: room, Reads: h.Reads, Creator: h.creator.name}
}

// indexWebhooks updates the webhook index after a change to an account.
func (d *Directory) indexWebhooks(before, after []Webhook) {
	for _, h := range before {
		delete(d.webhooks, h.key)
	}
	for _, h := range after {
		d.webhooks[h.key] = h
	}
}

// encodeTokens returns the tokens that represent the webhook in an encoded Entry: its key, a description and its
// creator.
func (h *Webhook) encodeTokens() []string {
	kind := tokenWebhook
	if h.Reads {
		kind = tokenReader
	}
	tokens := []string{h.key, fmt.Sprint(kind, h.added, ":", h.Device, ":", h.Room)}
	if h.creator.name != "" {
		tokens = append(tokens, h.creator.token(h.key))
	}
	return tokens
}

// parseWebhook parses a webhook's description token, without its prefix.
func parseWebhook(user, key, text string, reads bool) (h Webhook, ok bool) {
	parts := strings.SplitN(text, ":", 3)
	if !comms.IsHookKey(key) || len(parts) != 3 {
		return h, false
	}
	added, _ := strconv.ParseInt(parts[0], 10, 64) // an invalid time becomes 0, which means unknown
	return Webhook{User: user, Device: parts[1], Room: parts[2], Reads: reads, key: key, added: added}, true
}

// hasWebhook reports whether the account has a webhook with this key.
func (e *Entry) hasWebhook(key string) bool {
	return slices.ContainsFunc(e.Webhooks, func(h Webhook) bool { return h.key == key })
}

// addWebhook adds a webhook to the account. An operator may use an unregistered name, which becomes a webhook-only
// account. The error is a *comms.Error.
func (d *Directory) addWebhook(e *Entry, c comms.ChangeName, now time.Time) error {
	if err := e.checkRegistrable(); err != nil {
		return err
	}
	switch {
	case e.hasWebhook(c.Code): // A retry after a lost response.
		return nil
	case e.isBlocked(), c.Key != "" && e.deviceIndex(c.Key) < 0:
		return e.rejectionError(c.User)
	case c.Do == comms.AddReader && c.By != "" && comms.IsPrivate(c.Value):
		return notAllowed("a token that reads a private room as another account requires the cluster secret")
	case e.Keyless:
		return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + c.User + " is reserved for bots that log in without a key, so it cannot have webhooks; remove the reservation with px user unreserve " + c.User}
	case len(e.Webhooks) >= maxWebhooks:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("the name %s has reached the limit of %d webhooks; revoke one first", c.User, maxWebhooks)}
	case !e.Claimed:
		// Register the name, but leave the registration time e.Since at 0, so that the posting restrictions for new
		// accounts do not apply.
		e.Claimed, e.WebhookOnly = true, true
	}
	h := Webhook{User: e.Name, Room: c.Value, Reads: c.Do == comms.AddReader, key: c.Code, added: now.UnixMilli()}
	h.creator = d.creatorOf(c)
	name := "hook-"
	if h.Reads {
		name = "reader-"
	}
	if comms.IsPrivate(h.Room) { // Operators can see the webhook's name, so it must not reveal a private room.
		name += "private"
	} else {
		name += h.Room
	}
	h.Device = e.uniqueDeviceName(strings.TrimRight(name[:min(len(name), comms.MaxDeviceName)], "-"))
	e.Webhooks = append(e.Webhooks, h)
	return nil
}
