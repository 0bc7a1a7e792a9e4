package comms

import (
	"crypto/ed25519"
	"encoding/base64"
	"strings"
)

// loginPrefix begins the signed text, so that a login signature cannot be reused for another purpose.
const loginPrefix = "positivity-exchange login v1"

// loginSignedText returns the text that a client signs to log in.
func (h Hello) loginSignedText(session string) []byte {
	return []byte(strings.Join([]string{loginPrefix, session, h.User, h.Channel}, "\n"))
}

// PublicKey returns the public half of key, encoded for Hello.Key.
func PublicKey(key ed25519.PrivateKey) string {
	return base64.RawURLEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
}

// Sign returns h signed with key. The session comes from the router's LoginSuccessful greeting. The channel is the
// TLS channel binding from tlsconn.Binding, which prevents a man in the middle from reusing the signature.
func (h Hello) Sign(key ed25519.PrivateKey, session string, channel []byte) Hello {
	h.Key, h.Channel = PublicKey(key), base64.RawURLEncoding.EncodeToString(channel)
	h.Sig = base64.RawURLEncoding.EncodeToString(ed25519.Sign(key, h.loginSignedText(session)))
	return h
}

// CheckSignature returns nil if h has no key or is correctly signed with it, and otherwise a *Error with CodeBadKey.
// If behindProxy is true, the channel binding is not checked, because a proxy that terminates TLS gives the client
// and the router different connections.
func (h Hello) CheckSignature(session string, channel []byte, behindProxy bool) error {
	if h.Key == "" && h.Sig == "" {
		return nil
	}
	key, err := decodeKey(h.Key)
	if err != nil {
		return err
	}
	signature, err := base64.RawURLEncoding.Strict().DecodeString(h.Sig)
	if err != nil || !ed25519.Verify(key, h.loginSignedText(session), signature) {
		return errorf(CodeBadKey, "the login signature is invalid: it was made with another key or for another connection")
	}
	return h.checkChannelBinding(channel, behindProxy)
}

func (h Hello) checkChannelBinding(channel []byte, behindProxy bool) error {
	if !behindProxy && h.Channel != base64.RawURLEncoding.EncodeToString(channel) {
		return errorf(CodeBadKey, "the login was signed for another TLS connection: if a proxy terminates TLS, start the router with --behind-proxy")
	}
	return nil
}

// decodeKey parses a public key. The error has CodeBadKey.
func decodeKey(text string) (ed25519.PublicKey, error) {
	key, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return nil, errorf(CodeBadKey, "%q is not a valid public key", truncateForError(text))
	}
	return key, nil
}
