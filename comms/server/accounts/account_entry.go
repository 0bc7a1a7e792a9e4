package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// Entry is the state of one name: an account, a reserved name or a blocked name.
type Entry struct {
	Name         string    // the name as it was registered, without lookalike folding
	Devices      []Device  // in the order in which they were added
	Webhooks     []Webhook // webhooks and read-only tokens
	Phone        comms.Phone
	Claimed      bool  // the name is registered, even if it has no devices left
	Blocked      bool  // the name is blocked permanently
	BlockedUntil int64 // the name is blocked until this time, Unix milliseconds
	Keyless      bool  // the name is reserved for programs that log in without a key; older versions also allowed this for accounts

	blockCountdown countdown // for BlockedUntil

	DeletionRequested int64 // when the user requested deletion, Unix milliseconds; 0 if not requested
	Deleted           bool  // the account was deleted, and the entry is a permanent tombstone
	wasBlocked        bool  // the account was blocked when it was deleted

	WebhookOnly    bool   // the account exists only for webhooks, which any operator may manage
	Operator       bool   // the account has the operator role
	External       bool   // the account sees only the private rooms and conversations to which it was added
	Since          int64  // registration time, Unix milliseconds; 0 if not recorded
	InvitedBy      string // the inviting user; "" if there was no invitation
	invitationHash string // hash of the invitation code used to register

	importedGuest bool  // the user was a guest in an imported chat, and has been blocked since; see decideKind
	promoted      int64 // when the external account became a full member, Unix milliseconds; 0 if it never did

	term int // how often the account has lost the operator role, or was blocked while it had the role

	Owner         string // for a bot: the user who manages it
	Confined      bool   // the bot has changed hands, and is shut out of private rooms
	ownerTenure   int64  // the owner's tenure when the owner got the bot
	renewedTenure int64  // when the account was last recovered or made external while it owned bots, Unix milliseconds

	Identity     *Identity // nil unless the account is linked to a single sign-on provider
	unlinked     []string  // the fingerprints of the identities that recoveries or the deletion have removed
	SignOnExempt bool      // the account works without single sign-on where that is required

	encodedProfile string    // the display name and picture; see Entry.Profile
	encodedEmail   string    // the email address; see Entry.mailbox
	passkeys       []passkey // shared between copies of the entry, so clone it before a change

	spentInvitations []string // hashes of the invitations that the account has accepted, or that earlier accounts of this name have used

	Recoveries []comms.Recovery // each operator's latest recovery of the account, oldest first

	provisional bool // nothing has been stored by or about the user, so the account can still be unregistered

	codeHash    string    // comms.HashDeviceCode of the pending device code, or ""
	codeExpires time.Time // when the device code expires
	codeCreator creator   // the operator whose recovery created the code; otherwise zero

	isUnconfirmed bool // a later record is damaged; see damage.go

	unparsed string // the stored form, if parseEntry has failed; the other fields are then placeholders
}

// isAvailable reports whether the name can be registered: it is not registered, blocked or reserved.
func (e *Entry) isAvailable() bool { return !e.Claimed && !e.isBlocked() && !e.Keyless }

// formerIdentities returns Entry.unlinked as it is after the removal of the account's identity.
func (e *Entry) formerIdentities() []string {
	if e.Identity == nil {
		return e.unlinked
	}
	return append(slices.Clone(e.unlinked), e.Identity.fingerprint())
}

// setCode replaces the pending device code.
func (e *Entry) setCode(hash string, expires time.Time) {
	e.codeHash, e.codeExpires, e.codeCreator = hash, expires, creator{}
}

// isBlocked reports whether the name is currently blocked or deleted, or may be.
func (e *Entry) isBlocked() bool {
	isSuspended := e.BlockedUntil != 0 && e.BlockedUntil > time.Now().UnixMilli() && !e.blockCountdown.isOver()
	return e.Blocked || e.Deleted || e.isUnconfirmed || isSuspended
}

// Tokens in an encoded entry. Those that end in a colon are prefixes. Public keys are longer than any token, so the
// two cannot be confused.
const (
	tokenClaimed           = "claimed" // marks an account that has no device keys
	tokenBlocked           = "blocked"
	tokenBlockedUntil      = "closed:" // followed by Entry.BlockedUntil
	tokenKeyless           = "keyless"
	tokenOperator          = "operator"
	tokenDeleted           = "gone"
	tokenWasBlocked        = "was-blocked"
	tokenProvisional       = "returnable"
	tokenImportedGuest     = "guest"
	tokenWebhookOnly       = "tool"
	tokenDeletionRequested = "leaves:"     // followed by Entry.DeletionRequested
	tokenSince             = "since:"      // followed by Entry.Since
	tokenPromoted          = "promoted:"   // followed by Entry.promoted
	tokenInvitation        = "via:"        // followed by Entry.invitationHash
	tokenSpent             = "spent:"      // followed by one of Entry.spentInvitations
	tokenDevice            = "device:"     // followed by ADDED:NAME; describes the preceding key
	tokenWebhook           = "hook:"       // followed by ADDED:NAME:ROOM; describes the preceding webhook key
	tokenReader            = "reader:"     // like tokenWebhook, for a read-only token
	tokenPush              = "phone:"      // followed by the push notification URL
	tokenPushText          = "phone-text:" // like tokenPush, if notifications include the message text
	tokenCode              = "code:"       // followed by HASH:EXPIRY, in Unix seconds
)

