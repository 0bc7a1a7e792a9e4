package accounts

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Entry is the state of one name: an account, a reserved name or a blocked name.
type Entry struct {
	Name    string   // as registered, not folded
	Devices []Device // in the order in which they were added
	Hooks   []Hook   // webhooks and read-only tokens
	Phone   comms.Phone
	Claimed bool  // the name is registered, even if it has no devices left
	Blocked bool  // the name is blocked permanently
	Closed  int64 // the name is blocked until this time, Unix milliseconds
	Keyless bool  // reserved for programs without a key; older versions also allowed this for accounts

	Leaves int64 // when the user requested deletion, Unix milliseconds; 0 if not requested
	Gone   bool  // the account was deleted, and the entry is a permanent tombstone

	Tool      bool   // the account exists only for webhooks, which any operator may manage
	Operator  bool   // the account has the operator role
	Since     int64  // registration time, Unix milliseconds; 0 if not recorded
	InvitedBy string // the inviting user; "" if there was no invitation
	via       string // hash of the invitation code used to register

	returnable bool // nothing has been stored by or about the user; see InUse

	code      string    // comms.HashDeviceCode of the pending device code, or ""
	codeUntil time.Time // when the device code expires
}

// isAvailable reports whether the name can be registered: it is not registered, blocked or reserved.
func (e *Entry) free() bool { return !e.Claimed && !e.isBlocked() && !e.Keyless }

// isBlocked reports whether the name is currently blocked or deleted.
func (e *Entry) isBlocked() bool { return e.Blocked || e.Gone || e.Closed > time.Now().UnixMilli() }

// Tokens in an encoded entry. Those that end in a colon are prefixes. Public keys are longer than any token, so the
// two cannot be confused.
const (
	claimed    = "claimed" // marks an account that has no device keys
	blocked    = "blocked"
	closed     = "closed:" // followed by Entry.Closed
	keyless    = "keyless"
	operator   = "operator"
	gone       = "gone"
	returnable = "returnable"
	tool       = "tool"
	leaves     = "leaves:"     // followed by Entry.Leaves
	since      = "since:"      // followed by Entry.Since
	via        = "via:"        // followed by Entry.invitationHash
	device     = "device:"     // followed by ADDED:NAME; describes the preceding key
	hook       = "hook:"       // describes the preceding webhook key; see Hook.tokens
	reader     = "reader:"     // like tokenWebhook, for a read-only token
	phone      = "phone:"      // followed by the push notification URL
	phoneText  = "phone-text:" // like tokenPush, if notifications include the message text
	code       = "code:"       // followed by HASH:EXPIRY, in Unix seconds
)

// encode returns the stored form of the entry: space-separated keys and tokens.
func (e *Entry) value() string {
	var words []string
	for _, d := range e.Devices {
		words = append(words, d.Key)
		if d.Added != 0 || d.named() {
			words = append(words, fmt.Sprint(device, d.Added, ":", d.Name))
		}
	}
	for _, h := range e.Hooks {
		words = append(words, h.words()...)
	}
	if kind := phone; e.Phone.URL != "" { // Older versions treat this token as a device key, and so preserve it.
		if e.Phone.Text {
			kind = phoneText
		}
		words = append(words, kind+e.Phone.URL)
	}
	if e.Claimed && len(e.Devices) == 0 {
		words = append(words, claimed)
	}
	if e.Blocked {
		words = append(words, blocked)
	}
	if e.Closed != 0 {
		words = append(words, fmt.Sprint(closed, e.Closed))
	}
	if e.Keyless {
		words = append(words, keyless)
	}
	if e.Operator {
		words = append(words, operator)
	}
	if e.Tool {
		words = append(words, tool)
	}
	if e.returnable {
		words = append(words, returnable)
	}
	if e.Gone {
		words = append(words, gone)
	}
	if e.Leaves != 0 {
		words = append(words, fmt.Sprint(leaves, e.Leaves))
	}
	if e.Since != 0 {
		words = append(words, fmt.Sprint(since, e.Since))
	}
	if e.InvitedBy != "" {
		words = append(words, by+e.InvitedBy)
	}
	if e.via != "" {
		words = append(words, via+e.via)
	}
	if e.code != "" {
		words = append(words, fmt.Sprint(code, e.code, ":", e.codeUntil.Unix()))
	}
	return strings.Join(words, " ")
}

