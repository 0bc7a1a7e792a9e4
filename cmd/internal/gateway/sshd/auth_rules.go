package sshd

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/comms"
)

// identity is what SSH authentication has established about a user.
type identity struct {
	name   string // requested username; empty if it is invalid or belongs to someone else
	key    sshKey // the user's SSH public key; zero for a guest
	proven bool   // the client proved that it has the private key; otherwise a device code admitted the key, for this name only
	from   string // IP address
	notice string // shown to the user at the start

	keyRejected bool   // the user is a guest because none of the offered keys was accepted
	wanted      string // the account that a guest asked for; empty if the name is not registered
}

// commandRefusal returns why the user may not run a command, or "". A script would not notice that its login had fallen
// back to a guest, so the command is refused instead of running under another identity.
func (p *identity) commandRefusal(command string) string {
	words := strings.Fields(command)
	switch {
	case p.key.id != "" && p.name == "":
		return p.notice
	case p.keyRejected && p.wanted != "":
		return fmt.Sprintf("authentication as %s failed: no SSH key was accepted. Use a key of that account (ssh -i FILE), "+
			"or add your key to the account: run /device where you are already logged in, then connect with ssh interactively and enter the code", p.wanted)
	case p.keyRejected:
		return "authentication failed: the SSH key is of an unsupported type or could not sign. Use an Ed25519, ECDSA or RSA key " +
			"that ssh can use without asking for a passphrase, or connect as a guest with ssh -o PubkeyAuthentication=no"
	case p.wanted != "" && len(words) > 0 && words[0] == "send":
		return fmt.Sprintf("authentication as %s failed: no SSH key was offered. Use a key of that account (ssh -i FILE), "+
			"or connect with an unregistered name to send as a guest", p.wanted)
	}
	return ""
}

// sshKey describes a user's public key.
type sshKey struct {
	id          string // identifies the key among an account's keys, as in comms.Hello.Key
	device      string // device name of the key
	fingerprint string // type and fingerprint, as ssh-add -l shows them
}

// keyPrefix is hashed together with an SSH key, so that its ID cannot equal a key of a native px client.
const keyPrefix = "positivity-exchange ssh key v1\n"

// newKey converts an offered key, or returns an error if its type is unsupported. Certificates are rejected: their
// restrictions would have to be enforced, and ssh also offers the plain key.
func newKey(key ssh.PublicKey) (sshKey, error) {
	kind := ""
	switch key.Type() {
	case ssh.KeyAlgoED25519:
		kind = "ed25519"
	case ssh.KeyAlgoRSA:
		kind = "rsa"
	case ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521:
		kind = "ecdsa"
	case ssh.KeyAlgoSKED25519, ssh.KeyAlgoSKECDSA256:
		kind = "sk"
	default:
		return sshKey{}, fmt.Errorf("unsupported key type %q", key.Type())
	}
	id := sha256.Sum256(append([]byte(keyPrefix), key.Marshal()...))
	fingerprint := ssh.FingerprintSHA256(key)
	letters := strings.NewReplacer("+", "", "/", "").Replace(strings.TrimPrefix(fingerprint, "SHA256:"))
	return sshKey{base64.RawURLEncoding.EncodeToString(id[:]), comms.DeviceName("ssh-" + kind + "-" + letters[:4]), kind + " " + fingerprint}, nil
}

// authAttempt is the state of a client that has not authenticated yet.
type authAttempt struct {
	name      string
	known     comms.KeyList // whether the username is registered, and its account's keys
	refused   []sshKey      // offered keys that do not belong to the account; possession of them is unproven
	codeError string        // why the last code was rejected
}

var errOtherKey = errors.New("this name is registered, but not with your SSH key")

// checkOfferedKey returns nil if key may log in once it is proven: it is one of the account's keys, or the name is
// unregistered. It records rejected keys.
func (a *authAttempt) checkOfferedKey(key sshKey) error {
	if !a.known.Claimed && !a.known.Server.Private || slices.Contains(a.known.Keys, key.id) {
		return nil
	}
	if !slices.Contains(a.refused, key) {
		a.refused = append(a.refused, key)
	}
	return errOtherKey
}

// mayHaveCode reports whether the user may be the account's owner on a new device, whose key a device code can admit,
// or may have an invitation to a private server.
func (a *authAttempt) mayHaveCode() bool {
	return (a.known.Claimed || a.known.Server.Private) && len(a.refused) > 0
}

// codePrompt returns the prompt for a device code. ssh -q does not show the introductory text, so errors are included
// in the question.
func (a *authAttempt) codePrompt() (text, question string) {
	text = fmt.Sprintf("%s is registered, but not with your SSH key. If you are %s, run /device where you are already logged in.", a.name, a.name)
	question = "Device code, or Enter to log in as a guest: "
	if a.known.Server.Private {
		text, question = a.privateCodePrompt()
	}
	if a.codeError != "" {
		question = "Code rejected: " + a.codeError + ". " + question
	}
	return text, question
}

// keyPrompt returns the prompt that asks which key the code should admit.
func (a *authAttempt) keyPrompt() string {
	var list strings.Builder
	for i, key := range a.refused {
		fmt.Fprintf(&list, "%d %s, ", i+1, key.fingerprint)
	}
	return fmt.Sprintf("Your keys: %swhich one should be added to %s? Key number: ", list.String(), a.name)
}

// chosenKey returns the key that an answer to keyPrompt selects.
func (a *authAttempt) chosenKey(answer string) (sshKey, error) {
	n, err := strconv.Atoi(strings.TrimSpace(answer))
	if err != nil || n < 1 || n > len(a.refused) {
		return sshKey{}, fmt.Errorf("invalid key number %q", strings.TrimSpace(answer))
	}
	return a.refused[n-1], nil
}
