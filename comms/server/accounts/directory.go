package accounts

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
)

// Room is the room that has the entries as its records. No client can enter it.
const Room = "@people"

// Directory has all names. Its methods may be called from any goroutine.
type Directory struct {
	given atomic.Bool          // see Given
	door  atomic.Pointer[Door] // nil: it was always open. Changed with mu held

	mu          sync.RWMutex
	unread      bool                  // see Unread
	upTo        comms.Position        // newest record of Room that is taken into account
	byFolded    map[string]Entry      // by Fold of the name
	hooks       map[string]Hook       // by key
	phones      map[string]bool       // names with a phone; all values are true
	operators   map[string]bool       // names of all operators
	invitations map[string]invitation // by the hash of their codes; also those that are over
	host        string                // comms.KeyList.Host
	cluster     string                // value of the fact clusterKey; "": there is none
	gone        int                   // see Gone
}

// New returns an empty directory of a cluster that gives names.
func New() *Directory {
	d := Unread()
	d.NoteRead()
	d.Give()
	return d
}

// Unread returns an empty directory that refuses every name until NoteRead is called: any name may
// belong to somebody. It is not known yet whether the cluster gives names.
func Unread() *Directory {
	return &Directory{byFolded: map[string]Entry{}, hooks: map[string]Hook{}, phones: map[string]bool{}, operators: map[string]bool{}, invitations: map[string]invitation{}, unread: true}
}

// NoteRead notes that Room was read to its end, or that the cluster gives no names.
func (d *Directory) NoteRead() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unread = false
}

// WasRead reports whether the directory can tell to whom names belong.
func (d *Directory) WasRead() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return !d.unread
}

// ErrNotOperator refuses what only operators may do.
var ErrNotOperator = &comms.Error{Code: comms.CodeNotAllowed, Message: "only operators may do that; px people appoint makes somebody one"}

// ErrNeedsSecret refuses what operators may not do with a name of their own alone.
var ErrNeedsSecret = &comms.Error{Code: comms.CodeNotAllowed, Message: "that takes the cluster's secret"}

// ErrUnread refuses a name for now.
var ErrUnread = &comms.Error{Code: comms.CodeNotReady, Message: "it is not known yet to whom names belong; px status may say why", Retry: 1000}

// Given reports whether the cluster gives names. While its data are those of the first release, it does
// not, and takes all that the first release took: later limits and reserved names begin with Give.
func (d *Directory) Given() bool { return d.given.Load() }

// Give notes that the cluster gives names from now on.
func (d *Directory) Give() { d.given.Store(true) }

// UpTo returns the newest record that is taken into account; zero: there was none.
func (d *Directory) UpTo() comms.Position {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.upTo
}

// State tells apart what a directory knows at two moments: names may have changed hands between them.
type State struct {
	given bool
	upTo  comms.Position
}

// State returns what the directory knows now.
func (d *Directory) State() State { return State{d.Given(), d.UpTo()} }

// Replace takes over all that another directory knows, which nobody else uses: Room has lost
// records that were taken into account, and was read anew.
func (d *Directory) Replace(by *Directory) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.upTo, d.byFolded, d.hooks, d.phones, d.operators, d.invitations, d.host, d.cluster, d.gone = by.upTo, by.byFolded, by.hooks, by.phones, by.operators, by.invitations, by.host, by.cluster, by.gone
	d.door.Store(by.door.Load())
}

// Apply takes the next record of Room into account. It does nothing for one that it knows,
// or before which others are missing. fact is not ok for records of other kinds, which count
// all the same.
func (d *Directory) Apply(at comms.Position, fact comms.Fact, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if at.Seq != d.upTo.Seq+1 {
		return
	}
	d.upTo = at
	if ok {
		d.set(fact)
	}
}

