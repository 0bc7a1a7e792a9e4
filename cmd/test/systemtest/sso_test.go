package systemtest

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

var deviceCode = regexp.MustCompile(`\w{4}-\w{4}-\w{4}`)

// TestLongSingleSignOn begins each sign-in at one gateway, and ends it at another.
func TestLongSingleSignOn(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	p := startProvider(t, map[string]*providerUser{
		"1": employee("ada", "admins"), "2": employee("ada"), "3": {Email: "eve@example.com", Groups: []string{"guests"}}, "4": employee("bob"),
	})
	dir, home := t.TempDir(), t.TempDir()
	nodes := []*process{startShard(t, dir, "s1"), startRouter(t, dir)}
	router := nodes[1].addr("client")
	nodes = append(nodes, p.startWeb(dir, router), startWeb(t, dir, router, p.flags("--log-level", "debug")...))
	other := "http://" + nodes[3].addr("web")
	run := func(code int, want, line string) string {
		t.Helper()
		return awaitOutput(t, home, code, want, append(strings.Fields(line), "--router", router, "--data", dir)...)
	}
	expect := func(what, got, want string) {
		t.Helper()
		if !strings.Contains(got, want) {
			t.Fatalf("%s: got %s, want %q", what, got, want)
		}
	}

	check := append([]string{"web", "--check-config", "--data", dir}, p.flags()...)
	awaitOutput(t, home, 0, "is valid", check...)
	awaitOutput(t, home, exitFailed, "the secret in --oidc-client-secret-file", append(check, "--oidc-client-secret-file", secretFile(t))...)
	awaitOutput(t, home, exitFailed, "must be identical", append(check, "--oidc-issuer", p.issuer+"/")...)

	expect("a user outside the group", p.newBrowser().signIn(other, "3"), `--oidc-allow does not admit eve@example.com: the claim "groups" is ["guests"]`)
	expect("an unknown user", p.newBrowser().signIn(other, "9"), "access_denied")
	victim := p.newBrowser()
	victim.authenticate("4")
	victim.do(other+p.newBrowser().authenticate("2"), nil)
	expect("another browser's callback", victim.finish(other, "", ""), "another browser")

	victim.signIn(other, "4")
	victim.do(other+"/sso/finish", url.Values{"cancel": {"yes"}})
	expect("a cancelled sign-in", victim.finish(other, "bob", ""), "has expired")

	// The next sign-in of that browser requires a new login. The redirect loses that demand, as if the provider ignored it.
	p.change(providerChange{Clock: 1800})
	follow := victim.client.CheckRedirect
	victim.client.CheckRedirect = func(next *http.Request, via []*http.Request) error {
		next.URL.RawQuery = strings.NewReplacer("prompt=login", "", "max_age=", "max_age=99").Replace(next.URL.RawQuery)
		return follow(next, via)
	}
	expect("a reused login", victim.signIn(other, "4"), "auth_time")
	victim.client.CheckRedirect = follow
	expect("a new login", victim.signIn(other, "4"), "bob@example.org")

	awaitOutput(t, home, 0, "", "user", "register", "--router", router, "ada")
	namesake, ada := p.newBrowser(), p.newBrowser()
	expect("a new identity", namesake.signIn(other, "2"), "<b>ada</b> already exists")
	expect("a taken name", namesake.finish(other, "ada", ""), "registered to another user")
	expect("a wrong code", namesake.finish(other, "ada", comms.NewDeviceCode()), "code is wrong")
	expect("another name", namesake.finish(other, "Ada-2", ""), signedIn)
	namesake.awaitUser(other, "ada-2")
	ada.signIn(other, "1")
	code := deviceCode.FindString(awaitOutput(t, home, 0, "", "device", "add", "--router", router, "ada"))
	expect("the owner's code", ada.finish(other, "ada", code), signedIn)
	awaitOutput(t, home, 0, "operator", "user", "list", "--data", dir)

	for _, clock := range []int{120, -120} {
		p.change(providerChange{Clock: clock, Rotate: true, Users: map[string]*providerUser{"1": employee("lovelace")}})
		ada = p.newBrowser()
		expect("a new key, e-mail address and clock", ada.signIn(other, "1"), signedIn)
		ada.awaitUser(other, "ada")
	}
	run(0, "ada lovelace@example.org", "sso")
	run(0, "revoked the operator role of ada", "audit")

	invitation := deviceCode.FindString(run(0, "", "invite"))
	run(0, "required every", "sso require --web-url "+p.web)
	run(0, "", "registration open")
	run(exitFailed, "px sso off", "access public")
	run(0, "", "secret rotate")
	bot := deviceCode.FindString(run(0, "", "sso exempt datebot"))
	awaitOutput(t, home, 0, "", "user", "register", "--router", router, "--code", bot, "datebot")
	checkRequirement := func(shard *process) {
		t.Helper()
		run(exitFailed, "has no invitations", "invite")
		awaitOutput(t, home, exitFailed, "open your invitation link", "user", "register", "--router", router, "--code", invitation, "mia")
		checkStrangerCommands(t, router, comms.Hello{Version: comms.Version}, comms.Hello{Version: comms.Version, User: "mia"})
		checkStrangerCommands(t, shard.addr("client"))
	}
	checkRequirement(nodes[0])
	shown, err := sshWithCode(t, startGateway(t, &cluster{dir: dir, router: router}), "mia", invitation)
	if err == nil || !strings.Contains(shown, p.web+"/sso?device") {
		t.Errorf("SSH with an invitation: got %q, %v", shown, err)
	}
	bob := p.newBrowser()
	bob.signIn(other, "4")
	expect("a new user without an invitation", bob.finish(other, "bob", ""), signedIn)

	secrets := append(p.change(providerChange{Users: map[string]*providerUser{"4": nil}}), clientSecret)
	expect("a removed user", p.newBrowser().signIn(other, "4"), "access_denied")

	p.kill()
	nodes[2].kill()
	nodes = append(nodes, p.startWeb(dir, router))
	bob.awaitUser(p.web, "bob")
	expect("the provider is down", p.newBrowser().signIn(p.web, "4"), "cannot read the configuration of the provider at --oidc-issuer")
	awaitOutput(t, home, 0, "", "send", "--router", router, "--user", "datebot", "--room", "general", "still here")

	mustPx(t, 0, "export", "--data", dir, filepath.Join(dir, "backup.jsonl"))
	checkNoSecrets(t, secrets, dir, nodes)
	dir = restoreWithNewSecret(t, dir)
	shard := startShard(t, dir, "s1")
	router = startRouter(t, dir).addr("client")
	checkRequirement(shard)
	run(0, "bob bob@example.org expires", "sso")
	run(0, "not required", "sso off")
	run(0, "access: private", "access")
}

