package comms

import (
	"crypto/sha256"
	"encoding/base64"
	"net/netip"
	"strconv"
	"strings"
)

// ListKeys requests from a router the keys that a gateway needs to authenticate a user. It requires the cluster
// secret. The response is KeyList or Error.
type ListKeys struct {
	User string `json:"u"`
	Key  string `json:"key,omitempty"` // instead of User: requests the accounts that have this key

	Identity string `json:"identity,omitempty"` // instead of User: requests the account of this value of a SignOn

	// Invitation is a result of HashInvitation. The response is an Error if that invitation cannot be used.
	Invitation string `json:"invitation,omitempty"`
}

// KeyList is the response to ListKeys.
type KeyList struct {
	Claimed bool     `json:"claimed,omitempty"` // the name is registered, even if it has no keys left
	Keys    []string `json:"keys"`              // the account's public keys
	Host    string   `json:"host,omitempty"`    // the gateways' shared private host key, encrypted; empty if not yet set

	Operator bool     `json:"operator,omitempty"` // the account has the operator role
	Users    []string `json:"users,omitempty"`    // the accounts that have ListKeys.Key or Identity, sorted

	Server ServerInfo `json:"server,omitzero"` // what the gateway may show before a login

	Passkeys []string `json:"passkeys,omitempty"` // each is the value with which AddPasskey has added it

	Invitation Invitation `json:"invitation,omitzero"` // By, External and Room of ListKeys.Invitation

	Settings string `json:"settings,omitempty"` // for OperatorUser: what px config has stored, in an internal format
}

// gatewaySignaturePrefix separates gateway signatures from tickets, so that one cannot be used as the other.
const gatewaySignaturePrefix = "positivity-exchange gateway v1"

// gatewaySignedText returns the text that a gateway signs.
func (h Hello) gatewaySignedText(session string) string {
	return strings.Join([]string{gatewaySignaturePrefix, session, h.Ticket, h.User, h.Key, h.From, h.Channel}, "\n")
}

// Vouch signs a Hello on behalf of a gateway, which authenticates users over another protocol and holds the cluster
// secret. The signature asserts that the user at h.From has proven possession of h.Key, or is a guest if h.Key is
// empty. For a Hello with a ticket, pass an empty session and a nil channel; see CheckVisit.
func (k Keys) Vouch(h Hello, session string, channel []byte) Hello {
	h.Channel = base64.RawURLEncoding.EncodeToString(channel)
	h.Sig = k.mac(h.gatewaySignedText(session))
	return h
}

// CheckLogin is like Hello.CheckSignature, but also accepts a Hello signed by Vouch.
func (k Keys) CheckLogin(h Hello, session string, channel []byte, behindProxy bool) error {
	if h.From == "" {
		return h.CheckSignature(session, channel, behindProxy)
	}
	if _, err := netip.ParseAddr(h.From); err != nil || !k.verifyMAC(h.gatewaySignedText(session), h.Sig) {
		return errorf(CodeBadKey, "the gateway's signature is invalid: either the gateway uses another cluster's secret, or the signature was made for another connection")
	}
	if h.Key != "" {
		if _, err := decodeKey(h.Key); err != nil {
			return err
		}
	}
	return h.checkChannelBinding(channel, behindProxy)
}

// CheckVisit verifies the gateway's signature over From in a Hello that has a ticket. It returns nil if From is
// empty. The signature is bound to the ticket rather than to a connection, so it cannot be used to log in.
func (k Keys) CheckVisit(h Hello) error {
	if h.From == "" {
		return nil
	}
	return k.CheckLogin(h, "", nil, true)
}

// HashHostKey returns the hash by which SetHostKey identifies the KeyList.Host that it replaces. This makes the
// update a compare-and-swap: if two gateways set the first key concurrently, only one succeeds.
func HashHostKey(host string) string {
	if host == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(host))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// Forward is a web gateway's first command on a router connection that it then hands to a user. It grants no rights:
// the user logs in as on any other connection. The response is Done or Error.
type Forward struct {
	From string `json:"from"`           // the user's IP address
	URL  string `json:"url"`            // the gateway's public URL
	HTTP bool   `json:"http,omitempty"` // one HTTP request follows instead of commands
	Sig  string `json:"sig"`
}

func (f Forward) signedText(session string) string {
	return strings.Join([]string{"positivity-exchange forward v1", session, f.From, f.URL, strconv.FormatBool(f.HTTP)}, "\n")
}

// SignForward signs f for one connection. The session comes from the router's greeting.
func (k Keys) SignForward(f Forward, session string) Forward {
	f.Sig = k.mac(f.signedText(session))
	return f
}

// IsSignedForward reports whether f is complete, and a result of SignForward for the session.
func (k Keys) IsSignedForward(f Forward, session string) bool {
	_, err := netip.ParseAddr(f.From) // No limits would apply to an invalid address.
	return err == nil && f.URL != "" && k.verifyMAC(f.signedText(session), f.Sig)
}