// set takes over what a fact says about a name, an invitation or the door.
func (d *Directory) set(fact comms.Fact) {
	code, isInvitation := strings.CutPrefix(fact.Key, invitationMark)
	switch {
	case isInvitation:
		d.invitations[code] = parseInvitation(fact.Value)
	case fact.Key == doorKey:
		door, _ := ParseDoor(fact.Value) // if a later version has written it, the door counts as open
		d.door.Store(&door)
	case fact.Key == hostKey:
		d.host = fact.Value
	case fact.Key == clusterKey:
		d.cluster = fact.Value
	default:
		e := parseEntry(fact.Key, fact.Value)
		before := d.byFolded[Fold(e.Name)]
		if e.Gone && !before.Gone {
			d.gone++
		}
		d.setHooks(before.Hooks, e.Hooks)
		d.setPhone(&e)
		d.byFolded[Fold(e.Name)] = e
		if delete(d.operators, e.Name); e.Operator {
			d.operators[e.Name] = true
		}
	}
}

// Check returns nil if a client may use a name with a key, or as a guest with "". proven reports whether
// the name belongs to that key. The error is a *comms.Error with CodeNameTaken,
// CodeNameBlocked, CodeBadUser for a name that nobody can use or, before the names were read, CodeNotReady.
func (d *Directory) Check(name, key string) (proven bool, err error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.check(name, key)
}

// check is Check for a caller that holds d.mu.
func (d *Directory) check(name, key string) (proven bool, err error) {
	if d.Given() {
		if err := CheckNotReserved(name); err != nil {
			return false, err
		}
	}
	e := d.byFolded[Fold(name)]
	switch {
	case d.unread:
		return false, ErrUnread
	case e.free() && key == "" && d.Door().State == DoorShut:
		return false, errNobodyNew(time.Now(), d.Door())
	case e.free():
		return false, nil
	case !e.isBlocked() && name == e.Name && (e.indexOf(key) >= 0 || e.hasHook(key)):
		return true, nil
	case !e.isBlocked() && name == e.Name && e.Keyless:
		return false, nil
	}
	return false, e.refuse(name)
}

// CheckLogin returns nil if somebody may go on under a name after a login with a key, or as a guest with "". It
// refuses a key that was taken off the name since, even if guests may use the name.
func (d *Directory) CheckLogin(name, key string) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	proven, err := d.check(name, key)
	if err == nil && !proven && key != "" && d.byFolded[Fold(name)].Claimed {
		err = &comms.Error{Code: comms.CodeNameTaken, Message: "this device was taken off the name " + name}
	}
	return err
}

// Claimed reports whether the name belongs to somebody. Only such people can be in private rooms.
func (d *Directory) Claimed(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	return e.Name == name && e.Claimed
}

// IsOperator reports whether somebody who has logged in under a name, with a key, is an operator.
func (d *Directory) IsOperator(name, key string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.isOperator(name, key)
}

// Operators returns up to so many names of operators who can log in, sorted.
func (d *Directory) Operators(most int) (names []string) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	names = slices.DeleteFunc(slices.Sorted(maps.Keys(d.operators)), func(name string) bool { return !d.canLogIn(name) })
	return names[:min(most, len(names))]
}

// OperatorsMay reports whether operators may do something to other people's names without the cluster's secret.
func OperatorsMay(do string) bool {
	return slices.Contains([]string{comms.KeepName, comms.UnkeepName, comms.BlockName, comms.UnblockName, comms.SetDoor}, do)
}

// checkBy returns nil if an operator without the cluster's secret may change a name.
func (d *Directory) checkBy(c comms.ChangeName, e *Entry) error {
	aboutHooks := slices.Contains([]string{comms.AddHook, comms.AddReader, comms.RemoveKey}, c.Do)
	switch {
	case !d.isOperator(c.By, c.Key):
		return ErrNotOperator
	case OperatorsMay(c.Do) && (!e.Operator || c.User == c.By): // else a bad one could remove all others
		return nil
	case aboutHooks && (e.Tool || e.free()): // else one could speak as anybody
		return nil
	}
	return ErrNeedsSecret
}

// isOperator is IsOperator for a caller that holds d.mu.
func (d *Directory) isOperator(name, key string) bool {
	e := d.byFolded[Fold(name)]
	return e.Operator && !e.isBlocked() && e.Name == name && e.indexOf(key) >= 0
}

