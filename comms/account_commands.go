package comms

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
	"time"
)

// ChangeName changes an account or a cluster-wide setting. Shards accept it from other nodes and from holders of the
// cluster secret. Routers accept some operations from the account's owner or from operators; see PROTOCOL.md.
// The response is Done, Redirect or Error
// (CodeNameTaken, CodeNameBlocked, CodeBadCode).
//
// The meaning of Key, Code and Value depends on Do.
//
// Key is the public key to add for ClaimName, AddKey and AdmitKey. For AddCode, RemoveKey, SetPhone, UnclaimName and
// UseName it is the key with which the owner logged in, or "" for operators.
//
// Code holds:
//   - AddCode, FirstCode, RecoverCode, AdmitKey, and AddKey if the user entered a code: the HashDeviceCode of the code
//   - Invite, and ClaimName with an invitation: the HashInvitation of the code
//   - AddHook, AddReader: the HookKey of the secret
//   - SetHostKey: the HashHostKey of the previous value
//   - ChangeSecret: Keys.Cluster, which takes effect only at the first rotation
//
// Value holds:
//   - SetDoor: the registration policy
//   - BlockName: the duration, such as "24h0m0s", or "" for a permanent block
//   - AddHook, AddReader: the room
//   - AdmitKey: the HashInvitation of the code, with which a private server registers the name
//   - SetPhone: Phone.String
//   - SetDisplayName: the name
//   - SetPicture, MovePicture: "SEQ:SHA256", the number of a file message in the user's personal room and the file's hash
//   - SetHostKey: KeyList.Host
//   - ChangeSecret: the step, such as SecretNew, followed by Keys.Secrets as of that step
//   - PinPartition: a room, a space and a shard's name, or only the room to remove the pin
type ChangeName struct {
	User   string `json:"u"`
	Do     string `json:"do"`               // the operation, such as ClaimName
	Key    string `json:"key,omitempty"`    // a public key
	Code   string `json:"code,omitempty"`   // the hash of a code or secret
	Device string `json:"device,omitempty"` // name of the device to add, or of the device or webhook to remove
	By     string `json:"by,omitempty"`     // set only by routers: the requesting operator or bot's owner, who logged in with Key
	Did    string `json:"did,omitempty"`    // for NoteAct: the description of the action, for the audit log
	Value  string `json:"val,omitempty"`    // the operation's argument
	Places int    `json:"n,omitempty"`      // for invitations: how many accounts the code can register
	Why    string `json:"why,omitempty"`    // an operator's reason, for the audit log
	Tag    string `json:"tag,omitempty"`
}

// Account operations, for ChangeName.Do.
const (
	ClaimName   = "claim"   // register an unregistered name to a key
	UnclaimName = "unclaim" // unregister an account within its first hour, if nothing was stored by or about the user
	// UseName makes a registration permanent, so that UnclaimName fails. Only nodes send it, before they first store
	// data about the user.
	UseName     = "use"
	AddKey      = "add"     // add a device key to an account
	AddCode     = "code"    // set a one-time code for adding a device, and invalidate the previous code
	RecoverCode = "recover" // like AddCode, but also remove all keys, for a user who has lost every device
	RemoveKey   = "remove"  // remove one device's key, and invalidate any pending device code, which that device may know
	KeepName    = "keep"    // reserve an unregistered name for programs that have no key
	UnkeepName  = "unkeep"  // end the reservation of a name
	BlockName   = "block"   // block all use of the name
	UnblockName = "unblock" // unblock the name

	LeaveName  = "leave"  // request account deletion, which a holder of the cluster secret performs with DeleteName
	StayName   = "stay"   // cancel a request for account deletion
	DeleteName = "delete" // delete the account's keys and data, and retire the name permanently

	SetDisplayName = "display-name"  // set the name that clients show beside the username; an empty value removes it
	SetPicture     = "picture"       // set the profile picture; an empty value removes it
	MovePicture    = "move-picture"  // name a later message that has the current picture; for shards
	ClearProfile   = "clear-profile" // remove a user's display name, picture and FactProfile; for operators

	AppointName = "appoint" // grant the operator role to an account
	DismissName = "dismiss" // revoke the operator role
	// NoteAct adds an operator's action in a room to the audit log. Only nodes send it. Code identifies the action, and
	// Value is its outcome.
	NoteAct   = "note"
	SetDoor   = "door"   // set the cluster's registration policy
	Invite    = "invite" // create an invitation code, for use while registration is restricted
	AddHook   = "hook"   // create a webhook that posts to one room under the name; an unregistered name is registered to it
	AddReader = "reader" // like AddHook, but create a token that can read the room and cannot post
	SetPhone  = "phone"  // set the user's push notification target (see Phone); an empty value removes it
	// NoteFiles adds a px files command to the audit log. It requires the cluster secret. Value describes the action.
	// As the Did of a SetAccess, it marks the settings that px files move s3 stores before it upgrades the storage.
	NoteFiles = "files"
	// AdmitKey adds a public key that a user offered to a gateway without proving possession of the private key. It
	// requires a device code.
	AdmitKey   = "admit"
	SetHostKey = "hostkey" // store the gateways' shared host key; see KeyList.Host
	// SignOutKey removes Key from the account, even if it is the last one. A gateway sends it for the key's holder.
	SignOutKey = "signout"
	// ReplaceKey gives the device with the key in Value the key Key instead. A gateway sends it for the holder of both.
	ReplaceKey = "replacekey"

	// FirstCode is like AddCode for an account without devices, such as an imported one. The code lasts seven days. It
	// requires the cluster secret.
	FirstCode = "first-code"

	// ChangeSecret records a step in rotating the cluster secret. The first rotation also stores the cluster's name,
	// which is otherwise derived from the secret.
	ChangeSecret = "secret"
	// PinPartition pins a room's partition to a shard; see PartitionPin. It requires the cluster secret.
	PinPartition = "pin"
)

