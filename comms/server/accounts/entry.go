package accounts

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Entry has the keys and the rights of a name.
type Entry struct {
	Name    string   // as it was claimed
	Devices []Device // log in under the name, in the order in which they were added
	Hooks   []Hook   // let tools speak under the name, or read
	Phone   comms.Phone
	Claimed bool  // the name belongs to somebody, even if no device is left
	Blocked bool  // nobody may use the name
	Closed  int64 // nobody may use it until then either, in Unix milliseconds
	Keyless bool  // programs without a key may use it. Earlier versions allowed that for a claimed name, too

	Leaves int64 // when its owner has asked to be deleted, in Unix milliseconds; 0: that is not so
	Gone   bool  // its owner was deleted. There is nothing else in the entry any more, and there never will be

	Tool      bool   // the name was made for hooks, and is no person's: every operator may change those
	Operator  bool   // whoever logs in with a key of the name is an operator
	Since     int64  // when the name was claimed, in Unix milliseconds; 0: before that was kept
	InvitedBy string // who has let the person in; "": nobody had to
	via       string // hash of the invitation's code

	returnable bool // nothing is stored under the name, or about its owner: see InUse

	code      string    // comms.HashDeviceCode of the code that adds another device; "": there is none
	codeUntil time.Time // when that code expires
}

// free reports whether anybody may claim the name: it has no entry, or one without effect.
func (e *Entry) free() bool { return !e.Claimed && !e.isBlocked() && !e.Keyless }

// isBlocked reports whether nobody may use the name now.
func (e *Entry) isBlocked() bool { return e.Blocked || e.Gone || e.Closed > time.Now().UnixMilli() }

// Words of an entry's value besides its keys. No key is one of them: keys are longer.
const (
	claimed    = "claimed" // stands in place of the keys if there are none
	blocked    = "blocked"
	closed     = "closed:" // begins a word that goes on with Entry.Closed
	keyless    = "keyless"
	operator   = "operator"
	gone       = "gone"
	returnable = "returnable"
	tool       = "tool"
	leaves     = "leaves:"     // begins a word that goes on with Entry.Leaves
	since      = "since:"      // begins a word that goes on with Entry.Since
	via        = "via:"        // and one with Entry.via
	device     = "device:"     // begins a word about the key before it, which goes on with Device.Added, a colon and Device.Name
	hook       = "hook:"       // begins a word about the key before it, which is that of a Hook; see Hook.words
	reader     = "reader:"     // the same for one that reads
	phone      = "phone:"      // begins a word that goes on with the address of Entry.Phone
	phoneText  = "phone-text:" // the same for a phone that hears what was said
	code       = "code:"       // begins a word that goes on with the hash, a colon and the end in Unix seconds
)

// value returns the entry as a record has it: words separated by blanks.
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
	if kind := phone; e.Phone.URL != "" { // as of hooks, earlier versions take the word for a device, and keep it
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

// parseEntry reads what value has written. Unknown words of later versions are no keys of
// anybody, and do no harm as such.
func parseEntry(name, value string) (e Entry) {
	e.Name = name
	before := "" // the word before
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
			e.Closed, _ = strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: it is open
		case kind == leaves:
			e.Leaves, _ = strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: its owner stays
		case kind == since:
			e.Since, _ = strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: not known
		case kind == by:
			e.InvitedBy = rest
		case kind == via:
			e.via = rest
		case kind == code:
			hash, until, _ := strings.Cut(rest, ":")
			seconds, _ := strconv.ParseInt(until, 10, 64) // without a number it has expired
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
			e.Claimed = true // an earlier version leaves out that word
		default:
			e.Claimed = true
			e.Devices = append(e.Devices, newDevice(word))
		}
		before = word
	}
	return e
}

// Fold returns a spelling that all names have in common which people may take for each other:
// 0 is read as o, 1 and i as l, and hyphens are left out.
func Fold(name string) string { return folding.Replace(name) }

// folding makes one letter of those that look alike.
var folding = strings.NewReplacer("0", "o", "1", "l", "i", "l", "-", "")

// CheckNotReserved returns nil, or a *comms.Error with CodeBadUser for names that nobody can use, with or without a
// key: people may take them for comms.NoticeUser or comms.OperatorUser, and what rooms tell under these is to be true.
func CheckNotReserved(name string) error {
	if Fold(name) == Fold(comms.OperatorUser) {
		return &comms.Error{Code: comms.CodeBadUser, Message: "under the name " + comms.OperatorUser + " rooms tell what the cluster's operators have done; choose another than " + name}
	}
	return comms.CheckNotReserved(name)
}

// GuestPrefix begins the names that routers give to people who say none; guestLetters letters and digits follow.
const (
	GuestPrefix  = "guest-"
	guestLetters = 5
)

// NewGuestName draws a name for somebody who says none. Nobody can own a name that looks like it: the guest
// would lose it, and with it the connection.
func NewGuestName() string {
	name := []byte(GuestPrefix)
	for range guestLetters {
		name = append(name, guestAlphabet[rand.IntN(len(guestAlphabet))])
	}
	return string(name)
}

const guestAlphabet = "abcdefghijklmnopqrstuvwxyz0123456789"

// isGuests reports whether people may take a name for one that NewGuestName has drawn.
func isGuests(name string) bool {
	rest, given := strings.CutPrefix(Fold(name), Fold(GuestPrefix))
	return given && len(rest) == guestLetters
}

// refuse returns the refusal of a login under the entry's name.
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