// Change decides about a change that is made now, and returns the fact that its record sets; "" as
// its key if the change changes nothing. The error is a *comms.Error.
func (d *Directory) Change(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	before := d.byFolded[Fold(c.User)]
	e, free := before, before.free()
	e.Devices, e.Hooks = slices.Clone(before.Devices), slices.Clone(before.Hooks)
	if free {
		e.Name = c.User
	}
	if c.By != "" {
		if err := d.checkBy(c, &e); err != nil {
			return fact, err
		}
		c.Key = "" // it is not a key of c.User
	}
	makesHook := c.Do == comms.AddHook || c.Do == comms.AddReader
	switch {
	case c.Do == comms.SetDoor:
		return changeDoor(c.Value, now)
	case c.Do == comms.Invite:
		return d.invite(c, now)
	case c.Do == comms.RevokeInvitation:
		return d.revokeInvitation(c)
	case c.Do == comms.SetHostKey:
		return d.changeHostKey(c)
	case c.Do == comms.ChangeSecret:
		return d.changeSecret(c), nil
	case c.User != e.Name:
		return fact, e.refuse(c.User)
	case e.Gone && (c.Do == comms.DeleteName || c.Do == comms.BlockName):
		return fact, nil
	case e.Gone:
		return fact, e.refuse(c.User)
	case (c.Do == comms.ClaimName || c.Do == comms.KeepName || makesHook) && CheckNotReserved(c.User) != nil:
		return fact, CheckNotReserved(c.User)
	case (c.Do == comms.ClaimName || makesHook) && free && isGuests(c.User):
		return fact, &comms.Error{Code: comms.CodeNameTaken, Message: "names like " + c.User + " are given to guests, and cannot be anybody's own"}
	case c.Do == comms.ClaimName && !free && (e.isBlocked() || e.indexOf(c.Key) < 0):
		return fact, e.refuse(c.User)
	case makesHook:
		err = e.addHook(c, now)
	case c.Do == comms.SetPhone:
		err = e.changePhone(c)
	case c.Do == comms.LeaveName, c.Do == comms.StayName:
		err = e.leave(c, now)
	case c.Do == comms.DeleteName && !e.Claimed:
		err = &comms.Error{Code: comms.CodeBadField, Message: "nobody has claimed the name " + c.User}
	case c.Do == comms.DeleteName:
		e.delete(d.isLive(d.invitations[e.via], now))
	case c.Do == comms.UseName:
		err = e.use(c.Key)
	case c.Do == comms.UnclaimName:
		err = e.giveBack(c.Key, now)
	case c.Do == comms.ClaimName && free:
		if err := d.checkNew(c.User, c.Code, now); err != nil {
			return fact, err
		}
		e.returnable = true
		e.Since, e.InvitedBy, e.via = now.UnixMilli(), d.invitations[c.Code].by, c.Code
		fallthrough
	case c.Do == comms.ClaimName: // again, as the answer was lost
		e.add(c.Key, c.Device, now)
	case c.Do == comms.BlockName && c.Value != "":
		lasts, _ := time.ParseDuration(c.Value) //nolint:errcheck // comms has seen it
		e.Closed, e.code = now.Add(lasts).UnixMilli(), ""
	case c.Do == comms.BlockName:
		e.Blocked, e.code = true, ""
	case c.Do == comms.UnblockName:
		e.Blocked, e.Closed = false, 0
	case c.Do == comms.KeepName && e.Claimed && !e.Keyless:
		return fact, &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + c.User + " belongs to somebody, whose programs need a key of it"}
	case c.Do == comms.KeepName:
		e.Keyless = true
	case c.Do == comms.UnkeepName:
		e.Keyless = false
	case c.Do == comms.AppointName && len(e.Devices) == 0:
		return fact, &comms.Error{Code: comms.CodeBadField, Message: "the name " + c.User + " is nobody's own: an operator needs a name with a key"}
	case c.Do == comms.AppointName:
		e.Operator, e.returnable = true, false
	case c.Do == comms.DismissName:
		e.Operator = false
	default:
		err = e.changeDevices(c, now)
	}
	if err != nil {
		return fact, err
	}
	if e.value() == before.value() {
		return fact, nil
	}
	return comms.Fact{Key: e.Name, Value: e.value()}, nil
}

// All returns the entries of all names that belong to somebody, are kept or blocked, sorted by name.
func (d *Directory) All() []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	all := slices.SortedFunc(maps.Values(d.byFolded), func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return slices.DeleteFunc(all, func(e Entry) bool { return e.free() })
}
