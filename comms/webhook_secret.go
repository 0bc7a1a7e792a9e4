package comms

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// Webhook secrets are long enough to be unguessable, and use only characters that every integration accepts in a URL,
// topic, token or password.
const (
	webhookSecretLetters = "abcdefghijklmnopqrstuvwxyz0123456789"
	webhookSecretLength  = 26
)

// NewHookSecret generates a random webhook secret, which lets an integration post to a room or read it. Servers store
// only its HookKey.
func NewHookSecret() string { return randomString(webhookSecretLetters, webhookSecretLength) }

// webhookKeyPrefix begins every HookKey. Public keys are shorter, so the two cannot be confused.
const webhookKeyPrefix = "hook-"

// HookKey returns the value that is stored for a webhook in place of a device's public key. It has no private key, so
// the secret cannot be used to log in.
func HookKey(secret string) string {
	sum := sha256.Sum256([]byte("positivity-exchange hook v1\n" + secret))
	return webhookKeyPrefix + base64.RawURLEncoding.EncodeToString(sum[:])
}

// IsHookKey reports whether key has the format that HookKey produces.
func IsHookKey(key string) bool {
	hash, is := strings.CutPrefix(key, webhookKeyPrefix)
	return is && len(hash) == base64.RawURLEncoding.EncodedLen(sha256.Size)
}
