package accounts

import (
	"time"

	"positivity-exchange/comms"
)

// Nodes check their sessions after every change of the accounts, which takes long with thousands of users. A registration
// concerns only its own name. This file tells a node which users it must check.

// maxRegistrations limits changeLog. The next registration counts as a change for all users.
const maxRegistrations = 4096

// changeLog has the newest changes of a Directory.
type changeLog struct {
	general    uint64   // the number of changes that may concern any user
	registered []string // the folded names that were registered after the last of them
}

// add records the registration of a new name, or any other change if name is "".
func (l *changeLog) add(name string) {
	if name == "" || len(l.registered) == maxRegistrations {
		*l = changeLog{general: l.general + 1}
		return
	}
	l.registered = append(l.registered, Fold(name))
}

// State is a comparable version of the directory. If two States differ, accounts may have changed or expired
// between them.
type State struct {
	applied    comms.Position
	deadline   int64
	policy     string // A temporary policy ends without a record.
	general    uint64
	registered int
}

// State returns the directory's current version.
func (d *Directory) State() State {
	deadline := d.nextDeadline(time.Now())
	d.mu.RLock()
	defer d.mu.RUnlock()
	return State{d.applied, deadline, d.Policy().State, d.changes.general, len(d.changes.registered)}
}

// Concerned is a set of users. Its zero value has all.
type Concerned struct{ folded map[string]bool }

// Has reports whether a user, or one whose name looks the same, is in the set.
func (c Concerned) Has(user string) bool {
	return c.folded == nil || c.folded[string(appendFolded(make([]byte, 0, foldBuffer), user))]
}

// ConcernedSince returns the users whose rights may have changed after an earlier State.
func (d *Directory) ConcernedSince(earlier State) Concerned {
	now := d.State()
	d.mu.RLock()
	defer d.mu.RUnlock()
	isSameMode := now.deadline == earlier.deadline && now.policy == earlier.policy
	if !isSameMode || d.changes.general != earlier.general {
		return Concerned{}
	}
	users := Concerned{map[string]bool{}}
	for _, name := range d.changes.registered[earlier.registered:] {
		users.folded[name] = true
	}
	return users
}
