package push

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
)

const (
	saltLength = 16
	// recordSize is only announced. A body is one record, which is shorter.
	recordSize = 4096
	// encryptionOverhead counts the header (salt, record size, key length and key), the delimiter and the GCM tag.
	encryptionOverhead = saltLength + 4 + 1 + 65 + 1 + 16
	// lastRecord is the padding delimiter that ends the final record.
	lastRecord = 2
)

// encrypt returns the body of a push message, which only the browser can decrypt (RFC 8291). sender and salt must be
// new for each message.
func encrypt(plain []byte, browser *ecdh.PublicKey, auth []byte, sender *ecdh.PrivateKey, salt []byte) ([]byte, error) {
	shared, err := sender.ECDH(browser)
	if err != nil {
		return nil, err
	}
	senderKey := sender.PublicKey().Bytes()
	material, err := hkdf.Key(sha256.New, shared, auth, "WebPush: info\x00"+string(browser.Bytes())+string(senderKey), 32)
	if err != nil {
		return nil, err
	}
	key, keyErr := hkdf.Key(sha256.New, material, salt, "Content-Encoding: aes128gcm\x00", 16)
	nonce, nonceErr := hkdf.Key(sha256.New, material, salt, "Content-Encoding: nonce\x00", 12)
	block, blockErr := aes.NewCipher(key)
	if err := errors.Join(keyErr, nonceErr, blockErr); err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	header := slices.Concat(salt, binary.BigEndian.AppendUint32(nil, recordSize), []byte{byte(len(senderKey))}, senderKey)
	return gcm.Seal(header, nonce, slices.Concat(plain, []byte{lastRecord}), nil), nil
}