// parseEntry parses the format of encode. Unknown tokens from newer versions are kept as device keys, which is
// harmless because nobody can log in with them.
func parseEntry(name, value string) (e Entry) {
	e.Name = name
	before := "" // the previous token
	for _, word := range strings.Fields(value) {
		kind, rest, _ := strings.Cut(word, ":")
		switch kind += ":"; {
		case word == claimed:
			e.Claimed = true
		case word == blocked:
			e.Blocked = true
		case word == keyless:
			e.Keyless = true
		case word == returnable:
			e.returnable = true
		case word == tool:
			e.Tool = true
		case word == operator:
			e.Operator = true
		case word == gone:
			e.Gone = true
		case kind == closed:
			e.Closed, _ = strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: not blocked
		case kind == leaves:
			e.Leaves, _ = strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: deletion not requested
		case kind == since:
			e.Since, _ = strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: not known
		case kind == by:
			e.InvitedBy = rest
		case kind == via:
			e.via = rest
		case kind == code:
			hash, until, _ := strings.Cut(rest, ":")
			seconds, _ := strconv.ParseInt(until, 10, 64) // An invalid expiry counts as expired.
			e.code, e.codeUntil = hash, time.Unix(seconds, 0)
		case kind == device:
			if len(e.Devices) > 0 {
				e.Devices[len(e.Devices)-1].describe(rest)
			}
		case kind == hook, kind == reader:
			if h, ok := parseHook(name, before, rest, kind == reader); ok {
				e.Hooks = append(e.Hooks, h)
			}
		case kind == phone, kind == phoneText:
			e.Phone = comms.Phone{URL: rest, Text: kind == phoneText}
		case comms.IsHookKey(word):
			e.Claimed = true // Older versions omit tokenClaimed here.
		default:
			e.Claimed = true
			e.Devices = append(e.Devices, newDevice(word))
		}
		before = word
	}
	return e
}

// Fold returns a canonical spelling shared by lookalike names. It maps 0 to o, maps 1 and i to l, and removes
// hyphens.
func Fold(name string) string { return folding.Replace(name) }

var folding = strings.NewReplacer("0", "o", "1", "l", "i", "l", "-", "")

// CheckNotReserved returns a *comms.Error with CodeBadUser for comms.NoticeUser, comms.OperatorUser and their
// lookalikes. Neither guests nor accounts may use them, so that messages under those names can be trusted.
func CheckNotReserved(name string) error {
	if Fold(name) == Fold(comms.OperatorUser) {
		return &comms.Error{Code: comms.CodeBadUser, Message: "under the name " + comms.OperatorUser + " rooms tell what the cluster's operators have done; choose another than " + name}
	}
	return comms.CheckNotReserved(name)
}

// Generated guest names consist of GuestPrefix and guestSuffixLength letters and digits.
const (
	GuestPrefix  = "guest-"
	guestLetters = 5
)

// NewGuestName generates a random name for a user who did not choose one. Such names and their lookalikes cannot be
// registered, because that would disconnect the guest.
func NewGuestName() string {
	name := []byte(GuestPrefix)
	for range guestLetters {
		name = append(name, guestAlphabet[rand.IntN(len(guestAlphabet))])
	}
	return string(name)
}

const guestAlphabet = "abcdefghijklmnopqrstuvwxyz0123456789"

// isGuestName reports whether name looks like one from NewGuestName.
func isGuests(name string) bool {
	rest, given := strings.CutPrefix(Fold(name), Fold(GuestPrefix))
	return given && len(rest) == guestLetters
}

// rejection returns the error that explains why a client may not use name, which folds to this entry.
func (e *Entry) refuse(name string) error {
	switch {
	case e.Gone:
		return &comms.Error{Code: comms.CodeNameBlocked, Message: "whoever had the name " + e.Name + " was deleted, and nobody gets it again; choose another"}
	case e.isBlocked():
		return &comms.Error{Code: comms.CodeNameBlocked, Message: "the name " + name + " is blocked; an operator could lift that"}
	case e.Keyless && name == e.Name:
		return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " is kept for programs, and cannot be anybody's own"}
	case name != e.Name:
		return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " looks like " + e.Name + ", which belongs to somebody; choose another"}
	}
	return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " belongs to somebody"}
}
