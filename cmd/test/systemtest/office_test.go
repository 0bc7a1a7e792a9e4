package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongOfficeStartsBehindOneAddress has invited users register and start conversations, half of them through a relay.
// The only setting that is not the default ends the exemption of localhost. TestPerAddressLimits covers a public server.
func TestLongOfficeStartsBehindOneAddress(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const users, conversations = 500, 5
	dir, relay := t.TempDir(), freeAddr(t)
	startShard(t, dir, "s1", "--limit-exempt", "none")
	routerFlags := []string{"router", "--data", dir, "--gossip", "127.0.0.1:0", "--http=", "--limit-exempt", "none"}
	routers := []string{start(t, append(routerFlags, "--listen", "127.0.0.1:0")...).addr("client"), relay}
	start(t, append(routerFlags, "--listen", relay, "--public", relay)...)
	operate := func(args ...string) string {
		return awaitOutput(t, t.TempDir(), 0, "", append(args, "--router", routers[0], "--data", dir)...)
	}
	operate("access", "private")
	code := deviceCode.FindString(operate("invite", "--uses", fmt.Sprint(users)))
	awaitOutput(t, t.TempDir(), exitFailed, "is private", "rooms", "--router", relay, "--user", "stranger")
	everyUser := func(do func(i int) error) {
		t.Helper()
		var group errgroup.Group
		group.SetLimit(8)
		for i := range users {
			group.Go(func() error { return do(i) })
		}
		if err := group.Wait(); err != nil {
			t.Fatal(err)
		}
	}

	sessions := make([]*client.Session, users)
	everyUser(func(i int) (err error) {
		sessions[i], err = client.Connect(testContext(t), client.Options{
			Routers: routers[i%2:][:1], FixedRouters: true, EventBuffer: -1,
			User: fmt.Sprintf("user%03d", i), Key: newKey(t), Claim: true, Code: code,
		})
		if err != nil {
			return err
		}
		t.Cleanup(func() { sessions[i].Close() })
		if _, err := sessions[i].NewDeviceCode(testContext(t)); err != nil {
			return err
		}
		return sessions[i].Join(testContext(t), comms.PersonalRoom(sessions[i].User()), nil)
	})
	everyUser(func(i int) error {
		for next := range conversations {
			room := comms.Conversation(sessions[i].User(), sessions[(i+1+next)%users].User())
			if err := sessions[i].Join(testContext(t), room, nil); err != nil {
				return err
			}
			if _, err := sessions[i].Send(testContext(t), room, "good morning"); err != nil {
				return err
			}
		}
		return nil
	})

	for i, s := range sessions[:2] {
		var err error
		for _, room := range roomsOfOnePartition(400)[200*i:][:200] {
			if err = s.Create(testContext(t), room, ""); err != nil {
				break
			}
		}
		if want := "your account has reached the limit of 100 new rooms"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("at %s: got %v, want %q", routers[i], err, want)
		}
	}
}

func TestDeviceLimitIsNamedAtLogin(t *testing.T) {
	t.Parallel()
	team := startExternalTeam(t)
	for range 15 {
		team.addDevice("mia", newKey(t), team.newDeviceCode(team.mia))
	}
	for _, access := range []string{"private", "public"} {
		team.operate(0, "", "access --yes "+access)
		awaitOutput(t, t.TempDir(), exitFailed, "limit of 16 devices",
			"user", "register", "--router", team.addr(), "--code", team.newDeviceCode(team.mia), "mia")
	}
}
