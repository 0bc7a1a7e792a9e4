package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// withSecret runs a px command with the cluster secret until it succeeds.
func (c *cluster) withSecret(t *testing.T, command string, args ...string) {
	t.Helper()
	line := append(strings.Fields(command), "--router", c.router, "--data", c.dir)
	awaitOutput(t, t.TempDir(), 0, "", append(line, args...)...)
}

// startWithOperators starts a cluster that allows recovery, and registers the operators olga and otto and the users ada and bob.
func startWithOperators(t *testing.T) (*cluster, map[string]*client.Session) {
	c := startCluster(t)
	t.Cleanup(c.kill)
	users := registerUsers(t, c.router, "olga", "otto", "ada", "bob")
	for _, s := range users {
		drainEvents(s)
	}
	c.withSecret(t, "operator add", "olga")
	c.withSecret(t, "operator add", "otto")
	c.withSecret(t, "access", "--yes", "--recovery", "operators")
	await(t, "the recovery setting", func() bool { return users["olga"].Server().Recovery })
	return c, users
}

// linkDevice adds a device to a user's account with a px binary, and returns a function that runs it on that device.
func linkDevice(t *testing.T, binary, router string, s *client.Session) func(input string, args ...string) string {
	try := linkDeviceThatMayFail(t, binary, router, s)
	return func(input string, args ...string) string {
		t.Helper()
		out, err := try(input, args...)
		if err != nil {
			t.Fatalf("px %s: %v\n%s", args, err, out)
		}
		return out
	}
}

