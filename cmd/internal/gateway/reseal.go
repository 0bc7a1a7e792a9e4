package gateway

import "positivity-exchange/membership"

// ResealHostKey returns the stored host key encrypted with secret. It must be encrypted with that or one of the former secrets.
func ResealHostKey(stored string, former membership.Secret, secret []byte) (string, error) {
	for _, candidate := range append(former.Others(), former.Present, secret) {
		if seed, err := unseal(candidate, stored); err == nil {
			return seal(secret, seed), nil
		}
	}
	return "", errWrongSecret
}
