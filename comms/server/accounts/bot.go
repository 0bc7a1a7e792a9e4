package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// maxBots is the maximum number of bots per owner.
const maxBots = 20

const (
	tokenOwner    = "owner:"   // followed by NAME/TENURE; see Entry.Owner and Entry.ownerTenure
	tokenConfined = "confined" // see Entry.Confined
	tokenTenure   = "tenure:"  // followed by Entry.renewedTenure

	tokenBotsByOperators = "bots:operators" // in the server's settings
	tokenStamps          = "stamps:"        // in the server's settings, followed by comms.ServerInfo.StampsSince
)

// tenure identifies the period in which one person has held the account. It changes when the name is registered again,
// and when the account is recovered, because the bots' tokens may be in the wrong hands by then.
func (e *Entry) tenure() int64 { return max(e.Since, e.renewedTenure) }

// stopBots ends the tenure of an account that has bots, which stops them until they are adopted. The caller holds d.mu.
func (d *Directory) stopBots(e *Entry, now time.Time) {
	for _, bot := range d.byFoldedName { // Unlike countBots, this includes blocked bots, which may be unblocked.
		if bot.Owner == e.Name {
			e.renewedTenure = max(now.UnixMilli(), e.tenure()+1)
			return
		}
	}
}

func (e *Entry) botTokens() (tokens []string) {
	if e.Owner != "" {
		tokens = append(tokens, fmt.Sprint(tokenOwner, e.Owner, "/", e.ownerTenure))
	}
	if e.Confined {
		tokens = append(tokens, tokenConfined)
	}
	if e.renewedTenure != 0 {
		tokens = append(tokens, fmt.Sprint(tokenTenure, e.renewedTenure))
	}
	return tokens
}

// parseOwnerToken parses a token without its prefix.
func (e *Entry) parseOwnerToken(text string) {
	name, tenure, _ := strings.Cut(text, "/")
	e.Claimed, e.Owner = true, name
	e.ownerTenure, _ = strconv.ParseInt(tenure, 10, 64) // An invalid number stops the bot.
}

// hasStopped reports whether e is a bot whose owner can no longer answer for it. The caller holds d.mu.
func (d *Directory) hasStopped(e *Entry) bool {
	return e.Owner != "" && d.hasStoppedUnder(d.expiry(), e)
}

// hasStoppedUnder is hasStopped with the rule for one of the bot's keys; see expiryOfKey.
func (d *Directory) hasStoppedUnder(expiry Requirement, e *Entry) bool {
	if e.Owner == "" {
		return false
	}
	owner := d.byFoldedName[Fold(e.Owner)]
	isSamePerson := owner.Name == e.Owner && owner.Claimed && owner.tenure() == e.ownerTenure
	return !isSamePerson || owner.isBlocked() || expiry.HasExpired(&owner, time.Now())
}

func errStopped(e *Entry) error {
	why := "the bot " + e.Name + " has stopped, because its owner was blocked, deleted, expired, recovered or made external; an operator can adopt it"
	return &comms.Error{Code: comms.CodeNameBlocked, Message: why}
}

// HasBots reports whether any account is or was a bot or a webhook account. It takes no lock.
func (d *Directory) HasBots() bool { return d.hasBots.Load() }

// IsBot reports whether an account is a bot, or exists only for webhooks.
func (d *Directory) IsBot(name string) bool {
	if !d.HasBots() {
		return false
	}
	e, isAccount := d.Entry(name)
	return isAccount && (e.Owner != "" || e.WebhookOnly)
}

// BotOwner returns the owner of a bot, and Entry.Confined. For other names, owner is "".
func (d *Directory) BotOwner(name string) (owner string, confined bool) {
	if !d.HasBots() {
		return "", false
	}
	if e, isAccount := d.Entry(name); isAccount {
		return e.Owner, e.Confined
	}
	return "", false
}

// Bots returns the bots of a user, or all bots for an operator, sorted by name. mayCreate reports whether the user may
// create another.
func (d *Directory) Bots(user string) (bots []comms.Bot, mayCreate bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	viewer := d.byFoldedName[Fold(user)]
	for _, e := range d.byFoldedName {
		isOwn := e.Owner == user && e.Since == viewer.Since
		if e.Owner == "" || e.isBlocked() || !isOwn && !viewer.Operator {
			continue
		}
		bot := comms.Bot{Profile: d.profileOf(&e, false), Devices: []comms.Device{}}
		for _, token := range e.Devices {
			bot.Devices = append(bot.Devices, comms.Device{Name: token.Name, Added: token.Added})
		}
		for _, h := range e.Webhooks {
			bot.Devices = append(bot.Devices, h.describe(!isOwn || bot.Stopped))
		}
		bots = append(bots, bot)
	}
	slices.SortFunc(bots, func(a, b comms.Bot) int { return strings.Compare(a.User, b.User) })
	return bots, d.checkBotCreator(&viewer, time.Now()) == nil
}

// countBots returns the number of a user's bots. The caller holds d.mu.
func (d *Directory) countBots(user string) (count int) {
	for _, e := range d.byFoldedName {
		if e.Owner == user && !e.isBlocked() {
			count++
		}
	}
	return count
}

// checkBotCreator returns nil if an account may get another bot. The caller holds d.mu.
func (d *Directory) checkBotCreator(owner *Entry, now time.Time) error {
	// Where strangers need an invitation to register, they must not register bots instead.
	isRestricted := d.settings().botsByOperators || !d.isPrivate() && d.policyAt(now).State != PolicyOpen
	switch {
	case owner.Owner != "":
		return errBotMayNot
	case isRestricted && !owner.Operator:
		return notAllowed("only operators can create bots on this server")
	case !owner.Operator && d.countBots(owner.Name) >= maxBots:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("you have reached the limit of %d bots; delete one first", maxBots)}
	}
	return nil
}

