package sshd

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"errors"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/comms"
)

// TestKeySelection checks which offered key is accepted, and who is asked for a device code.
func TestKeySelection(t *testing.T) {
	key := func(id string) sshKey { return sshKey{id: id, fingerprint: "rsa " + id} }
	free, adas, lost := comms.KeyList{}, comms.KeyList{Claimed: true, Keys: []string{"A", "B"}}, comms.KeyList{Claimed: true}
	for name, c := range map[string]struct {
		known  comms.KeyList
		offers []string
		in     string // the first key that is accepted; empty: none
		code   bool   // the user is asked for a device code
	}{
		"a free name, and a key":              {free, []string{"C", "D"}, "C", false},
		"a free name, and no key":             {free, nil, "", false},
		"one's own name":                      {adas, []string{"B"}, "B", false},
		"one's own, with the right key last":  {adas, []string{"C", "D", "A"}, "A", false},
		"one's own, at a new computer":        {adas, []string{"C", "C"}, "", true},
		"somebody else's, without a key":      {adas, nil, "", false},
		"one's own, after all keys were lost": {lost, []string{"C"}, "", true},
	} {
		a := &authAttempt{name: "ada", known: c.known}
		i := slices.IndexFunc(c.offers, func(id string) bool { return a.checkOfferedKey(key(id)) == nil })
		if in := ""; i >= 0 {
			in = c.offers[i]
			if in != c.in {
				t.Errorf("%s: %s lets them in, want %q", name, in, c.in)
			}
		} else if c.in != "" {
			t.Errorf("%s: no key lets them in, want %s", name, c.in)
		}
		if i < 0 && a.mayHaveCode() != c.code {
			t.Errorf("%s: asked for a code: %t", name, !c.code)
		}
	}
	a := &authAttempt{name: "ada", known: adas, refused: []sshKey{key("C"), key("D")}}
	if q := a.keyPrompt(); !strings.Contains(q, "1 rsa C, 2 rsa D") {
		t.Errorf("asked %q", q)
	}
	for answer, want := range map[string]string{" 2 ": "D", "1": "C", "0": "", "3": "", "D": "", "": ""} {
		if got, err := a.chosenKey(answer); got.id != want || (err == nil) != (want != "") {
			t.Errorf("answer %q: key %q, %v", answer, got.id, err)
		}
	}
}

// TestEveryKeyTypeGetsADistinctID also checks that certificates are rejected.
func TestEveryKeyTypeGetsADistinctID(t *testing.T) {
	ed, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	ec, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	hardware, err := ssh.ParsePublicKey(ssh.Marshal(struct {
		Type        string
		Key         []byte
		Application string
	}{ssh.KeyAlgoSKED25519, ed, "ssh:"}))
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{comms.PublicKey(private): true} // the ID must differ from that of a native client's key
	for kind, public := range map[string]any{"ed25519": ed, "rsa": &r.PublicKey, "ecdsa": &ec.PublicKey, "sk": hardware} {
		key, isSSH := public.(ssh.PublicKey)
		if !isSSH {
			if key, err = ssh.NewPublicKey(public); err != nil {
				t.Fatal(err)
			}
		}
		got, err := newKey(key)
		if err != nil || !strings.HasPrefix(got.device, "ssh-"+kind+"-") || seen[got.id] {
			t.Errorf("%s: %+v, %v", kind, got, err)
		}
		seen[got.id] = true
		change := comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: got.id, Device: got.device}
		if err := comms.CheckCommand(change); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		if _, err := newKey(&ssh.Certificate{Key: key}); err == nil {
			t.Errorf("a certificate for %s is taken", kind)
		}
	}
}

func TestHostKeyOnlyDecryptsWithItsSecret(t *testing.T) {
	seed := make([]byte, ed25519.SeedSize)
	sealed := seal([]byte("secret"), seed)
	if got, err := unseal([]byte("secret"), sealed); err != nil || !slices.Equal(got, seed) {
		t.Errorf("got %x, %v", got, err)
	}
	for _, wrong := range []string{"", "x", sealed[1:], seal([]byte("other"), seed), seal([]byte("secret"), seed[1:])} {
		if got, err := unseal([]byte("secret"), wrong); err == nil {
			t.Errorf("%q opens as %x", wrong, got)
		}
	}
}

// TestConnectionIsLimitedToOneUsername guards against enumerating accounts over one connection.
func TestConnectionIsLimitedToOneUsername(t *testing.T) {
	l := &login{attempt: &authAttempt{name: "ada"}}
	if a, err := l.lookup("ada"); err != nil || a != l.attempt {
		t.Errorf("the same name: %+v, %v", a, err)
	}
	if a, err := l.lookup("bob"); !errors.Is(err, errOtherName) {
		t.Errorf("another name: %+v, %v", a, err)
	}
}
