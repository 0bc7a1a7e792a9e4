package sim

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// startForRegistration starts a cluster with accounts, and returns the options of a user who has none yet.
func startForRegistration(t *testing.T, seed uint64) (*cluster, client.Options) {
	c := newCluster(seed, Options{})
	c.hasAccounts, c.retention = true, 0
	c.runDuring(t)
	_, key, _ := ed25519.GenerateKey(nil)
	return c, client.Options{Routers: []string{c.current["r1"].addr}, Dial: c.network.Host().Dial, Key: key, EventBuffer: -1}
}

func connectAs(t *testing.T, user string, opts client.Options) *client.Session {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	opts.User = user
	s, err := client.Connect(ctx, opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestSlowRegistrationMakesNoGuest(t *testing.T) {
	skipIfShortOrRace(t)
	synctest.Test(t, func(t *testing.T) {
		c, opts := startForRegistration(t, 1)
		opts.Claim = true
		connectAs(t, "bob", opts)
		c.ownerOf(accounts.Room).log.setHook(&callHook{op: opAppend, do: func() { time.Sleep(4 * time.Second) }})
		if !connectAs(t, "ada", opts).Own() {
			t.Error("ada is a guest, although her registration is being stored")
		}
	})
}

// A client that stops waiting for its registration logs in as a guest. The registration may still take effect.
func TestGuestSurvivesTheRegistrationOfItsKey(t *testing.T) {
	skipIfShortOrRace(t)
	for seed := range envUint(t, "PX_SIM_SEEDS", 12) {
		synctest.Test(t, func(t *testing.T) {
			c, opts := startForRegistration(t, seed)
			guest := connectAs(t, "ada", opts)
			room := c.rooms[int(seed)%len(c.rooms)].Name
			if err := guest.Join(t.Context(), room, nil); err != nil {
				t.Fatal(err)
			}
			opts.Claim = true
			connectAs(t, "ada", opts)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			for n := 0; !guest.Own(); n++ {
				var err error
				switch seed % 3 {
				case 0:
					_, err = guest.Send(ctx, room, fmt.Sprint("message ", n))
				case 1:
					_, err = guest.Rooms(ctx, comms.ListRooms{})
				case 2:
					if err = guest.Leave(ctx, room); err == nil {
						err = guest.Join(ctx, room, nil)
					}
				}
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		})
	}
}