// encode returns the stored form of the entry: space-separated keys and tokens.
func (e *Entry) encode() string {
	if e.unparsed != "" {
		return e.unparsed
	}
	var tokens []string
	for _, d := range e.Devices {
		tokens = append(tokens, d.Key)
		if d.Added != 0 || d.hasCustomName() {
			tokens = append(tokens, fmt.Sprint(tokenDevice, d.Added, ":", d.Name))
		}
	}
	tokens = append(tokens, e.subscriptionTokens()...)
	for _, p := range e.passkeys {
		tokens = append(tokens, p.token())
	}
	for _, h := range e.Webhooks {
		tokens = append(tokens, h.encodeTokens()...)
	}
	if kind := tokenPush; e.Phone.URL != "" {
		if e.Phone.Text {
			kind = tokenPushText
		}
		tokens = append(tokens, kind+e.Phone.URL)
	}
	if e.Claimed && len(e.Devices) == 0 {
		tokens = append(tokens, tokenClaimed)
	}
	if e.Blocked {
		tokens = append(tokens, tokenBlocked)
	}
	if e.BlockedUntil != 0 {
		tokens = append(tokens, fmt.Sprint(tokenBlockedUntil, e.BlockedUntil))
	}
	if e.Keyless {
		tokens = append(tokens, tokenKeyless)
	}
	if e.Operator {
		tokens = append(tokens, tokenOperator)
	}
	if e.External {
		tokens = append(tokens, tokenExternal)
	}
	if e.importedGuest {
		tokens = append(tokens, tokenImportedGuest)
	}
	if e.promoted != 0 {
		tokens = append(tokens, fmt.Sprint(tokenPromoted, e.promoted))
	}
	if e.term != 0 {
		tokens = append(tokens, fmt.Sprint(tokenTerm, e.term))
	}
	if e.WebhookOnly {
		tokens = append(tokens, tokenWebhookOnly)
	}
	tokens = append(tokens, e.botTokens()...)
	if e.provisional {
		tokens = append(tokens, tokenProvisional)
	}
	if e.Deleted {
		tokens = append(tokens, tokenDeleted)
	}
	if e.wasBlocked {
		tokens = append(tokens, tokenWasBlocked)
	}
	if e.DeletionRequested != 0 {
		tokens = append(tokens, fmt.Sprint(tokenDeletionRequested, e.DeletionRequested))
	}
	if e.Since != 0 {
		tokens = append(tokens, fmt.Sprint(tokenSince, e.Since))
	}
	if e.InvitedBy != "" {
		tokens = append(tokens, tokenInviter+e.InvitedBy)
	}
	if e.invitationHash != "" {
		tokens = append(tokens, tokenInvitation+e.invitationHash)
	}
	if e.encodedProfile != "" {
		tokens = append(tokens, tokenProfile+e.encodedProfile)
	}
	if e.Identity != nil {
		tokens = append(tokens, e.Identity.token())
	}
	for _, fingerprint := range e.unlinked {
		tokens = append(tokens, tokenUnlinked+fingerprint)
	}
	if e.encodedEmail != "" {
		tokens = append(tokens, tokenEmail+e.encodedEmail)
	}
	if e.SignOnExempt {
		tokens = append(tokens, tokenExempt)
	}
	for _, hash := range e.spentInvitations {
		tokens = append(tokens, tokenSpent+hash)
	}
	for _, r := range e.Recoveries {
		tokens = append(tokens, encodeRecovery(r))
	}
	if e.codeHash != "" {
		tokens = append(tokens, fmt.Sprint(tokenCode, e.codeHash, ":", e.codeExpires.Unix()))
		if e.codeCreator.name != "" {
			tokens = append(tokens, e.codeCreator.token(e.codeHash))
		}
	}
	return strings.Join(tokens, " ")
}