// checkNoSecrets fails the test if a file below dir or a node's log has one of the secrets.
func checkNoSecrets(t *testing.T, secrets []string, dir string, nodes []*process) {
	if len(secrets) < 10 {
		t.Fatalf("the provider reports only %d secrets", len(secrets))
	}
	check := func(where string, content []byte) {
		for _, secret := range secrets {
			if bytes.Contains(content, []byte(secret)) {
				t.Errorf("%s has %s", where, secret)
			}
		}
	}
	for _, node := range nodes {
		check("a log", []byte(node.log()))
	}
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path) // Directories have no content, and temporary files vanish.
		check(path, content)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestLongSignOnIsRepeatedAfterInvalidScope uses a provider that rejects the scope "groups", as Keycloak does unless the
// scope is assigned to the client.
func TestLongSignOnIsRepeatedAfterInvalidScope(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	p, dir := startProvider(t, map[string]*providerUser{"1": employee("ada", "admins")}), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	gateway := p.startWeb(dir, router)
	signIn := func() (b ssoBrowser, result string) {
		b = p.newBrowser()
		callback := b.authenticate("1")
		if !strings.Contains(callback, "error=invalid_scope") {
			t.Fatalf("got the callback %s, want invalid_scope", callback)
		}
		response, _ := b.do(p.web+callback, nil)
		if response.StatusCode == http.StatusOK { // the provider's login page
			response, _ = b.do(response.Request.URL.String()+"?user=1", nil)
		}
		b.do(response.Header.Get("Location"), nil)
		return b, b.finish(p.web, "ada", "")
	}

	p.change(providerChange{RejectedScope: "openid"})
	if _, got := signIn(); !strings.Contains(got, "invalid_scope") {
		t.Errorf("after a second rejection: got %s, want the provider's error", got)
	}
	p.change(providerChange{RejectedScope: "groups"})
	ada, got := signIn()
	if got != signedIn {
		t.Fatalf("got %s", got)
	}
	ada.awaitUser(p.web, "ada")
	awaitLog(t, gateway, "--oidc-scopes")
	awaitOutput(t, t.TempDir(), 0, "operator", "user", "list", "--data", dir)
}
