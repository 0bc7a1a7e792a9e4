package accounts

import "positivity-exchange/comms"

// Registered returns the users with an account among those present in a room, for the Own field of presence events.
// It returns nil for a private room, which admits no guests.
func (d *Directory) Registered(room string, present []string) (registered []string) {
	if comms.IsPrivate(room) {
		return nil
	}
	for _, user := range present {
		if d.Claimed(user) {
			registered = append(registered, user)
		}
	}
	return registered
}