// linkDeviceThatMayFail is like linkDevice, but leaves the exit status to the caller.
func linkDeviceThatMayFail(t *testing.T, binary, router string, s *client.Session) func(input string, args ...string) (string, error) {
	home := t.TempDir()
	run := func(input string, args ...string) (string, error) {
		cmd := exec.Command(binary, args...)
		cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home)
		cmd.Stdin = strings.NewReader(input)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	code, err := s.NewDeviceCode(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if out, err := run("", "user", "register", "--router", router, "--code", code, s.User()); err != nil {
		t.Fatalf("px user register: %v\n%s", err, out)
	}
	return run
}

func TestAdministrationRequiresTheRightRole(t *testing.T) {
	t.Parallel()
	c, users := startWithOperators(t)
	ctx, olga, ada := t.Context(), users["olga"], users["ada"]
	seq := postAll(t, users["bob"], "general", "cheap pills")
	direct := comms.Conversation("ada", "bob")
	postAll(t, ada, direct, "between us")
	invitation, err := olga.NewInvitation(ctx, 1)
	if err != nil {
		t.Fatal(err)
	}
	change := func(s *client.Session, user, do, value string) error {
		code := comms.HashDeviceCode(user, "code")
		return s.ChangeName(ctx, comms.ChangeName{User: user, Do: do, Value: value, Code: code})
	}
	admin := func(s *client.Session, line string) error {
		return errorOf(chat.Admin{Session: s}.Run(ctx, line))
	}
	for request, err := range map[string]error{
		"user: /admin":       admin(ada, "invitations"),
		"user: members":      errorOf(ada.People(ctx, comms.ListPeople{})),
		"user: block":        change(ada, "bob", comms.BlockName, ""),
		"user: unblock":      change(ada, "bob", comms.UnblockName, ""),
		"user: invite":       errorOf(ada.NewInvitation(ctx, 1)),
		"user: revoke":       ada.ChangeName(ctx, chat.Revocation("ada", invitation)),
		"user: policy":       change(ada, "ada", comms.SetDoor, "shut"),
		"user: name":         change(ada, "ada", comms.SetTeamName, "Mine"),
		"user: audit":        errorOf(ada.Acts(ctx, 0, 1)),
		"user: recover":      change(ada, "bob", comms.RecoverCode, ""),
		"user: delete":       admin(ada, fmt.Sprint("report general ", seq, " delete")),
		"user: block author": admin(ada, fmt.Sprint("report general ", seq, " block")),

		"operator: access":           change(olga, "olga", comms.SetAccess, "private"),
		"operator: recovery setting": change(olga, "olga", comms.SetAccess, "recovery:off"),
		"operator: grant the role":   change(olga, "ada", comms.AppointName, ""),
		"operator: revoke the role":  change(olga, "otto", comms.DismissName, ""),
		"operator: block operator":   admin(olga, "block otto"),
		"operator: recover operator": admin(olga, "recover otto yes"),
		"operator: delete user":      change(olga, "bob", comms.DeleteName, ""),
		"operator: close room":       olga.SetFact(ctx, "general", comms.Fact{Key: comms.FactClosed, Value: "yes"}),
		"operator: list devices":     errorOf(olga.DevicesOf(ctx, "bob")),
		"operator: add device":       change(olga, "bob", comms.AddCode, ""),
		"operator: private room":     admin(olga, "report "+direct+" 1"),
	} {
		refused, ok := errors.AsType[*client.RefusedError](err)
		if !ok || refused.Code != comms.CodeNotAllowed && refused.Code != comms.CodeNoRoom && refused.Code != comms.CodeBadCode {
			t.Errorf("%s: got %v, want a rejection", request, err)
		}
	}

	var input string
	steps := [][2]string{
		{"", "/admin members [is:external] [TEXT]"},
		{"members bo", "bob: registered"},
		{fmt.Sprint("report general ", seq), "from bob: cheap pills"},
		{fmt.Sprint("report general ", seq, " delete"), "The message is deleted."},
		{fmt.Sprint("report general ", seq, " block spam"), "bob is blocked."},
		{"member bob", "bob: blocked"},
		{"unblock @Bob", "bob is unblocked."},
		{"invitations create 5", "Maximum uses: 5."},
		{"invitations", "0 of 5 used"},
		{"invitations revoke " + invitation, "is revoked"},
		{"policy closed", "policy is closed."},
		{"policy sometimes", "usage: /admin policy"},
		{"name Chess Club", "named Chess Club."},
		{"block nobdy", "No account has this name, so the block affects only a guest."},
		{"block otto", "otto is an operator, and blocking"},
		{"recover otto", "otto is an operator, and recovering"},
		{"recover nobdy", "no account is registered as nobdy"},
		{"recover bob", "To confirm"},
		{"recover bob yes", "Code: "},
		{"audit", "olga blocked bob (spam)"},
	}
	for _, step := range steps {
		input += "/admin " + step[0] + "\n"
	}
	out := linkDevice(t, pxBinary(), c.router, olga)(input+"/whois bob\n", "client", "--plain", "--router", c.router, "--user", "olga")
	for _, step := range append(steps, [2]string{"(/whois)", "the operator olga recovered this account"}) {
		if !strings.Contains(out, step[1]) {
			t.Errorf("/admin %s: want %q in\n%s", step[0], step[1], out)
		}
	}
}

// errorOf returns the error of a call that also returns a value.
func errorOf[T any](_ T, err error) error { return err }

func TestLongRecoveryByOperatorCannotBeHidden(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c, users := startWithOperators(t)
	ctx, ada, direct := t.Context(), users["ada"], comms.Conversation("ada", "bob")
	postAll(t, ada, direct, "between us")
	upload, err := ada.Upload(ctx, client.Upload{Room: direct, Name: "plan.txt", Content: strings.NewReader("the plan")})
	if err == nil {
		_, err = ada.PostRecord(upload)
	}
	if err != nil {
		t.Fatal(err)
	}
	file := postAll(t, ada, direct, "see the file") - 1
	notices := func() (seqs []uint64) {
		page, err := ada.History(ctx, comms.History{Room: direct, From: 1, Limit: 100})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range page.Records {
			if r.User == comms.NoticeUser && strings.Contains(r.Content, "operator olga recovered the account bob") {
				seqs = append(seqs, r.Seq)
			}
		}
		return seqs
	}

	var bob *client.Session
	join := func() error { return errors.Join(bob.Join(ctx, direct, nil), bob.Leave(ctx, direct)) }
	for i, way := range []struct {
		name, router string
		read         func() error
	}{
		{"history", c.router, func() error { return errorOf(bob.History(ctx, comms.History{Room: direct, From: 1, Limit: 1})) }},
		{"search", c.router, func() error { return errorOf(bob.Search(ctx, comms.SearchRoom{Room: direct, Text: "us", Limit: 1})) }},
		{"download", c.router, func() error { return errorOf(bob.Download(ctx, direct, file, io.Discard, nil)) }},
		{"token", c.router, func() error { return readWithToken(ctx, bob, direct) }},
		{"relayed join", c.relay, join},
		{"join", c.router, join},
	} {
		recovery, err := chat.Admin{Session: users["olga"]}.Run(ctx, "recover bob yes")
		if err != nil {
			t.Fatal(err)
		}
		bob, err = client.Connect(ctx, client.Options{Routers: []string{way.router}, User: "bob", Key: newKey(t), Claim: true, Code: recovery.Code})
		if err != nil {
			t.Fatal(err)
		}
		defer bob.Close()
		drainEvents(bob)
		if got := len(notices()); got != i {
			t.Fatalf("before the %s: %d notices, want %d", way.name, got, i)
		}
		for range 2 {
			if err := way.read(); err != nil {
				t.Fatalf("%s: %v", way.name, err)
			}
			if got := len(notices()); got != i+1 {
				t.Fatalf("after the %s: %d notices, want %d", way.name, got, i+1)
			}
		}
	}

	before := notices()
	for attempt, err := range map[string]error{
		"delete":           bob.Delete(ctx, direct, before[0]),
		"delete as ada":    ada.Delete(ctx, direct, before[0]),
		"edit":             bob.Edit(ctx, direct, before[0], "hello"),
		"reset":            bob.SetFact(ctx, direct, comms.Fact{Key: "recovered.bob"}),
		"export":           errorOf(bob.Said(ctx, comms.Place{})),
		"start over again": bob.Unclaim(ctx),
	} {
		if _, refused := errors.AsType[*client.RefusedError](err); !refused {
			t.Errorf("%s: got %v, want a rejection", attempt, err)
		}
	}
	if marks, err := bob.Recoveries(ctx); len(marks) != 1 || marks[0].By != "olga" {
		t.Errorf("the device list has %+v, %v", marks, err)
	}
	c.withSecret(t, "user export", "bob")
}

// readWithToken creates a read token for a room, and reads the room's messages with it.
func readWithToken(ctx context.Context, s *client.Session, room string) error {
	hook, err := s.NewHook(ctx, s.User(), room, true)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, hook.Address, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+hook.Secret)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

func TestAdministrationOffersOnlyWhatWorks(t *testing.T) {
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	olga, ctx := registerUsers(t, c.router, "olga")["olga"], t.Context()
	drainEvents(olga)
	c.admin("operator add", "olga")
	run := func(line string) (r chat.AdminResult) {
		t.Helper()
		await(t, "/admin "+line, func() bool {
			var err error
			r, err = chat.Admin{Session: olga}.Run(ctx, line)
			return err == nil
		})
		return r
	}

	t.Log("a deleted default room does not block the others")
	c.must(errors.Join(olga.Create(ctx, "old", ""), olga.Create(ctx, "new", "")))
	run("rooms old")
	await(t, "the default room", func() bool { return olga.Server().DefaultRooms == "old" })
	c.must(olga.SetFact(ctx, "old", comms.Fact{Key: comms.FactClosed, Value: "yes"}))
	if got, want := run("rooms old, new").Notice, "New users also start in #new."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	t.Log("/bot create does not rename an existing bot")
	out, err := linkDeviceThatMayFail(t, pxBinary(), c.router, olga)("/bot create helpbot Help\n/bot create helpbot Deploys\n",
		"client", "--router", c.router, "--user", "olga", "--room", "general")
	if !strings.Contains(out, "you already have a bot named helpbot") {
		t.Errorf("got %q, %v; want a rejection", out, err)
	}

	t.Log("invitations return when a temporary closure ends")
	c.admin("registration", "closed")
	await(t, "the end of invitations", func() bool { return olga.Server().CannotInvite })
	c.admin("registration", "invited")
	c.admin("registration", "--for", "2s", "closed")
	await(t, "the previous policy", func() bool { return run("policy").Policy.Name == "invited" && !olga.Server().CannotInvite })
	run("invitations create")
}