// parseEntry parses the format of encode. Unknown tokens from newer versions are kept as device keys, which is
// harmless because nobody can log in with them. If the parser panics, the account is blocked, and keeps its stored
// form for a version that can parse it.
func parseEntry(name, value string) (e Entry) {
	defer contain.Recover(func() {
		isExternal := slices.Contains(strings.Fields(value), tokenExternal)
		e = Entry{Name: name, Claimed: true, Blocked: true, External: isExternal, unparsed: value}
	})
	contain.Inject("account", value)
	e.Name = name
	before := "" // the previous token
	var creators []string
	for _, token := range strings.Fields(value) {
		kind, rest, _ := strings.Cut(token, ":")
		switch kind += ":"; {
		case token == tokenClaimed:
			e.Claimed = true
		case token == tokenBlocked:
			e.Blocked = true
		case token == tokenKeyless:
			e.Keyless = true
		case token == tokenProvisional:
			e.provisional = true
		case token == tokenWebhookOnly:
			e.WebhookOnly = true
		case token == tokenOperator:
			e.Operator = true
		case token == tokenExternal:
			e.External = true
		case token == tokenImportedGuest:
			e.Claimed, e.importedGuest = true, true
		case token == tokenDeleted:
			e.Deleted = true
		case token == tokenWasBlocked:
			e.wasBlocked = true
		case kind == tokenBlockedUntil:
			e.BlockedUntil, _ = strconv.ParseInt(rest, 10, 64) // an invalid time becomes 0, which means not blocked
		case kind == tokenDeletionRequested:
			e.DeletionRequested, _ = strconv.ParseInt(rest, 10, 64) // an invalid time becomes 0, which means no request
		case kind == tokenSince:
			e.Since, _ = strconv.ParseInt(rest, 10, 64) // an invalid time becomes 0, which means unknown
		case kind == tokenPromoted:
			e.Claimed = true
			e.promoted, _ = strconv.ParseInt(rest, 10, 64) // an invalid time becomes 0, which means never
		case kind == tokenInviter:
			e.InvitedBy = rest
		case kind == tokenInvitation:
			e.invitationHash = rest
		case kind == tokenProfile:
			e.encodedProfile = rest
		case kind == tokenSpent:
			e.spentInvitations = append(e.spentInvitations, rest)
		case kind == tokenRecovered:
			e.Recoveries = append(e.Recoveries, parseRecovery(rest))
		case kind == tokenCode:
			hash, until, _ := strings.Cut(rest, ":")
			seconds, _ := strconv.ParseInt(until, 10, 64) // An invalid expiry counts as expired.
			e.codeHash, e.codeExpires = hash, time.Unix(seconds, 0)
		case kind == tokenDevice:
			if len(e.Devices) > 0 {
				e.Devices[len(e.Devices)-1].parseAddedAndName(rest)
			}
		case kind == tokenWebhook, kind == tokenReader:
			if h, ok := parseWebhook(name, before, rest, kind == tokenReader); ok {
				e.Webhooks = append(e.Webhooks, h)
			}
		case kind == tokenOwner:
			e.parseOwnerToken(rest)
		case token == tokenConfined:
			e.Confined = true
		case kind == tokenTenure:
			e.renewedTenure, _ = strconv.ParseInt(rest, 10, 64) // An invalid time stops the account's bots.
		case kind == tokenCreator:
			creators = append(creators, rest)
		case kind == tokenTerm:
			e.term, _ = strconv.Atoi(rest) // an invalid number becomes 0
		case kind == tokenPasskey:
			e.Claimed = true // Older versions count the token as a device, and then omit tokenClaimed.
			e.parsePasskeyToken(rest)
		case kind == tokenIdentity:
			e.Claimed, e.Identity = true, parseIdentity(rest)
		case strings.HasPrefix(token, tokenEmail):
			e.Claimed, e.encodedEmail = true, token[len(tokenEmail):]
		case kind == tokenUnlinked:
			e.Claimed, e.unlinked = true, append(e.unlinked, rest)
		case token == tokenExempt:
			e.Claimed, e.SignOnExempt = true, true
		case kind == tokenSubscription:
			e.Claimed = true
			e.parseSubscriptionToken(rest)
		case kind == tokenPush, kind == tokenPushText:
			e.Phone = comms.Phone{URL: rest, Text: kind == tokenPushText}
		case comms.IsHookKey(token):
			e.Claimed = true // A webhook key implies an account; older versions do not write tokenClaimed with it.
		default:
			e.Claimed = true
			e.Devices = append(e.Devices, newDevice(token))
		}
		before = token
	}
	for _, text := range creators {
		e.parseCreatorToken(text)
	}
	return e
}

// rejectionError returns the error that explains why a client may not use name, which is this entry's name or a lookalike
// of it.
func (e *Entry) rejectionError(name string) error {
	switch {
	case e.Deleted, e.isRetired():
		return &comms.Error{Code: comms.CodeNameBlocked, Message: "the account " + e.Name + " was deleted, and its name cannot be reused; choose another"}
	case e.isBlocked():
		return &comms.Error{Code: comms.CodeNameBlocked, Message: "the name " + name + " is blocked; ask an operator to unblock it"}
	case e.Keyless && name == e.Name:
		return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " is reserved for bots and cannot be registered"}
	case name != e.Name:
		return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " looks like " + e.Name + ", which is already registered; choose another"}
	}
	return &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " is registered to another user"}
}
