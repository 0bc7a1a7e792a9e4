package gateway

import "testing"

// TestUnprovenKeyCountsForOneAccount matters because such a key could be anyone's: only a device code has admitted it.
func TestUnprovenKeyCountsForOneAccount(t *testing.T) {
	offered, proven := User{Name: "ada", Key: "K"}, User{Name: "ada", Key: "K", Proven: true}
	for _, c := range []struct {
		user      User
		name, key string
	}{{offered, "ada", "K"}, {offered, "bob", ""}, {offered, "", ""}, {proven, "ada", "K"}, {proven, "bob", "K"}, {User{Name: "ada"}, "ada", ""}} {
		if got := c.user.keyFor(c.name); got != c.key {
			t.Errorf("%+v logs in as %q with the key %q", c.user, c.name, got)
		}
	}
}
