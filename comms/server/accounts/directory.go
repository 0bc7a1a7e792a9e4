package accounts

import (
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// Room is the internal room whose records are the changes to the directory. Clients cannot join it.
const Room = "@people"

// Directory is an in-memory replica of all accounts, invitations and cluster-wide settings. It is safe for concurrent
// use.
type Directory struct {
	policy atomic.Pointer[timedPolicy] // registration policy, or nil if never set; written with mu held

	hasBots      atomic.Bool  // see HasBots
	hasExternals atomic.Bool  // any account is or was external
	deadline     atomic.Int64 // the result of nextDeadline, or 0 if it must be computed; written with mu held

	holdsRegistration atomic.Bool // see HoldRegistration

	mu      contain.RWMutex
	loading bool // the directory is not loaded yet, so every name is rejected
	changes changeLog
	contents
}

// contents is what a Directory has read from storage. Directory.Replace exchanges it as a whole.
type contents struct {
	applied      comms.Position             // position of the last record applied from the accounts room
	byFoldedName map[string]Entry           // entries by canonical name, which lookalike names share; see Fold
	webhooks     map[string]Webhook         // webhooks by the hash of their secret (comms.HookKey)
	pushUsers    map[string]bool            // set of users with a push notification target
	emailUsers   map[string]bool            // set of users with an address that gets notifications
	operators    map[string]bool            // set of users with the operator role
	invitations  map[string]invitation      // keyed by code hash; includes expired and revoked invitations
	sshHostKey   string                     // the SSH gateways' shared host key, encrypted
	pushKey      PushKey                    // the cluster's Web Push key
	lastRotation string                     // record of the last secret rotation (see clusterKey), or ""
	pins         map[int]comms.PartitionPin // by partition
	deletedCount int                        // number of deleted accounts
	lastSignIn   int64                      // the newest Identity.SignedIn of all accounts

	damaged             uint64 // see DamagedRecord
	isServerUnconfirmed bool   // the damaged record may have changed the server's settings

	invitationsTo map[string][]string // code hashes of the external invitations, by room
	invitedNames  map[string][]string // by code hash: the folded names that have ever used an invitation

	server           *serverSettings  // nil if never stored
	setup            *setupInvitation // nil unless the storage was created by setup
	privateByDefault bool             // see SetPrivateByDefault
	defaultFileLimit int64            // see SetDefaultFileLimit
}

// New returns an empty directory that is ready for use.
func New() *Directory {
	d := NewUnloaded()
	d.MarkLoaded()
	return d
}

// NewUnloaded returns an empty directory that has yet to be loaded. It rejects every name until MarkLoaded is called,
// because any name might be registered.
func NewUnloaded() *Directory {
	return &Directory{loading: true, contents: contents{
		byFoldedName: map[string]Entry{}, webhooks: map[string]Webhook{}, pushUsers: map[string]bool{},
		operators: map[string]bool{}, invitations: map[string]invitation{}, pins: map[int]comms.PartitionPin{},
		invitationsTo: map[string][]string{}, invitedNames: map[string][]string{}, emailUsers: map[string]bool{},
	}}
}

// MarkLoaded marks the directory as loaded. Call it after reading Room to its end.
func (d *Directory) MarkLoaded() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.loading = false
}

// Loaded reports whether the directory has been loaded.
func (d *Directory) Loaded() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return !d.loading
}

// ErrNotLoaded is the retryable error for requests made before the directory is loaded.
var ErrNotLoaded = &comms.Error{Code: comms.CodeNotReady, Message: "accounts are not loaded yet; px status may show why", Retry: 1000}

// LastApplied returns the position of the last applied record, or zero if there is none.
func (d *Directory) LastApplied() comms.Position {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.applied
}

// Replace takes over the contents of another directory, which must not be used elsewhere. It is for reloading Room
// after storage has lost records that were already applied.
func (d *Directory) Replace(by *Directory) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.contents = by.contents
	d.changes.add("")
	d.hasBots.Store(by.hasBots.Load())
	d.hasExternals.Store(by.hasExternals.Load())
	d.deadline.Store(0)
	d.policy.Store(by.policy.Load())
}

