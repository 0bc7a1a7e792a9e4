package accounts

import (
	"maps"
	"slices"
	"time"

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

// RoleChange returns the action that describes how storing an entry would change the account's role, or "".
func (d *Directory) RoleChange(entry comms.Fact) string {
	before, _ := d.Entry(entry.Key)
	switch after := parseEntry(entry.Key, entry.Value); {
	case after.External && !before.External:
		return comms.MakeExternal
	case after.Operator && !before.Operator:
		return comms.AppointName
	case before.Operator && !after.Operator:
		return comms.DismissName
	}
	return ""
}

// grantRole applies comms.AppointName.
func (e *Entry) grantRole(comms.ChangeName, time.Time) error {
	if e.Owner != "" {
		return notAllowed("a bot cannot be an operator")
	}
	if len(e.Devices) == 0 {
		why := "the name " + e.Name + " is not registered: only a registered user can become an operator"
		return &comms.Error{Code: comms.CodeBadField, Message: why}
	}
	e.Operator, e.provisional = true, false
	return nil
}

// revokeRole applies comms.DismissName.
func (e *Entry) revokeRole(comms.ChangeName, time.Time) error {
	e.Operator = false
	return nil
}
