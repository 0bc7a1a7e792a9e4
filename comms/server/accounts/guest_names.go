package accounts

import (
	"math/rand/v2"
	"strings"
)

// Generated guest names consist of GuestPrefix and guestSuffixLength letters and digits.
const (
	GuestPrefix       = "guest-"
	guestSuffixLength = 5
)

// NewGuestName generates a random name for a user who did not choose one. Such names and their lookalikes cannot be
// registered, because that would disconnect the guest.
func NewGuestName() string {
	name := []byte(GuestPrefix)
	for range guestSuffixLength {
		name = append(name, guestAlphabet[rand.IntN(len(guestAlphabet))])
	}
	return string(name)
}

const guestAlphabet = "abcdefghijklmnopqrstuvwxyz0123456789"

// isGuestName reports whether name looks like one from NewGuestName.
func isGuestName(name string) bool {
	rest, given := strings.CutPrefix(Fold(name), Fold(GuestPrefix))
	return given && len(rest) == guestSuffixLength
}
