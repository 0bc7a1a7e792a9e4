package gateway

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

// person is who somebody is, as far as ssh has shown.
type person struct {
	name   string // that they came for; empty: nobody can be called so
	key    sshKey // zero: they are a guest
	proven bool   // they have the private key. Else a device code has let the key in, for this name alone
	from   string // IP address
	news   string // what they are told first

	keyRejected bool   // the user is a guest because none of the offered keys was accepted
	wanted      string // the account that a guest asked for; empty if the name is not registered
}

// refusal returns why the user may not run a command, or "". A script cannot notice that it has become a guest, so
// it fails instead of acting under another identity.
func (p *person) refusal(command string) string {
	words := strings.Fields(command)
	switch {
	case p.key.id != "" && p.name == "":
		return p.news
	case p.keyRejected && p.wanted != "":
		return fmt.Sprintf("authentication as %s failed: no SSH key was accepted. Use a key of that account (ssh -i FILE), "+
			"or add this key: log in once from a terminal and enter a code from /device", p.wanted)
	case p.keyRejected:
		return "authentication failed: the SSH key is of an unsupported type or could not sign. Use an Ed25519, ECDSA or RSA key " +
			"that needs no passphrase prompt, or connect as a guest with ssh -o PubkeyAuthentication=no"
	case p.wanted != "" && len(words) > 0 && words[0] == "send":
		return fmt.Sprintf("authentication as %s failed: no SSH key was offered. Use a key of that account (ssh -i FILE), "+
			"or an unregistered name to send as a guest", p.wanted)
	}
	return ""
}

// keyFor returns the key with which the person logs in under a name, which may be another one than they came for. A
// key that was not proven may be anybody's, and so counts only for the name whose owner has let it in.
func (p *person) keyFor(name string) string {
	if p.proven || name == p.name {
		return p.key.id
	}
	return ""
}

// sshKey is somebody's public key.
type sshKey struct {
	id     string // stands for it among the keys of a name, as comms.Hello has them
	device string // how it is called there
	print  string // type and fingerprint, as ssh-add -l shows them
}

// keyPrefix begins what is hashed of a key, so that none is like a key of px's own clients.
const keyPrefix = "positivity-exchange ssh key v1\n"

// newKey returns a key that ssh offers, or an error for one of a kind that is not taken. Certificates are not: their
// conditions would have to be kept, and ssh also offers the key itself.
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
		return sshKey{}, fmt.Errorf("keys of the type %q are not taken", key.Type())
	}
	id := sha256.Sum256(append([]byte(keyPrefix), key.Marshal()...))
	print := ssh.FingerprintSHA256(key)
	letters := strings.NewReplacer("+", "", "/", "").Replace(strings.TrimPrefix(print, "SHA256:"))
	return sshKey{base64.RawURLEncoding.EncodeToString(id[:]), comms.DeviceName("ssh-" + kind + "-" + letters[:4]), kind + " " + print}, nil
}

// applicant is somebody who has not shown yet who they are.
type applicant struct {
	name    string
	known   comms.KeyList // what the cluster knows of the name
	refused []sshKey      // keys that were offered, and are not the name's. Nobody has proven them
	why     string        // why the last code was not taken
}

var errOtherKey = errors.New("the name belongs to somebody who has other keys")

// offer returns nil for a key with which the person can come in, once it is proven: one of the name's, or any if the name
// belongs to nobody.
func (a *applicant) offer(key sshKey) error {
	if !a.known.Claimed || slices.Contains(a.known.Keys, key.id) {
		return nil
	}
	if !slices.Contains(a.refused, key) {
		a.refused = append(a.refused, key)
	}
	return errOtherKey
}

// mayHaveCode reports whether the person may be the name's owner at a new computer, whose key a device code lets in.
func (a *applicant) mayHaveCode() bool { return a.known.Claimed && len(a.refused) > 0 }

// codeQuestion asks for the code. ssh -q shows no text but the question itself.
func (a *applicant) codeQuestion() (text, question string) {
	text = fmt.Sprintf("%s belongs to somebody, and not to your ssh key. If you are %s, type /device where you are logged in already.", a.name, a.name)
	question = "Code of /device, or Enter to come as a guest: "
	if a.why != "" {
		question = "Not taken: " + a.why + ". " + question
	}
	return text, question
}

// keyQuestion asks which key a code is to let in.
func (a *applicant) keyQuestion() string {
	var list strings.Builder
	for i, key := range a.refused {
		fmt.Fprintf(&list, "%d %s, ", i+1, key.print)
	}
	return fmt.Sprintf("Your keys: %swhich one is to be %s's? Its number: ", list.String(), a.name)
}

// chosenKey returns the key that an answer to keyQuestion names.
func (a *applicant) chosenKey(answer string) (sshKey, error) {
	n, err := strconv.Atoi(strings.TrimSpace(answer))
	if err != nil || n < 1 || n > len(a.refused) {
		return sshKey{}, fmt.Errorf("there is no key %q", strings.TrimSpace(answer))
	}
	return a.refused[n-1], nil
}
