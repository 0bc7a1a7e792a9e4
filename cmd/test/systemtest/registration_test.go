package systemtest

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongEveryCommandWithRegistrationClosed(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	secret := newScripted(t)
	ada, bob, guest := secret.otherDevice(), secret.otherDevice(), secret.otherDevice()
	ada.eventually("user register ada", "")
	bob.eventually("user register bob", "")
	secret.expect("operator add ada", 0, "")
	ada.expect("create --user ada talk", 0, "")
	secret.expect("send --user eve --room talk spam", 0, "")
	seq := strings.Split(strings.Split(ada.expect("send --json --user ada --room talk hello", 0, ""), `"seq":`)[1], ",")[0]
	secret.expect("registration closed --min-age 1ms", 0, "")
	guest.eventually("registration", "closed")
	ada.eventually("audit --user ada", "registration policy")
	private := strings.TrimSpace(ada.expect("create --user ada --private board", 0, "board~"))
	startShard(t, secret.dir, "s2")
	guest.eventually("status", "s2")

	// These commands start servers, generate load as guests, or connect to no router.
	tested := map[string]bool{"up": true, "demo": true, "shard": true, "router": true, "ssh": true, "web": true, "stress": true, "export": true, "import": true, "version": true, "manual": true}
	tested["help"], tested["completion"], tested["machine"] = true, true, true
	tested["setup"], tested["backup"], tested["repair"], tested["accept-loss"] = true, true, true, true
	const rejected = "registration is closed"
	for _, c := range []struct {
		on   *scripted
		line string
		code int
		want string
	}{
		{guest, "status", 0, "registration policy: closed"},
		{guest, "rooms", 0, "#talk"},
		{guest, "where talk", exitFailed, "--user NAME"},
		{guest, "room talk", exitFailed, "--user NAME"},
		{guest, "search talk hello", exitFailed, "--user NAME"},
		{guest, "search --all hello", exitFailed, "--user NAME"},
		{guest, "send --room talk hi", exitFailed, "--user NAME"},
		{guest, "tail --room talk", exitFailed, "--user NAME"},
		{guest, "create other", exitFailed, "--user NAME"},
		{guest, "user register carol", exitFailed, rejected},

		{ada, "where talk --user ada", 0, "served by"},
		{ada, "room talk --user ada", 0, "ada"},
		{ada, "room " + private + " --user ada", 0, "ada"},
		{ada, "room talk publish --user ada", 0, "/pages/talk"},
		{ada, "search talk hello --user ada", 0, "hello"},
		{ada, "search --all hello --user ada", 0, "hello"},
		{ada, "send --user ada --to bob hi", 0, ""},
		{ada, "tail --no-follow --room talk --user ada", 0, "hello"},
		{ada, "client --plain --user ada --room talk", 0, ""},
		{ada, "create other --user ada", 0, ""},
		{ada, "create zoo --user ada", 0, ""},
		{ada, "get --user ada talk " + seq, exitFailed, "has no file"},
		{ada, "react --user ada talk " + seq + " -1", 0, ""},
		{ada, "edit --user ada talk " + seq + " hello again", 0, ""},
		{ada, "webhook create ada talk", 0, "/hook/"},
		{ada, "webhook create --user ada builds talk", 0, "/hook/"},
		{ada, "bot create helpbot --user ada", 0, ""},
		{ada, "bot list --user ada", 0, "helpbot"},
		{ada, "bot revoke helpbot token --user ada", 0, ""},
		{ada, "top --once --user ada", 0, "s1"},
		{ada, "delete --user ada talk --from eve --last 1h", 0, "1 message"},
		{ada, "device add ada", 0, "works once"},
		{ada, "device list ada", 0, "this device"},
		{ada, "user export ada", 0, "hello again"},
		{ada, "user block eve --user ada", 0, ""},
		{ada, "user unregister ada", exitFailed, "ada"},
		{bob, "user delete bob", 0, "undelete"},
		{bob, "user undelete bob", 0, "cancelled the deletion"},

		{secret, "where talk", 0, "served by"},
		{secret, "room talk", 0, "ada"},
		{secret, "room " + private, 0, "ada"},
		{secret, "room talk publish search", 0, "/pages/talk"},
		{secret, "room talk ban bob", 0, ""},
		{bob, "search talk hello --user bob", exitFailed, "banned"},
		{ada, "send --user ada --room zoo hello", 0, ""},
		{bob, "search --all hello --user bob", 0, "1 found"},
		{secret, "webhook create alerts talk", 0, "/hook/"},
		{secret, "webhook create --read alerts talk", 0, "Bearer"},
		{secret, "webhook create alerts nowhere", exitFailed, "there is no room"},
		{secret, "device list alerts", 0, "hook-talk"},
		{secret, "device remove alerts hook-talk", 0, ""},
		{secret, "top --once", 0, "s1"},
		{secret, "audit", 0, "registration policy"},
		{secret, "delete talk " + seq, 0, ""},
		{secret, "invite list", 0, ""},
		{secret, "user reserve bot", 0, ""},
		{secret, "user unreserve bot", 0, ""},
		{secret, "user unblock eve", 0, ""},
		{secret, "operator remove ada", 0, ""},
		{secret, "operator add ada", 0, ""},
		{secret, "user list", 0, "operator"},
		{secret, "user logins", 0, "eve"},
		{secret, "user export bob", 0, "bob"},
		{secret, "purge eve", 0, "purged 1 user"},
		{secret, "config", 0, "retention"},
		{secret, "access", 0, "access: public"},
		{secret, "file-limit", 0, "10"},
		{secret, "space", 0, "All private rooms"},
		{secret, "files move embedded --yes", 0, "already embedded"},
		{secret, "sso", 0, "(not linked)"},
		{secret, "push reset --yes", 0, ""},
		{secret, "rebalance --dry-run --window 1s --json", 0, `"shards"`},
		{secret, "rebalance auto off", 0, "automatic rebalancing is off"},
		{secret, "rebalance reset", 0, "dropped 0 exceptions"},
		{secret, "user demote bob", exitFailed, "private server"},
		{secret, "user promote bob", 0, ""},
		{secret, "user invite bob", exitFailed, "device"},
		{secret, "user recover bob", 0, "works once"},
		{secret, "user delete bob", 0, "deleted bob;"},
		{secret, "room other close", 0, ""},
		{secret, "secret rotate", 0, "rotated the secret"},
		{secret, "drain s2", 0, "has left"},
		{secret, "registration open", 0, ""},
	} {
		out := c.on.expect(c.line, c.code, c.want)
		if c.on == guest && c.code != 0 && !strings.Contains(out, rejected) {
			t.Errorf("px %s: got %q, want the reason %q", c.line, out, rejected)
		}
		words := strings.Fields(c.line + " -")
		tested[words[0]], tested[words[0]+" "+words[1]] = true, true
	}
	listed := regexp.MustCompile(`(?m)^  ([a-z-]+)  `)
	help, _, _ := px("--help")
	commands, subcommands := listed.FindAllStringSubmatch(help, -1), listed.FindAllStringSubmatch(helpOf(t, "user"), -1)
	for _, command := range commands {
		if !tested[command[1]] {
			t.Errorf("px %s is not tested with registration closed", command[1])
		}
	}
	for _, word := range subcommands {
		if !tested["user "+word[1]] {
			t.Errorf("px user %s is not tested with registration closed", word[1])
		}
	}
	if len(commands) < 27 || len(subcommands) < 13 {
		t.Errorf("found only %d commands and %d subcommands of px user in the help", len(commands), len(subcommands))
	}
}

// TestGuestSessionsWithRegistrationClosed checks what the SDK does for a client that logs in without a name.
func TestGuestSessionsWithRegistrationClosed(t *testing.T) {
	t.Parallel()
	s := newScripted(t)
	s.eventually("registration closed", "")
	s.eventually("registration", "closed")
	guest := connectTo(t, "", s.router.addr("client"))
	drainEvents(guest)
	var refused *client.RefusedError
	if err := guest.Join(testContext(t), "general", nil); !errors.As(err, &refused) || refused.Code != comms.CodeNameTaken {
		t.Errorf("Join: got %v, want the router's rejection", err)
	}
}

func TestSecretCommandsAreNotListedAsLogins(t *testing.T) {
	t.Parallel()
	s := newScripted(t)
	for _, line := range []string{"room general slow 1s", "user reserve bot", "webhook create alerts general", "audit", "user logins"} {
		s.eventually(line, "")
	}
	s.expect("purge", exitFailed, "no recent guests or new accounts match")
}
