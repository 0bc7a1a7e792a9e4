package shard

import (
	"slices"
	"testing"

	"positivity-exchange/shard/roomlog/memlog"
)

func TestPresenceDistinguishesAccountsFromGuests(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	registerAccounts(t, addr, "ada")
	guest := login(t, addr, "gus")
	guest.join("go", nil)
	loginAccount(t, addr, "ada").join("go", nil)
	for {
		if e := guest.nextPresence(); slices.Contains(e.Joined, "ada") {
			if !slices.Equal(e.Own, []string{"ada"}) {
				t.Errorf("got %+v, want only ada registered", e)
			}
			break
		}
	}
	if e := login(t, addr, "zoe").join("go", nil); len(e.Users) != 3 || !slices.Equal(e.Own, []string{"ada"}) {
		t.Errorf("got %+v, want three users and only ada registered", e)
	}
}
