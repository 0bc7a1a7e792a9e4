package comms

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"time"
)

// DeviceCodeLifetime is how long a device code is valid. A code can be used only once.
const DeviceCodeLifetime = 10 * time.Minute

// deviceCodeLetters omits characters that are easily confused.
const deviceCodeLetters = "abcdefghjkmnpqrstuvwxyz23456789"

// deviceCodeLength gives 31^12 possible codes, too many to guess.
const deviceCodeLength = 12

// DeviceList is the response to ListDevices.
type DeviceList struct {
	Devices []Device `json:"devices"`         // in the order in which they were added
	Phone   string   `json:"phone,omitempty"` // the requesting user's push notification target; see Phone.String
	// Recoveries has each operator's latest recovery of the account, oldest first.
	Recoveries []Recovery `json:"recoveries,omitempty"`
	Tag        string     `json:"tag,omitempty"`

	Remaining []Device      `json:"remaining,omitempty"` // see ListDevices.Remaining
	Access    AccountAccess `json:"access,omitzero"`     // see ListDevices.Access
	Next      string        `json:"next,omitempty"`      // ListDevices.After for the next page of webhooks; "" on the last

	// Only a response to ListDevices.Bots has these.
	Bots            []Bot `json:"bots,omitempty"` // the user's bots, or all bots for an operator
	MayCreateBots   bool  `json:"may_create_bots,omitempty"`
	BotsByOperators bool  `json:"bots_by_operators,omitempty"` // see SetBotCreators

	PushKey      string `json:"push_key,omitempty"`      // the cluster's public Web Push key, in base64url; "" if it has none
	PushEndpoint string `json:"push_endpoint,omitempty"` // the endpoint of the requesting device's subscription, if it has one

	Identity string `json:"identity,omitempty"` // e-mail address or subject of the requesting user's single sign-on identity

	Email  Email    `json:"email,omitzero"`   // of the requesting user
	Unsent []string `json:"unsent,omitempty"` // the users who are waiting for an EmailFirstCode; see ListDevices.Unsent
}

// Device is a computer, program or webhook that holds one of an account's keys.
type Device struct {
	Name  string `json:"n"`               // unique within the account
	Added int64  `json:"t,omitempty"`     // Unix milliseconds; 0 if added by an older version
	Asks  bool   `json:"asks,omitempty"`  // the list was requested from this device
	Room  string `json:"r,omitempty"`     // for a webhook: its room; operators see "(private room)" instead of a private room's name
	Reads bool   `json:"reads,omitempty"` // for a webhook: the token can only read the room

	PushHost    string `json:"push,omitempty"`         // the push service of the device's Web Push subscription; "" if it has none
	PushFailure string `json:"push_failure,omitempty"` // why notifications to that subscription fail
	Passkey     string `json:"passkey,omitempty"`      // for a passkey: its credential ID, in base64url

	Creator string `json:"by,omitempty"` // for a webhook: the user who created it, or OperatorUser; "" before 0.6.0
	Account string `json:"u,omitempty"`  // in a list for several accounts: the one that the webhook acts as
}

// NewDeviceCode generates a random code for adding a device to an account. The code is grouped for reading aloud, as
// in "k7m2-9qxe-hz3t". Servers store only its HashDeviceCode.
func NewDeviceCode() string {
	code := randomString(deviceCodeLetters, deviceCodeLength)
	return code[:4] + "-" + code[4:8] + "-" + code[8:]
}

// randomString returns length characters chosen uniformly at random from letters.
func randomString(letters string, length int) string {
	result := make([]byte, 0, length)
	for len(result) < length {
		var b [1]byte
		rand.Read(b[:])
		if int(b[0]) < 256/len(letters)*len(letters) {
			result = append(result, letters[int(b[0])%len(letters)])
		}
	}
	return string(result)
}

// DeviceName derives a device name from a host name. It returns "" if the host name has no usable characters.
func DeviceName(host string) string {
	host, _, _ = strings.Cut(strings.ToLower(host), ".")
	name := strings.Map(func(r rune) rune {
		if strings.ContainsRune(suffixLetters, r) {
			return r
		}
		return '-'
	}, host)
	return strings.Trim(name[:min(len(name), MaxDeviceName)], "-")
}

// IsDeviceCode reports whether text has the format that NewDeviceCode produces.
func IsDeviceCode(text string) bool {
	groups := strings.Split(text, "-")
	for _, group := range groups {
		if len(group) != 4 || strings.Trim(group, deviceCodeLetters) != "" {
			return false
		}
	}
	return len(groups) == deviceCodeLength/4
}

// HashDeviceCode returns the stored form of a user's device code. It ignores case, spaces and hyphens.
func HashDeviceCode(user, typed string) string {
	typed = strings.NewReplacer("-", "", " ", "").Replace(strings.ToLower(typed))
	sum := sha256.Sum256([]byte("positivity-exchange device code v1\n" + user + "\n" + typed))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// HashInvitation returns the stored form of an invitation code, which has the format of a device code but is not tied
// to a user.
func HashInvitation(typed string) string { return HashDeviceCode("", typed) }