// Apply applies the next record of the accounts room, and ignores any record that is not next in sequence. Pass ok as
// false for a record that holds no key-value pair; it still advances the position.
func (d *Directory) Apply(at comms.Position, fact comms.Fact, ok bool) { d.ApplyDated(at, 0, fact, ok) }

// ApplyDated is Apply for a record whose time is known, in Unix milliseconds; see future_dates.go.
func (d *Directory) ApplyDated(at comms.Position, storedAt int64, fact comms.Fact, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if at.Seq != d.applied.Seq+1 {
		return
	}
	d.applied = at
	namesBefore := len(d.byFoldedName)
	if ok {
		d.applyFact(fact, storedAt)
	}
	registered := ""
	if len(d.byFoldedName) > namesBefore && d.claimed(fact.Key) {
		registered = fact.Key
	}
	d.changes.add(registered)
}

// applyFact stores an account entry, invitation or cluster-wide setting. The caller holds d.mu.
func (d *Directory) applyFact(fact comms.Fact, storedAt int64) {
	code, isInvitation := strings.CutPrefix(fact.Key, invitationPrefix)
	switch {
	case isInvitation:
		i := parseInvitation(fact.Value)
		if i.room != "" && d.invitations[code].room == "" {
			d.invitationsTo[i.room] = append(d.invitationsTo[i.room], code)
		}
		d.invitations[code] = i
	case fact.Key == policyKey:
		policy, _ := ParsePolicy(fact.Value) // An unrecognized policy from a newer version counts as open.
		d.policy.Store(&timedPolicy{policy, newCountdown(storedAt, policy.Until.UnixMilli())})
	case fact.Key == serverKey:
		settings := serverSettings{}.with(fact.Value)
		d.server, d.isServerUnconfirmed = &settings, false
		d.deadline.Store(0)
	case fact.Key == setupKey:
		d.setup = parseSetupInvitation(fact.Value)
	case fact.Key == hostKey:
		d.sshHostKey = fact.Value
	case fact.Key == pushKeyName:
		d.pushKey = parsePushKey(fact.Value)
	case fact.Key == clusterKey:
		d.lastRotation = fact.Value
	case strings.HasPrefix(fact.Key, pinPrefix):
		d.applyPin(fact)
	default:
		e := parseEntry(fact.Key, fact.Value)
		before := d.byFoldedName[Fold(e.Name)]
		e.blockCountdown = before.blockCountdown
		if e.BlockedUntil != before.BlockedUntil {
			e.blockCountdown = newCountdown(storedAt, e.BlockedUntil)
		}
		if e.Deleted && !before.Deleted {
			d.deletedCount++
		}
		d.indexWebhooks(before.Webhooks, e.Webhooks)
		d.indexPushTarget(&e)
		d.indexEmail(&e)
		if e.Owner != "" || e.WebhookOnly {
			d.hasBots.Store(true)
		}
		if e.External {
			d.hasExternals.Store(true)
		}
		d.noteDeadline(&e)
		d.indexInvitationUses(&before, &e)
		d.byFoldedName[Fold(e.Name)] = e
		d.noteSignIn(before.Identity, e.Identity)
		if delete(d.operators, e.Name); e.Operator {
			d.operators[e.Name] = true
		}
	}
}

// Check returns a nil error if a client may use the name, with the given key or as a guest if key is "". The result
// authenticated reports whether the key belongs to the account. The error is a *comms.Error with CodeNameTaken,
// CodeNameBlocked, CodeBadUser (reserved name) or CodeNotReady (directory not loaded).
//
// This is the gate of a private server, which admits only keys that belong to the account.
func (d *Directory) Check(name, key string) (authenticated bool, err error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.checkLocked(name, key)
}