// Account operations for balancing the shards' load. They require the cluster secret.
const (
	// SetException assigns a partition that no operator has pinned to a shard; see PartitionPin.Exception. Value is the
	// partition's number, a space and the shard's name, or only the number to drop the exception. If Code is set, the
	// operation fails unless it is the current StatusReport.Table.
	SetException = "exception"
	// SetAutoRebalance lets the cluster set exceptions by itself. Value is how long an imbalance must last, such as "5m",
	// or "off".
	SetAutoRebalance = "rebalance"
)

// Account operations for Web Push.
const (
	// SetSubscription stores the subscription of the device Key, and sends it a test notification. Value is the endpoint,
	// the browser's public key, its authentication secret and DeviceList.PushKey, separated by spaces. An empty Value
	// removes the subscription. Routers accept it from the account's owner.
	SetSubscription = "subscribe"
	// NotePush stores in Value why notifications to a subscription fail, or "" if they work again. Code identifies the
	// subscription. Only nodes send it.
	NotePush = "pushed"
	// DropSubscription removes the subscription that Code identifies, after it has expired. Only nodes send it.
	DropSubscription = "expired"
	// CreatePushKey creates the cluster's Web Push key unless it exists. It requires the cluster secret, and fails with
	// CodeNotAllowed if Web Push is off.
	CreatePushKey = "pushkey"
	// ResetPushKey replaces that key, which drops all subscriptions. It requires the cluster secret.
	ResetPushKey = "pushreset"
)

// Account operations for passkeys, which RemoveKey revokes by name.
const (
	// AddPasskey adds a passkey named Device. Value is its credential ID and its public key (a DER SubjectPublicKeyInfo),
	// both in base64url, separated by a space. Routers accept it from the account's owner.
	AddPasskey = "passkey"
	// UsePasskey adds the device Key after a gateway has verified a passkey's assertion. Value is the credential ID, a
	// space, and when the challenge was issued, in Unix milliseconds. It requires the cluster secret.
	UsePasskey = "usepasskey"
)

// Account operations for single sign-on. They require the cluster secret.
const (
	// SignOn records that a provider has authenticated the identity in Value, and adds the device Key. An identity
	// without an account registers User, or is linked to User, which must have Key or the device code in Code.
	SignOn = "sso"
	// RequireSignOn makes the server private, and makes accounts expire. Value is how long a sign-in lasts, such as
	// "168h", a space and the web client's URL; or "off".
	RequireSignOn = "sso-require"
	// OfferSignOn reports that a gateway has a provider. Value is the web client's URL. From then on, the linked accounts
	// of a private server expire. It has no effect before the first sign-in.
	OfferSignOn = "sso-offer"
	// SetSignOnAge sets how long a sign-in lasts without RequireSignOn. Value is a duration such as "720h", or "off".
	SetSignOnAge = "sso-age"
	// ExemptName exempts an account from expiry, and registers it if necessary. The Value "off" ends that.
	ExemptName = "sso-exempt"
)

// Steps of secret rotation, for ChangeSecret.
const (
	SecretNew  = "new"  // nodes accept both secrets, and still sign with the old one
	SecretUse  = "use"  // nodes sign with the new secret
	SecretDrop = "drop" // nodes reject the old secret
)

// checkChangeName validates the fields of a ChangeName.
func checkChangeName(c ChangeName) error {
	nameErr := CheckOwnName(c.User)
	if c.Do == BlockName || c.Do == UnblockName {
		// Blocking also applies to guests, so accept any username, even one that cannot be registered.
		nameErr = cmp.Or(CheckNotReserved(c.User), CheckUserName(c.User))
	}
	return cmp.Or(
		checkAccountAction(c), nameErr, checkOptionalDeviceName(c.Device),
		CheckDescription(c.Did), CheckDescription(c.Why), checkOptionalID(c.Tag),
	)
}

