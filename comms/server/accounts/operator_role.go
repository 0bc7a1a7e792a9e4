package accounts

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
)

// ErrNotOperator rejects a request that requires the operator role.
var ErrNotOperator = &comms.Error{Code: comms.CodeNotAllowed, Message: "only operators may do that; the operator role is granted with px operator add"}

// ErrNeedsSecret rejects a request that requires the cluster secret, not just the operator role.
var ErrNeedsSecret = &comms.Error{Code: comms.CodeNotAllowed, Message: "this action requires the cluster secret"}

// IsOperator reports whether the user who logged in with this name and key has the operator role.
func (d *Directory) IsOperator(name, key string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.isOperator(name, key)
}

// isOperator is IsOperator for a caller that holds d.mu.
func (d *Directory) isOperator(name, key string) bool {
	e := d.byFoldedName[Fold(name)]
	return e.Operator && !e.isBlocked() && e.Name == name && e.deviceIndex(key) >= 0
}

// Operators returns the sorted names of at most limit operators who can log in.
func (d *Directory) Operators(limit int) (names []string) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	names = slices.DeleteFunc(slices.Sorted(maps.Keys(d.operators)), func(name string) bool { return !d.canLogIn(name) })
	return names[:min(limit, len(names))]
}

// OperatorsMay reports whether the operator role, without the cluster secret, permits a comms.ChangeName operation on
// other users' names.
func OperatorsMay(do string) bool {
	return slices.Contains([]string{comms.KeepName, comms.UnkeepName, comms.BlockName, comms.UnblockName, comms.SetDoor, comms.ClearProfile, comms.SetTeamName, comms.FinishSetup}, do)
}

// checkOperator returns nil if the operator c.By may make the change without the cluster secret.
func (d *Directory) checkOperator(c comms.ChangeName, e *Entry) error {
	managesWebhooks := slices.Contains([]string{comms.AddHook, comms.AddReader, comms.RemoveKey}, c.Do)
	switch {
	case !d.isOperator(c.By, c.Key):
		return ErrNotOperator
	case OperatorsMay(c.Do) && (!e.Operator || c.User == c.By):
		// An operator may not act on another operator's account, so that a rogue operator cannot block the others.
		return nil
	case c.Do == comms.RecoverCode: // recoverByOperator makes further checks.
		return nil
	case managesWebhooks && (e.WebhookOnly || e.isAvailable()): // An operator must not be able to post as another user.
		return nil
	}
	return ErrNeedsSecret
}