var errBotMayNot = notAllowed("bots cannot do that; their owners manage them")

// managesBot reports whether user may apply an action to e as its owner, or to become its owner. The caller holds d.mu.
func (d *Directory) managesBot(a action, user string, e *Entry) bool {
	switch {
	case a.allows(anyAccount):
		return true
	case e.Owner != user || e.Owner == "":
		return false
	}
	return a.allows(botOwner) && !d.hasStopped(e) && !e.isBlocked()
}

// botManager returns the account that sends a change for a bot. The caller holds d.mu.
func (d *Directory) botManager(c comms.ChangeName) (Entry, error) {
	if c.By == "" {
		return Entry{}, notAllowed("a bot needs an owner: log in to an account instead of using the cluster secret")
	}
	return d.byFoldedName[Fold(c.By)], nil
}

// addBot applies comms.AddBot.
func (d *Directory) addBot(e *Entry, c comms.ChangeName, now time.Time) error {
	owner, err := d.botManager(c)
	switch {
	case err != nil:
		return err
	case e.isAvailable():
		if err := e.checkRegistrable(); err != nil {
			return err
		}
		if err := d.checkBotCreator(&owner, now); err != nil {
			return err
		}
		e.Claimed = true
		e.setOwner(&owner)
	case e.Owner != owner.Name || e.isBlocked():
		return e.rejectionError(c.User)
	case d.hasStopped(e):
		return errStopped(e)
	}
	if c.Value == "" || e.deviceIndex(c.Value) >= 0 {
		return nil
	}
	if len(e.Devices) >= maxDevices {
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("a bot can have %d tokens; revoke one first", maxDevices)}
	}
	e.addDevice(c.Value, "token", now)
	return nil
}

// setOwner gives a bot the age of its owner, so that it gets around no restriction for new accounts.
func (e *Entry) setOwner(owner *Entry) {
	e.Owner, e.ownerTenure, e.Since = owner.Name, owner.tenure(), owner.Since
}

// retireBot applies comms.RetireBot.
func (e *Entry) retireBot(comms.ChangeName, time.Time) error {
	if e.Owner == "" {
		return notAllowed(e.Name + " is not a bot")
	}
	e.Devices, e.Webhooks = nil, nil
	e.Blocked, e.Confined, e.ownerTenure = true, true, retiredTenure
	return nil
}

// retiredTenure is the Entry.ownerTenure of a deleted bot, whose name stays blocked.
const retiredTenure = -1

func (e *Entry) isRetired() bool { return e.Owner != "" && e.ownerTenure == retiredTenure }

// adoptBot applies comms.AdoptBot. The webhooks of public rooms keep working, which is the point of an adoption.
func (d *Directory) adoptBot(e *Entry, c comms.ChangeName, _ time.Time) error {
	adopter, err := d.botManager(c)
	isFormerOwner := e.Owner == adopter.Name && e.Since == adopter.Since
	switch {
	case err != nil:
		return err
	case e.isRetired():
		return e.rejectionError(c.User)
	case !isFormerOwner && !adopter.Operator:
		return ErrNotOperator
	case e.Owner == adopter.Name && !d.hasStopped(e): // A retry after a lost response.
		return nil
	case !d.hasStopped(e):
		return notAllowed("only a bot that has stopped can be adopted")
	}
	// An operator who has recovered the former owner's account may be the one who uses it now.
	e.Confined = e.Confined || !isFormerOwner || len(adopter.Recoveries) > 0
	e.Devices = nil
	e.Webhooks = slices.DeleteFunc(e.Webhooks, func(h Webhook) bool { return e.Confined && comms.IsPrivate(h.Room) })
	e.setOwner(&adopter)
	return nil
}

// setBotCreators validates a comms.SetBotCreators, and returns the record to store for it.
func (d *Directory) setBotCreators(c comms.ChangeName, _ time.Time) (comms.Fact, error) {
	s := d.settings()
	if c.Value != "operators" && c.Value != "members" {
		return comms.Fact{}, &comms.Error{Code: comms.CodeBadField, Message: `bots can be created by "operators" or by "members"`}
	}
	if s.botsByOperators == (c.Value == "operators") {
		return comms.Fact{}, nil
	}
	s.botsByOperators = !s.botsByOperators
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// NeedsStamps reports whether the server has a bot, but has not stored a comms.StampPosts.
func (d *Directory) NeedsStamps() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for _, e := range d.byFoldedName {
		if e.Owner != "" {
			return d.settings().stampsSince == 0
		}
	}
	return false
}

// stampPosts returns the record to store for a comms.StampPosts.
func (d *Directory) stampPosts(_ comms.ChangeName, now time.Time) (comms.Fact, error) {
	s := d.settings()
	if s.stampsSince != 0 {
		return comms.Fact{}, nil
	}
	s.stampsSince = now.UnixMilli()
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// BotsByOperators reports whether an operator has restricted the creation of bots to operators.
func (d *Directory) BotsByOperators() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.settings().botsByOperators
}

func describeBot(c comms.ChangeName) string {
	switch {
	case c.Do == comms.SetBotCreators:
		return "let " + c.Value + " create bots"
	case c.Do == comms.RetireBot:
		return "deleted the bot " + c.User
	case c.Do == comms.AdoptBot:
		return "adopted the bot " + c.User
	case c.Value != "":
		return "created a token for the bot " + c.User
	}
	return "created the bot " + c.User
}