// checkAccountAction validates ChangeName.Do, and the fields whose meaning depends on it.
func checkAccountAction(c ChangeName) error {
	const badCode = `field "code" must be the SHA-256 hash of a device, recovery or invitation code, in base64url`
	hash, err := base64.RawURLEncoding.DecodeString(c.Code)
	if err != nil {
		return errorf(CodeBadField, badCode)
	}
	var hashErr error
	if len(hash) != sha256.Size {
		hashErr = errorf(CodeBadField, badCode)
	}
	switch c.Do {
	case ClaimName, AddKey, SignOutKey, ReplaceKey, UsePasskey, SignOn, SignOnExternal:
		_, err = decodeKey(c.Key)
	case AdmitKey, SignOnInvited:
		_, err = decodeKey(c.Key)
		err = cmp.Or(err, hashErr)
	case AddCode, FirstCode, RecoverCode, Invite, InviteOperator, AcceptInvitation, EmailFirstCode, VerifyEmail, NoteEmailed:
		err = hashErr
	case SetEmail, EmailInvitation, TestEmail:
		err = cmp.Or(CheckEmailAddress(c.Value), hashErr)
	case SuspendEmail:
		err = CheckEmailAddress(c.Value)
	case InviteExternal:
		err = cmp.Or(hashErr, CheckRoomName(c.Value))
		if err == nil && (!IsPrivate(c.Value) || RoomPeople(c.Value) != nil) {
			err = errorf(CodeBadRoom, "external users can be invited only to a private room")
		}
	case AddBot:
		if c.Value != "" {
			_, err = decodeKey(c.Value)
		}
	case AddHook, AddReader:
		err = checkNewWebhook(c)
	case RemoveKey:
		if c.Device == "" {
			err = errorf(CodeBadField, `field "device" must specify the device to remove`)
		}
	case BlockName:
		if duration, _ := time.ParseDuration(c.Value); c.Value != "" && duration <= 0 { // a parse error yields 0
			const format = "%q is not a valid block duration; use a positive duration such as 10m or 24h"
			err = errorf(CodeBadField, format, truncateForError(c.Value))
		}
	case SetPhone:
		_, err = ParsePhone(c.Value)
	case ChangeSecret:
		err = checkRotation(c)
	case PinPartition:
		room, _, _ := strings.Cut(c.Value, " ")
		err = CheckRoomName(room)
	case UnclaimName, UseName, LeaveName, StayName, DeleteName, AddPasskey, RequireSignOn, ExemptName,
		OfferSignOn, SetSignOnAge, ConfigureEmail, Unsubscribe,
		SetDisplayName, SetPicture, ClearProfile, SetSubscription, NotePush, DropSubscription, CreatePushKey, ResetPushKey,
		KeepName, UnkeepName, UnblockName, AppointName, DismissName, NoteAct, NoteFiles, RevokeInvitation,
		SetDoor, SetAccess, SetTeamName, FinishSetup, ChangeSettings, SetHostKey, RetireBot, AdoptBot, SetBotCreators,
		SetDefaultRooms, SetCallURL, StampPosts, SetException, SetAutoRebalance, MakeExternal, MakeInternal, MovePicture:
	default:
		err = errorf(CodeBadField, "unknown account action %q", truncateForError(c.Do))
	}
	return err
}

// checkNewWebhook validates an AddHook or AddReader.
func checkNewWebhook(c ChangeName) error {
	if !IsHookKey(c.Code) {
		return errorf(CodeBadField, `field "code" is not the hash of a webhook secret (see comms.HookKey)`)
	}
	if err := CheckRoomName(c.Value); err != nil {
		return err
	}
	people := RoomPeople(c.Value)
	isOthersConversation := len(people) == 2 && !slices.Contains(people, c.User)
	if len(people) == 1 || isOthersConversation {
		return NoRoom(c.Value)
	}
	return nil
}

// checkRotation validates a ChangeSecret.
func checkRotation(c ChangeName) error {
	step, fingerprints, _ := strings.Cut(c.Value, " ")
	isStep := step == SecretNew || step == SecretUse || step == SecretDrop
	hasFingerprints := len(fingerprints) >= fingerprintLength && len(fingerprints) <= 2*fingerprintLength+1
	if len(c.Code) == clusterNameLength && isStep && hasFingerprints {
		return nil
	}
	const format = "invalid request to rotate the secret: it must contain the cluster name, a step (%q, %q or %q) " +
		"and the fingerprints of the secrets"
	return errorf(CodeBadField, format, SecretNew, SecretUse, SecretDrop)
}
