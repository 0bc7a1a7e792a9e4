package systemtest

import (
	"crypto/ed25519"
	"errors"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
)

// TestRemovedDeviceLosesAccess removes a lost laptop from another device. The laptop is disconnected within seconds, and neither
// its key nor its ticket is accepted. Only operators can remove the last device.
func TestRemovedDeviceLosesAccess(t *testing.T) {
	c, laptop, desk := useSharedCluster(t, "lost"), t.TempDir(), t.TempDir()
	t.Parallel()
	router := c.router
	run := func(home string, words ...string) (out string, code int) {
		return pxInHome(home, append(words, "--router", router)...)
	}
	done := func(home string, words ...string) string {
		t.Helper()
		var out string
		await(t, "success of px "+strings.Join(words, " "), func() bool { // On a busy machine, the accounts may briefly have no owner.
			var code int
			if out, code = run(home, words...); code != 0 && !strings.Contains(out, "try again in a minute") {
				t.Fatalf("px %s: %s", words, out)
			}
			return code == 0
		})
		return out
	}
	await(t, "nora has her name", func() bool { _, code := run(laptop, "user", "register", "nora"); return code == 0 })
	code := regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(done(laptop, "device", "add", "nora"))
	done(desk, "user", "register", "--code", code, "nora")
	var names []string // laptop and desk, which have the same host name
	for line := range strings.Lines(done(desk, "device", "list", "nora")) {
		if fields := strings.Fields(line); len(fields) > 3 && fields[1] == "added" {
			names = append(names, fields[0])
			if isDesk := len(names) == 2; strings.Contains(line, "this device") != isDesk {
				t.Errorf("device %d: %s", len(names), line)
			}
		}
	}
	if len(names) != 2 || names[1] != names[0]+"-2" {
		t.Fatalf("the devices are %q", names)
	}

	keys, err := filepath.Glob(filepath.Join(laptop, "positivity-exchange/keys/*"))
	if err != nil || len(keys) != 1 {
		t.Fatal(keys, err)
	}
	key, err := profile.ReadKey(keys[0])
	if err != nil {
		t.Fatal(err)
	}
	found := connectWithKey(t, "nora", key, router)
	if err := found.Join(t.Context(), "lost", nil); err != nil {
		t.Fatal(err)
	}
	ticket := ticketWith(t, router, "nora", key)
	if out, code := run(desk, "device", "remove", "nora", "phone"); code != exitFailed || !strings.Contains(out, "nora has no device phone") {
		t.Errorf("a device that there is not: %d, %s", code, out)
	}
	done(desk, "device", "remove", "nora", names[0])
	began, lateness := time.Now(), measureLateness(t) // Not earlier: starting px can take seconds.
	awaitEvent(t, found, func(e client.RouterLink) bool {
		var refused *client.RefusedError
		return errors.As(e.Err, &refused) && refused.Code == comms.CodeNameTaken
	})
	await(t, "shard that refuses the laptop's ticket", func() bool {
		answer := exchangeHello(t, c.nodes[0].addr("client"), func(string) comms.Hello { return comms.Hello{Version: comms.Version, User: "nora", Ticket: ticket} })
		refused, _ := answer.(comms.Error)
		return refused.Code == comms.CodeNameTaken
	})
	if took := time.Since(began); took > 10*time.Second+10*lateness() {
		t.Errorf("the laptop was disconnected after %s", took)
	}
	if out, code := run(laptop, "device", "list", "nora"); code != exitFailed || !strings.Contains(out, "is registered to another user") {
		t.Errorf("the laptop is still nora's: %s", out)
	}

	// The laptop is added again. Its old key stays invalid, because it may have been copied.
	code = regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(done(desk, "device", "add", "nora"))
	done(laptop, "user", "register", "--code", code, "nora")
	answer := exchangeHello(t, router, func(session string) comms.Hello {
		return comms.Hello{Version: comms.Version, User: "nora"}.Sign(key, session, nil)
	})
	if refused, _ := answer.(comms.Error); refused.Code != comms.CodeNameTaken {
		t.Errorf("the former key is answered with %+v", answer)
	}
	done(desk, "device", "remove", "nora", names[0])

	if out, code := run(desk, "device", "remove", "nora", names[1]); code != exitFailed || !strings.Contains(out, "last device") {
		t.Errorf("nora removes her last device: %d, %s", code, out)
	}
	done(t.TempDir(), "device", "remove", "--data", c.dir, "nora", names[1])
	if out := done(t.TempDir(), "device", "list", "--data", c.dir, "nora"); strings.Contains(out, names[0]) {
		t.Errorf("devices are left: %s", out)
	}
	if out, code := run(t.TempDir(), "user", "register", "nora"); code != exitFailed {
		t.Errorf("another user has the name: %s", out)
	}
}

