package accounts

import (
	"time"

	"positivity-exchange/comms"
)

// People can leave for ever. The owner of a name asks for that, and somebody with the cluster's secret does it: whoever finds
// a laptop could delete its owner else.

// leave notes that the owner of the name asks to be deleted, or takes that back. The error is a *comms.Error.
func (e *Entry) leave(c comms.ChangeName, now time.Time) error {
	switch {
	case e.isBlocked() || !e.Claimed || c.Key != "" && e.indexOf(c.Key) < 0:
		return e.refuse(c.User)
	case c.Do == comms.StayName:
		e.Leaves = 0
	case e.Leaves == 0:
		e.Leaves = now.UnixMilli()
	}
	return nil
}

// delete leaves nothing of the entry but that the name is used up. Earlier versions know it as blocked. If the user's
// invitation is still live, the entry keeps counting as one of its uses; otherwise the code would work again.
func (e *Entry) delete(invitationIsLive bool) {
	if !invitationIsLive {
		e.via = ""
	}
	*e = Entry{Name: e.Name, Since: e.Since, Claimed: true, Blocked: true, Gone: true, via: e.via}
}

// IsGone reports whether the owner of a name was deleted.
func (d *Directory) IsGone(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	return e.Name == name && e.Gone
}

// SaysGone reports whether an entry, as a record has it, is that of somebody who was deleted.
func SaysGone(entry comms.Fact) bool {
	e := parseEntry(entry.Key, entry.Value)
	return e.Gone
}

// Gone returns how many people were deleted.
func (d *Directory) Gone() (n int) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.gone
}

// Entry returns the entry of a name that belongs to somebody, or did.
func (d *Directory) Entry(name string) (e Entry, claimed bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e = d.byFolded[Fold(name)]
	return e, e.Name == name && e.Claimed
}
