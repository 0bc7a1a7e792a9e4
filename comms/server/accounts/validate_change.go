package accounts

import (
	"cmp"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// Change validates an account operation and returns the key-value record to store for it, without modifying the
// directory. The record's key is "" if nothing would change. The error is a *comms.Error.
func (d *Directory) Change(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if err := d.checkConfirmed(c, actionTable()[c.Do].setting != nil); err != nil {
		return fact, err
	}
	if d.isPrivate() {
		if c, err = d.screenNewKey(c, now); err != nil {
			return fact, err
		}
	}
	before := d.byFoldedName[Fold(c.User)]
	e, action := d.withoutLapsedCredentials(before), actionTable()[c.Do]
	e.Devices, e.Webhooks = slices.Clone(e.Devices), slices.Clone(e.Webhooks)
	if before.isAvailable() {
		e.Name = c.User
	}
	if c.By != "" {
		if err := d.checkOperator(action, c, &e); err != nil {
			return fact, err
		}
		// c.Key authenticated the operator. Clear it, so that the code below does not treat it as a key of c.User.
		c.Key = ""
	}
	switch {
	case action.setting != nil:
		return action.setting(d, c, now)
	case action.account == nil:
		return fact, &comms.Error{Code: comms.CodeBadField, Message: "unknown account action " + c.Do}
	case c.User != e.Name:
		return fact, e.rejectionError(c.User)
	case e.unparsed != "" && c.Do != comms.DeleteName:
		return fact, notAllowed("a bug in px prevents reading the account " + e.Name + ", so it cannot be changed; upgrade px")
	case e.Deleted && action.ignoredIfDeleted:
		return fact, nil
	case e.Deleted:
		return fact, e.rejectionError(c.User)
	}
	err = action.account(d, &e, c, now)
	if err == nil {
		err = d.decideKind(&before, &e, now)
	}
	hasNewKey := e.deviceIndex(c.Key) >= 0 && before.deviceIndex(c.Key) < 0
	if err == nil && hasNewKey && c.Do != comms.ReplaceKey { // whatever has added the device
		err = d.expiry().checkNewDevice(&e, now)
	}
	if err = cmp.Or(err, e.checkExternalEntry()); err != nil {
		return fact, err
	}
	if e.Claimed && !before.Claimed && d.holdsRegistration.Load() {
		return fact, errRegistrationHeld
	}
	e.noteFirstSignIn(c)
	if before.holdsRole() && !e.holdsRole() && !e.Deleted {
		e.term++ // The operator's read tokens and recovery codes must not return with the role.
	}
	if e.encode() == before.encode() {
		return fact, nil
	}
	return comms.Fact{Key: e.Name, Value: e.encode()}, nil
}

// register applies comms.ClaimName.
func (d *Directory) register(e *Entry, c comms.ChangeName, now time.Time) error {
	if err := e.checkRegistrable(); err != nil {
		return err
	}
	switch {
	case e.isAvailable():
		if err := d.checkRegistration(c.User, c.Code, now); err != nil {
			return err
		}
		e.provisional = true
		e.Since, e.InvitedBy, e.invitationHash = now.UnixMilli(), d.invitations[c.Code].author, c.Code
		if d.isSetupCode(c.Code) { // One record registers and grants the role, so a crash cannot separate them.
			e.InvitedBy, e.Operator, e.provisional = comms.OperatorUser, true, false
		}
	case e.isBlocked() || e.deviceIndex(c.Key) < 0: // An account that has the key retries after a lost response.
		return e.rejectionError(c.User)
	}
	e.addDevice(c.Key, c.Device, now)
	return nil
}

// checkRegistrable rejects the names of the system, and unregistered names of the kind that guests get.
func (e *Entry) checkRegistrable() error {
	if e.isAvailable() {
		return CheckNewName(e.Name)
	}
	return CheckNotReserved(e.Name)
}

// reserve applies comms.KeepName.
func (e *Entry) reserve(comms.ChangeName, time.Time) error {
	if err := CheckNotReserved(e.Name); err != nil {
		return err
	}
	if e.Claimed && !e.Keyless {
		why := "the name " + e.Name + " is registered, so it cannot be reserved for bots; " +
			"to use this name, a bot must log in with one of the account's device keys"
		return &comms.Error{Code: comms.CodeNameTaken, Message: why}
	}
	e.Keyless = true
	return nil
}

// unreserve applies comms.UnkeepName.
func (e *Entry) unreserve(comms.ChangeName, time.Time) error {
	e.Keyless = false
	return nil
}

// block applies comms.BlockName.
func (e *Entry) block(c comms.ChangeName, now time.Time) error {
	e.codeHash = ""
	if c.Value == "" {
		e.Blocked = true
		return nil
	}
	lasts, _ := time.ParseDuration(c.Value) // validated by comms.CheckCommand
	e.BlockedUntil, e.blockCountdown = now.Add(lasts).UnixMilli(), countdown{}
	return nil
}

// unblock applies comms.UnblockName.
func (e *Entry) unblock(comms.ChangeName, time.Time) error {
	if e.isRetired() {
		why := "the bot " + e.Name + " was deleted, and its name cannot be used again"
		return &comms.Error{Code: comms.CodeNameBlocked, Message: why}
	}
	e.Blocked, e.BlockedUntil = false, 0
	return nil
}
