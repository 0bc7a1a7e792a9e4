package systemtest

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// lastBeforeExternals is the last release that would give an external account full access.
const lastBeforeExternals = "1f0ee72c"

// previous returns a command of that release.
func (team *externalTeam) previous(args ...string) *exec.Cmd {
	px := released.Px(team.t, lastBeforeExternals) // The build may outlast a context.
	cmd := exec.CommandContext(testContext(team.t), px, args...)
	cmd.Env = append(os.Environ(), "HOME="+team.home, "XDG_STATE_HOME="+team.home, "XDG_CONFIG_HOME="+team.home)
	return cmd
}

func (team *externalTeam) startPrevious(args ...string) *process {
	team.t.Helper()
	limited := team.previous(append(args, "--data", team.dir, "--listen", "127.0.0.1:0")...)
	cmd := exec.Command(limited.Path, limited.Args[1:]...) // A server must outlast the time limit of a command.
	cmd.Env = limited.Env
	p, err := launch(team.t, cmd)
	if err != nil {
		team.t.Fatal(err, p.log())
	}
	return p
}

func (team *externalTeam) expectVersion(want int) {
	team.t.Helper()
	log, err := app.OpenLog(app.Config{Data: team.dir})
	team.must(err)
	defer log.Close()
	if got, err := log.Version(team.t.Context()); got != want {
		team.t.Fatalf("got the storage version %d, %v, want %d", got, err, want)
	}
}

// TestLongExternalAccountsKeepTheLastReleaseOut upgrades a cluster, whose steps build on each other.
func TestLongExternalAccountsKeepTheLastReleaseOut(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	team := startExternalTeam(t)
	oldWeb := team.startPrevious("web", "--router", team.addr()).addr("url")
	oldSSH := team.startPrevious("ssh", "--router", team.addr()).addr("ssh")
	team.checkUpgrade()
	team.checkPreviousGateways(oldWeb, oldSSH)
	team.checkPreviousClient()

	export := filepath.Join(t.TempDir(), "rooms.jsonl")
	mustPx(t, 0, "export", "--data", team.dir, export)
	for _, args := range [][]string{
		{"shard", "--name", "old", "--data", team.dir, "--gossip", "127.0.0.1:0"}, {"import", "--data", t.TempDir(), export},
	} {
		if _, errs, code := runCommand(team.previous(args...)); code == 0 || !strings.Contains(errs, fmt.Sprint(" ", roomlog.Version7)) {
			t.Errorf("px %s of the last release: got %d, %s, want a rejection of the version", args[0], code, errs)
		}
	}
}

// checkUpgrade creates the first external invitation, beside older nodes and then without them.
func (team *externalTeam) checkUpgrade() {
	team.expectVersion(roomlog.Version5)
	limit := team.operate(0, "MB", "file-limit")
	for _, node := range []string{"router --http=", "shard"} {
		old := team.startPrevious(append(strings.Fields(node), "--name", "old"+node[:1], "--gossip", "127.0.0.1:0")...)
		// An older shard that owns the accounts rejects the unknown action.
		for _, line := range []string{"invite --external --room " + sharedRoom, "user demote --yes mia"} {
			await(team.t, "the rejection of "+line, func() bool {
				out := team.operate(exitFailed, "", line)
				return strings.Contains(out, "older version") || strings.Contains(out, "unknown account action")
			})
		}
		team.expectVersion(roomlog.Version5)
		old.kill()
	}
	team.operate(0, "", "invite --external --room "+sharedRoom)
	team.expectVersion(roomlog.Version7)
	// A new router has read the new version, whose default limit is higher.
	router := startRouter(team.t, team.dir)
	defer router.kill()
	awaitOutput(team.t, team.home, 0, strings.TrimSpace(limit), "file-limit", "--router", router.addr("client"), "--data", team.dir)
}

