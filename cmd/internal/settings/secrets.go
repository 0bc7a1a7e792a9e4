package settings

import (
	"errors"
	"strings"

	"positivity-exchange/cmd/internal/sealed"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// Seal returns the value to store for a Secret setting.
func Seal(text string, secret []byte) string {
	return accounts.SealedPrefix + sealed.Setting.Seal(secret, []byte(text))
}

// Unseal decrypts the value of a Secret setting.
func Unseal(value string, secret membership.Secret) (string, error) {
	text, err := sealed.Setting.Open(strings.TrimPrefix(value, accounts.SealedPrefix), append(secret.Others(), secret.Present)...)
	return string(text), err
}

// Reseal returns the values of the comms.ChangeSettings that encrypt the Secret settings with a new secret. It omits those
// that former does not decrypt; the shards report them.
func Reseal(stored map[string]accounts.StoredSetting, former membership.Secret, secret []byte) (changes []string) {
	for _, s := range All() {
		if text, err := Unseal(stored[s.Name].Value, former); s.Kind == Secret && err == nil {
			changes = append(changes, accounts.SettingSet+" "+s.Name+" "+Seal(text, secret))
		}
	}
	return changes
}

// Show returns a value as it may be printed or logged.
func (s Setting) Show(value string) string {
	if s.Kind == Secret && value != Off {
		return "set"
	}
	return value
}

func parseSealed(text string) (string, error) {
	if text != Off && !strings.HasPrefix(text, accounts.SealedPrefix) {
		return "", errors.New("the value is not encrypted")
	}
	return text, nil
}