// checkLocked is Check for a caller that holds d.mu.
func (d *Directory) checkLocked(name, key string) (authenticated bool, err error) {
	if err := CheckNotReserved(name); err != nil {
		return false, err
	}
	e := d.withoutLapsedCredentials(d.byFoldedName[Fold(name)])
	token, isToken := d.webhooks[key]
	hasKey := e.deviceIndex(key) >= 0 || (isToken && e.hasWebhook(key) && !d.isSuspended(token.operator()))
	expiry := d.expiryOfKey(key)
	switch {
	case d.loading:
		return false, ErrNotLoaded
	case d.damaged != 0 && key == "":
		return false, errDamagedGuest
	case d.damaged != 0 && !(hasKey && d.isConfirmed(&e)):
		return false, ErrDamaged
	case d.isPrivate() && (name != e.Name || !hasKey):
		return false, d.errPrivate()
	case expiry.IsOn() && !e.isBlocked() && expiry.HasExpired(&e, time.Now()): // The server is private, so the key belongs to the account.
		return false, expiry.errExpired(&e)
	case e.isAvailable() && key == "" && d.Policy().State == PolicyClosed:
		return false, errRegistrationClosed(time.Now(), d.Policy())
	case e.isAvailable():
		return false, nil
	case hasKey && d.hasStoppedUnder(expiry, &e):
		return false, errStopped(&e)
	case !e.isBlocked() && name == e.Name && hasKey:
		return true, nil
	case !e.isBlocked() && name == e.Name && e.Keyless:
		return false, nil
	}
	return false, e.rejectionError(name)
}

// CheckLogin returns nil if an existing login, with the given key or as a guest if key is "", is still valid. It
// rejects a key that has since been removed from the account, even if guests may use the name.
func (d *Directory) CheckLogin(name, key string) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	authenticated, err := d.checkLocked(name, key)
	if err != nil || authenticated || key == "" {
		return err
	}
	if d.byFoldedName[Fold(name)].Claimed {
		return &comms.Error{Code: comms.CodeNameTaken, Message: "this device was removed from the account " + name}
	}
	_, err = d.checkLocked(name, "") // The name is not registered, so the user is a guest despite the key.
	return err
}

// Claimed reports whether the name is a registered account. Only accounts can join private rooms.
func (d *Directory) Claimed(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.claimed(name)
}

// claimed is Claimed for a caller that holds d.mu. It does not allocate, because each join calls it for every user in
// the room.
func (d *Directory) claimed(name string) bool {
	e, known := d.byFoldedName[string(appendFolded(make([]byte, 0, foldBuffer), name))]
	return known && e.Name == name && e.Claimed
}

// All returns the entries of all registered, reserved and blocked names, sorted by name.
func (d *Directory) All() []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	all := slices.SortedFunc(maps.Values(d.byFoldedName), func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return slices.DeleteFunc(all, func(e Entry) bool { return e.isAvailable() })
}

// Entry returns the entry for a name, and reports whether it is a current or deleted account.
func (d *Directory) Entry(name string) (e Entry, claimed bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e = d.byFoldedName[Fold(name)]
	return e, e.Name == name && e.Claimed
}

// IsBlocked reports whether a name, or one that looks like it, is blocked or belongs to a deleted user.
func (d *Directory) IsBlocked(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	return e.isBlocked()
}

// CanLogIn reports whether a name is an account that is not blocked, deleted or expired, and has a device, a
// passkey or an identity.
func (d *Directory) CanLogIn(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.canLogIn(name)
}

// canLogIn is CanLogIn for a caller that holds d.mu.
func (d *Directory) canLogIn(name string) bool {
	e := d.byFoldedName[Fold(name)]
	isActive := !e.isBlocked() && !d.hasExpired(&e) && !d.hasStopped(&e)
	return e.Name == name && isActive && (len(e.Devices)+len(e.passkeys) > 0 || e.Identity != nil)
}

// Registered returns those of the users present in a room who have an account, so that presence events can
// distinguish them from guests. It returns nil for a private room, which admits no guests.
func (d *Directory) Registered(room string, present []string) (registered []string) {
	if comms.IsPrivate(room) {
		return nil
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	for _, user := range present {
		if d.claimed(user) {
			registered = append(registered, user)
		}
	}
	return registered
}
