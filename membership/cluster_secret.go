package membership

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strings"
)

// Secret is the 32-byte cluster secret with which nodes authenticate each other. During a rotation, a second secret
// is also accepted: first Next and, once the nodes have switched to it, Former.
type Secret struct {
	Present []byte // the current secret, which signs and encrypts
	Next    []byte // will replace Present; may be nil
	Former  []byte // the previous secret; nil once it is no longer accepted
}

// Others returns the secrets that are accepted in addition to Present.
func (s Secret) Others() (others [][]byte) {
	for _, secret := range [][]byte{s.Next, s.Former} {
		if secret != nil {
			others = append(others, secret)
		}
	}
	return others
}

// Equal reports whether both have the same secrets at the same step of a rotation.
func (s Secret) Equal(other Secret) bool {
	return bytes.Equal(s.Present, other.Present) && bytes.Equal(s.Next, other.Next) && bytes.Equal(s.Former, other.Former)
}

// Keywords that precede Secret.Next or Secret.Former in the output of Secret.String.
const (
	nextWord   = "next"
	formerWord = "former"
)

// String returns the secret in the format that ReadSecret parses.
func (s Secret) String() string {
	text := hex.EncodeToString(s.Present) + "\n"
	if s.Next != nil {
		text += nextWord + " " + hex.EncodeToString(s.Next) + "\n"
	}
	if s.Former != nil {
		text += formerWord + " " + hex.EncodeToString(s.Former) + "\n"
	}
	return text
}

var errBadSecret = errors.New("a secret is 32 bytes, as 64 hexadecimal digits or in base64; during a rotation, the word next or former and a second secret follow it")

// parseSecret parses the format of String. Any white space separates the words, so that the value fits in an
// environment variable.
func parseSecret(text string) (s Secret, err error) {
	words := strings.Fields(text)
	if len(words) != 1 && len(words) != 3 {
		return s, errBadSecret
	}
	if s.Present, err = decodeSecret(words[0]); err != nil || len(words) == 1 {
		return s, err
	}
	second, err := decodeSecret(words[2])
	switch {
	case err != nil:
	case words[1] == nextWord:
		s.Next = second
	case words[1] == formerWord:
		s.Former = second
	default:
		err = errBadSecret
	}
	return s, err
}

func decodeSecret(word string) ([]byte, error) {
	for _, decode := range []func(string) ([]byte, error){hex.DecodeString, base64.StdEncoding.DecodeString, base64.RawURLEncoding.DecodeString} {
		if b, err := decode(word); err == nil && len(b) == 32 {
			return b, nil
		}
	}
	return nil, errBadSecret
}