// ticketWith logs in at a router with a key, and returns the ticket.
func ticketWith(t *testing.T, router, user string, key ed25519.PrivateKey) string {
	t.Helper()
	answer := exchangeHello(t, router, func(session string) comms.Hello {
		return comms.Hello{Version: comms.Version, User: user}.Sign(key, session, nil)
	})
	welcome, ok := answer.(comms.Welcome)
	if !ok {
		t.Fatalf("got %+v", answer)
	}
	return welcome.Ticket
}

// exchangeHello sends a hello to a router or shard, and returns the response. hello receives the session ID from a router's
// greeting.
func exchangeHello(t *testing.T, addr string, hello func(session string) comms.Hello) comms.Event {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	conn := comms.NewClientConn(nc)
	defer conn.Close()
	if said := hello(""); said.Ticket != "" { // Shards send no greeting.
		conn.WriteCommand(said)
	} else if greeting, _ := conn.ReadEvent(); greeting != nil {
		conn.WriteCommand(hello(greeting.(comms.LoginSuccessful).Session))
	}
	answer, err := conn.ReadEvent()
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

// TestClientManagesDevices adds, lists and removes devices and webhooks, then requests and cancels the account's
// deletion.
func TestClientManagesDevices(t *testing.T) {
	t.Parallel()
	router, desk := newTerminal(t).openInOwnRoom("otto")
	desk.seeRegistered("otto")
	desk.line("/device")
	screen := desk.seeText("works once")
	laptop := t.TempDir()
	code := regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(screen)
	if out, status := pxInHome(laptop, "user", "--router", router, "register", "--code", code, "otto"); status != 0 {
		t.Fatalf("with the code %q: %s", code, out)
	}
	desk.line("/device list")
	list := words(desk.seeText("revokes access"))
	names := regexp.MustCompile(`Devices of otto: (\S+) \(this device\) (\S+)`).FindStringSubmatch(list)
	if names == nil {
		t.Fatalf("the list is in %q", list)
	}
	desk.line("/device remove phone")
	desk.seeText("otto has no device named phone")
	desk.keys("C-c") // The next key dismisses the notice.
	desk.line("/device remove " + names[2])
	desk.seeText("is revoked")
	await(t, "the laptop is put out", func() bool {
		_, status := pxInHome(laptop, "send", "--router", router, "--user", "otto", "--room", "otto", "hi")
		return status == exitFailed
	})
	desk.line("/device remove " + names[1])
	desk.seeText("last device")

	desk.keys("C-c")
	desk.line("/hook")
	address := regexp.MustCompile(`http://\S+`).FindString(desk.seeText("under your name"))
	if status, answer := request(t, "POST", address, "", "the kettle boils"); status != 200 {
		t.Errorf("a post to %s: got %d, %s", address, status, answer)
	}
	desk.seeText("the kettle boils")
	desk.line("/device list")
	desk.seeText("hook-otto (posts to")
	desk.line("/device remove hook-otto")
	desk.seeText("hook-otto is revoked")

	desk.keys("C-c")
	desk.line("/forget-me")
	desk.seeText("Deletion requested")
	desk.line("/forget-me no")
	desk.seeText("Deletion request withdrawn.")
}
