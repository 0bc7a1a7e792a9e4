package accounts

import (
	"crypto/ed25519"
	"fmt"
	"testing"

	"positivity-exchange/comms"
)

func TestOnlyARegistrationConcernsJustItsName(t *testing.T) {
	key := comms.PublicKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	register := func(d *Directory, user string) {
		if code := change(d, user, comms.ClaimName, key); code != "" {
			t.Fatalf("cannot register %s: %s", user, code)
		}
	}
	for name, c := range map[string]struct {
		change func(*Directory)
		want   string // which of ada, bob, b0b and eve are concerned
	}{
		"nothing":           {func(*Directory) {}, "[false false false false]"},
		"a registration":    {func(d *Directory) { register(d, "bob") }, "[false true true false]"},
		"two registrations": {func(d *Directory) { register(d, "bob"); register(d, "eve") }, "[false true true true]"},
		"a block":           {func(d *Directory) { change(d, "eve", comms.BlockName, "") }, "[true true true true]"},
		"a block, and then a registration": {
			func(d *Directory) { change(d, "ada", comms.BlockName, ""); register(d, "bob") }, "[true true true true]",
		},
		"a reload": {func(d *Directory) { d.Replace(New()); register(d, "bob"); register(d, "eve") }, "[true true true true]"},
		"too many registrations": {func(d *Directory) {
			for i := range maxRegistrations {
				register(d, fmt.Sprint("user", i))
			}
		}, "[true true true true]"},
	} {
		d := New()
		register(d, "ada")
		before := d.State()
		c.change(d)
		users := d.ConcernedSince(before)
		if got := fmt.Sprint([]bool{users.Has("ada"), users.Has("bob"), users.Has("b0b"), users.Has("eve")}); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
		if !d.ConcernedSince(State{}).Has("eve") {
			t.Errorf("%s: a node's first check omits users", name)
		}
	}
}
