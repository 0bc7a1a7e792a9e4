package accounts

import (
	"cmp"
	"time"

	"positivity-exchange/comms"
)

// CheckNewName returns a *comms.Error unless an account may have the name. It does not check whether the name is taken.
func CheckNewName(name string) error {
	if isGuestName(name) {
		return &comms.Error{Code: comms.CodeNameTaken, Message: "names like " + name + " are reserved for guests and cannot be registered"}
	}
	return cmp.Or(comms.CheckOwnName(name), CheckNotReserved(name))
}

// Holder returns the entry that prevents the registration of a name. Its name may be a lookalike.
func (d *Directory) Holder(name string) (e Entry, taken bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e = d.byFoldedName[Fold(name)]
	return e, !e.isAvailable()
}

// ImportedUser describes a user whose account is created while no node runs.
type ImportedUser struct {
	Name, DisplayName string
	Email             string // ignored unless it is a valid address
	Blocked           bool
	IsGuest           bool // the user may be an outsider
}

// Imported returns the entry for the account of a user from another chat. The account has no device, so only a device
// code opens it. It has no registration time either, so the restrictions for new accounts do not apply. The caller has
// checked both names.
func Imported(u ImportedUser, isPrivateServer bool) comms.Fact {
	e := Entry{Name: u.Name, Claimed: true, Blocked: u.Blocked, importedGuest: u.IsGuest}
	e.setProfile(Profile{Name: u.DisplayName})
	if comms.CheckEmailAddress(u.Email) == nil {
		e.setMailbox(newMailbox(u.Email, fromImport))
	}
	server := New()
	server.SetPrivateByDefault(isPrivateServer)
	_ = server.decideKind(&Entry{}, &e, time.Time{}) // It rejects only invitations and claims.
	return comms.Fact{Key: u.Name, Value: e.encode()}
}

// firstCodeLifetime gives a colleague time to read the message with the code.
const firstCodeLifetime = 7 * 24 * time.Hour

// checkFirstCode returns a *comms.Error unless the account may get the code for its first device, or for the
// link to single sign-on that it requires.
func (e *Entry) checkFirstCode(required Requirement, now time.Time) error {
	why := ""
	switch {
	case !e.Claimed:
		return &comms.Error{Code: comms.CodeBadField, Message: "no account is registered as " + e.Name}
	case e.isBlocked():
		why = "is blocked; run px user unblock first"
	case required.needsLink(e): // The code adds no device unless a provider has authenticated its user.
		return nil
	case e.Identity != nil && (len(e.Devices) == 0 || required.HasExpired(e, now)): // The provider may have changed.
		return nil
	case len(e.Devices) > 0:
		why = "already has a device; if the user has lost it, run px user recover"
	case e.WebhookOnly || len(e.Webhooks) > 0:
		why = "has webhooks; to hand it to a user, run px user recover"
	default:
		return nil
	}
	return &comms.Error{Code: comms.CodeNotAllowed, Message: "the account " + e.Name + " " + why}
}

// setFirstCode applies comms.FirstCode. The error is a *comms.Error.
func (d *Directory) setFirstCode(e *Entry, c comms.ChangeName, now time.Time) error {
	if err := e.checkFirstCode(d.expiry(), now); err != nil {
		return err
	}
	e.setCode(c.Code, now.Add(firstCodeLifetime))
	return nil
}

// AwaitingFirstCode returns the sorted accounts that may get a code for their first device, and have neither an
// identity nor an unexpired code.
func (d *Directory) AwaitingFirstCode(now time.Time) (names []string) {
	required := d.Expiry()
	for _, e := range d.All() {
		hasCode := e.codeHash != "" && !now.After(e.codeExpires)
		if e.Identity == nil && !hasCode && e.checkFirstCode(required, now) == nil {
			names = append(names, e.Name)
		}
	}
	return names
}