// checkPreviousGateways demotes a user who is logged in at older gateways.
func (team *externalTeam) checkPreviousGateways(web, sshAddr string) {
	t := team.t
	const rejection = "does not support external accounts"
	dan := team.register("dan", deviceCode.FindString(team.operate(0, "", "invite")))
	cookie, _, page := team.signInToWeb(web, dan, publicRoom, marker+"text")
	gateway := &accessCluster{t: t, ssh: sshAddr, signers: map[string]ssh.Signer{"dan": newSSHSigner(t)}}
	conn, err := gateway.dialSSH("dan", team.newDeviceCode(dan))
	team.must(err)
	defer conn.Close()
	session, err := conn.NewSession()
	team.must(err)
	var followed syncBuffer
	session.Stdout, session.Stderr = &followed, &followed
	team.must(session.Start("tail " + publicRoom))
	await(t, "the room over SSH", func() bool {
		postAll(t, team.olga, publicRoom, "are-you-there")
		sleep(t.Context(), 100*time.Millisecond)
		return strings.Contains(followed.String(), "are-you-there")
	})

	team.operate(0, "", "user demote --yes dan")
	readFramesUntil(t, page, "", rejection)
	defer context.AfterFunc(testContext(t), func() { conn.Close() })()
	if err := session.Wait(); err == nil || !strings.Contains(followed.String(), rejection) {
		t.Errorf("the SSH session ended with %v after %s", err, followed.String())
	}

	for user, cookie := range map[string]string{"dan": cookie, "eve " + team.invite(team.olga, sharedRoom): "px=" + rand.Text()} {
		page, first := openSimulatedPageWithCookie(t, web, cookie, user, publicRoom, "")
		checkNoMarker(t, "an older web gateway", readFramesUntil(t, page, fmt.Sprintf("%+v", first.Page), rejection))
	}
	if err := gateway.overSSH("dan", "rooms"); err == nil {
		t.Error("an older SSH gateway has logged an external user in")
	}
}

// checkPreviousClient records what the older client of an external user receives. Clients move between routers,
// so a relay behind the recording proxy replaces the team's router.
func (team *externalTeam) checkPreviousClient() {
	t := team.t
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	team.must(err)
	defer proxy.Close()
	public, relay := proxy.Addr().String(), freeAddr(t)
	team.olga.Close()
	team.router.kill()
	team.startRouter("--listen", relay, "--public", public, "--http=")
	unrecorded := func(ctx context.Context, _ string) (net.Conn, error) { return tlsconn.Dial(ctx, relay, nil) }
	team.retry(func() (err error) {
		team.olga, err = client.Connect(testContext(t), client.Options{
			Routers: []string{relay}, FixedRouters: true, EventBuffer: -1, User: "olga", Key: team.key("olga"), Dial: unrecorded,
		})
		return err
	})
	defer team.olga.Close()
	var received syncBuffer
	go forwardConns(proxy, func() (net.Conn, error) {
		nc, err := net.Dial("tcp", relay)
		return tappedConn{nc, &received}, err
	})
	code := team.invite(team.olga, sharedRoom)
	team.retry(func() error {
		return team.previous("user", "register", "--router", public, "--code", code, "fay").Run()
	})
	login := []string{"--router", public, "--user", "fay"}
	screen := newTerminal(t).open("old", 100, 30, fmt.Sprint(
		"XDG_STATE_HOME=", team.home, " exec ", released.Px(t, lastBeforeExternals),
		" client --room ", sharedRoom, " ", strings.Join(login, " "),
	))
	screen.seeText(sharedText)
	team.attract("fay")
	postAll(t, team.olga, sharedRoom, "that-is-all")
	checkNoMarker(t, "the screen", screen.seeText("that-is-all"))
	for line, want := range map[string]int{
		"tail --no-follow " + sharedRoom: 0, "send --room " + sharedRoom + " hello": 0, "search " + sharedRoom + " aboard": 0,
		"tail --no-follow " + publicRoom: exitFailed, "tail --no-follow " + staffRoom: exitFailed,
		"search " + publicRoom + " text": exitFailed, "rooms": exitFailed, "status": exitFailed, "create new": exitFailed,
		fmt.Sprint("get ", publicRoom, " ", team.fileSeqs[publicRoom]): exitFailed,
	} {
		args := strings.Fields(line)
		out, errs, code := runCommand(team.previous(append(append(args[:1:1], login...), args[1:]...)...))
		if code != want {
			t.Errorf("px %s: got status %d, %s, want %d", line, code, errs, want)
		}
		checkNoMarker(t, "px "+line, out+errs)
	}
	if !strings.Contains(received.String(), sharedText) {
		t.Error("the recording lacks the client's own room")
	}
	checkNoMarker(t, "the older client", received.String())
}
