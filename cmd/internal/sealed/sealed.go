// Package sealed encrypts the secrets that are stored with the accounts, because exports and backups include those. Its
// keys are derived from the cluster secret.
package sealed

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
)

// Purpose selects the key. Stored values depend on its text.
type Purpose string

// The purposes.
const (
	HostKey Purpose = "positivity-exchange ssh host key v1"
	Setting Purpose = "positivity-exchange setting v1"
)

// ErrWrongSecret means that none of the secrets decrypts a value.
var ErrWrongSecret = errors.New("it is encrypted with a different cluster secret")

// Seal encrypts data, and returns it in base64url.
func (p Purpose) Seal(secret, data []byte) string {
	return base64.RawURLEncoding.EncodeToString(p.cipher(secret).Seal(nil, nil, data, nil))
}

// Open decrypts the result of Seal with any of the secrets. It skips those that are nil.
func (p Purpose) Open(text string, secrets ...[]byte) ([]byte, error) {
	encrypted, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, err
	}
	for _, secret := range secrets {
		if secret == nil {
			continue
		}
		if data, err := p.cipher(secret).Open(nil, nil, encrypted, nil); err == nil {
			return data, nil
		}
	}
	return nil, ErrWrongSecret
}

func (p Purpose) cipher(secret []byte) cipher.AEAD {
	key, err := hkdf.Key(sha256.New, secret, nil, string(p), 32)
	if err != nil {
		panic(err) // HKDF fails only if the requested length is too large for the hash.
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(err) // NewCipher fails only for an invalid key length.
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err) // GCM setup fails only for a cipher other than AES.
	}
	return aead
}
