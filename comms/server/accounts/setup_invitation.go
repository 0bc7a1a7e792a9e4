package accounts

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// setupKey is the key of the record that holds the setup invitation, so a new invitation replaces the previous one.
// The record also marks storage that was created by setup. The key cannot collide with a username.
const setupKey = "@setup"

// setupLifetime is how long a setup invitation is valid.
const setupLifetime = 24 * time.Hour

// setupInvitation registers one account, with the operator role, while the server has no operator.
type setupInvitation struct {
	codeHash string // "" until the first invitation is issued
	expires  time.Time
}

// fact returns the stored form of the invitation.
func (i setupInvitation) fact() comms.Fact {
	return comms.Fact{Key: setupKey, Value: fmt.Sprint(tokenCode, i.codeHash, ":", i.expires.Unix())}
}

// parseSetupInvitation parses the value of fact. Invalid input yields an expired invitation.
func parseSetupInvitation(text string) *setupInvitation {
	hash, until, _ := strings.Cut(strings.TrimPrefix(text, tokenCode), ":")
	seconds, _ := strconv.ParseInt(until, 10, 64) // an invalid time becomes 0
	return &setupInvitation{codeHash: hash, expires: time.Unix(seconds, 0)}
}

// SetupMarker returns the first record of storage that is created by setup.
func SetupMarker() comms.Fact { return setupInvitation{expires: time.Unix(0, 0)}.fact() }

// Errors of comms.InviteOperator.
var (
	ErrSetUp    = &comms.Error{Code: comms.CodeNameTaken, Message: "this server is already set up: it has an operator"}
	ErrNotSetUp = &comms.Error{Code: comms.CodeNotAllowed, Message: "this server was not created by setup; " +
		"start it without setup, and run px operator add NAME and px access private"}
)

// CreatedBySetup reports whether the storage was created by px setup or px up --setup.
func (d *Directory) CreatedBySetup() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.setup != nil
}

// CheckSetup returns nil if a setup invitation may be issued, and otherwise ErrSetUp or ErrNotSetUp.
func (d *Directory) CheckSetup() error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.checkSetup()
}

// checkSetup is CheckSetup for a caller that holds d.mu.
func (d *Directory) checkSetup() error {
	interrupted := d.privateByDefault && d.server == nil && len(d.byFoldedName) == 0 // before SetupMarker was stored
	isCreatedBySetup := d.setup != nil || interrupted
	switch {
	case len(d.operators) > 0 && (isCreatedBySetup || d.isPrivate()): // Containers pass --setup at every start.
		return ErrSetUp
	case !isCreatedBySetup:
		return ErrNotSetUp
	}
	return nil
}

// inviteOperator returns the record that replaces the setup invitation.
func (d *Directory) inviteOperator(c comms.ChangeName, now time.Time) (comms.Fact, error) {
	if err := d.checkSetup(); err != nil {
		return comms.Fact{}, err
	}
	return setupInvitation{codeHash: c.Code, expires: now.Add(setupLifetime)}.fact(), nil
}

// isSetupCode reports whether a code hash is that of the setup invitation.
func (d *Directory) isSetupCode(codeHash string) bool {
	return d.setup != nil && codeHash != "" && codeHash == d.setup.codeHash
}

// checkSetupInvitation returns nil if the setup invitation can register an account.
func (d *Directory) checkSetupInvitation(now time.Time) error {
	switch {
	case len(d.operators) > 0 || d.countInvitationUses(d.setup.codeHash) > 0:
		return &comms.Error{Code: comms.CodeBadCode, Message: "this server is already set up; ask its operator for an invitation"}
	case now.After(d.setup.expires):
		return &comms.Error{Code: comms.CodeBadCode, Message: "this setup link has expired; repeat the setup command for a new one"}
	}
	return nil
}

// mayFinishSetup reports whether a user may choose the access setting without the cluster secret. Only the operator
// who registered with the setup invitation may, and only while no user has chosen a setting.
func (d *Directory) mayFinishSetup(user string) bool {
	e := d.byFoldedName[Fold(user)]
	s := d.settings()
	automatic := serverSettings{recovery: true, stampsSince: s.stampsSince, linked: s.linked, stored: s.stored}
	isAutomatic := s == automatic && s != serverSettings{recovery: true}
	return (d.server == nil || isAutomatic) && e.Name == user && e.Operator && d.isSetupCode(e.invitationHash)
}
