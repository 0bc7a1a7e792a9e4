package accounts

import "positivity-exchange/comms"

// A damaged record of Room could have been any change, such as a block or the removal of a device. Each record holds a
// whole account, however, so a later intact record confirms its account. All others count as blocked until px repair has
// restored the record, or px accept-loss has given it up.

const damageAdvice = "the server's accounts are damaged, and await an operator's repair; see px status"

var (
	// ErrDamaged is the retryable error for an account that a damaged record may have changed.
	ErrDamaged = &comms.Error{Code: comms.CodeNotReady, Message: damageAdvice, Retry: 5000}
	// errDamagedGuest is not retryable, so that px status falls back to the cluster secret.
	errDamagedGuest = &comms.Error{Code: comms.CodeNameTaken, Message: damageAdvice}

	errRegistrationHeld = &comms.Error{
		Code: comms.CodeNotReady, Retry: 1000,
		Message: "registration is paused while the server searches for lost accounts; px status may show why",
	}
)

// ApplyDamaged is Apply for a record that is unreadable.
func (d *Directory) ApplyDamaged(at comms.Position) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if at.Seq != d.applied.Seq+1 {
		return
	}
	d.applied, d.damaged, d.isServerUnconfirmed = at, at.Seq, true
	for name, e := range d.byFoldedName {
		if !e.isUnconfirmed {
			e.isUnconfirmed = true
			d.byFoldedName[name] = e
		}
	}
	d.changes.add("")
}

// DamagedRecord returns the sequence of the newest unreadable record, or 0.
func (d *Directory) DamagedRecord() uint64 {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.damaged
}

// HoldRegistration stops or resumes the creation of accounts. Hold it while any free name may be that of a lost account.
func (d *Directory) HoldRegistration(isHeld bool) { d.holdsRegistration.Store(isHeld) }

// isConfirmed reports whether no damaged record can have changed an account, or the owner of a bot. The caller holds d.mu.
func (d *Directory) isConfirmed(e *Entry) bool {
	return d.damaged == 0 || e.Claimed && !e.isUnconfirmed && !d.byFoldedName[Fold(e.Owner)].isUnconfirmed
}

// checkConfirmed rejects a change whose record would confirm what the damaged record may have undone. The caller holds d.mu.
func (d *Directory) checkConfirmed(c comms.ChangeName, isSetting bool) error {
	e := d.byFoldedName[Fold(c.User)]
	removesAccess := c.Do == comms.DeleteName || c.Do == comms.BlockName && c.Value == ""
	if d.damaged != 0 && isSetting || !d.isConfirmed(&e) && !(removesAccess && e.Claimed) {
		return ErrDamaged
	}
	return nil
}
