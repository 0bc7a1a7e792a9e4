package systemtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

const giteaPassword = "correct-horse-1"

// gitea is a provider whose organization acme has the members ada and bob. ada is also in its team admins.
type gitea struct {
	*provider
	clientID string
}

// TestSoakSignOnWithGitea follows the manual's settings for Gitea. GITEA names the program, unless it is in PATH.
func TestSoakSignOnWithGitea(t *testing.T) {
	testlevel.Soak(t)
	g, dir, home := startGitea(t), t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	flags := []string{
		"--url", g.web, "--oidc-issuer", g.issuer, "--oidc-client-id", g.clientID, "--oidc-client-secret-file", g.secretFile,
		"--oidc-scopes", "openid profile email groups", "--oidc-allow", "groups=acme", "--oidc-operator", "groups=acme:admins",
	}
	check := append([]string{"web", "--check-config", "--data", dir}, flags...)
	awaitOutput(t, home, 0, "is valid", check...)
	awaitOutput(t, home, 0, "invalid client secret", append(check, "--oidc-client-secret-file", secretFile(t))...)
	awaitOutput(t, home, exitFailed, "rejects --oidc-client-id", append(check, "--oidc-client-id", "other")...)
	startWeb(t, dir, router, append(flags, "--listen", strings.TrimPrefix(g.web, "http://"))...)

	if _, result := g.signInAs("eve"); !strings.Contains(result, "--oidc-allow does not admit") {
		t.Errorf("a user outside the organization: got %s", result)
	}
	var bob ssoBrowser
	for _, name := range []string{"ada", "bob"} {
		browser, result := g.signInAs(name)
		if result != signedIn {
			t.Fatalf("%s: got %s", name, result)
		}
		browser.awaitUser(g.web, name)
		bob = browser
	}
	users := awaitOutput(t, home, 0, "operator", "user", "list", "--data", dir)
	if !regexp.MustCompile(`(?m)^ada .*operator`).MatchString(users) || strings.Count(users, "operator") != 1 {
		t.Errorf("only ada should be an operator:\n%s", users)
	}

	// The manual describes these two responses to a request for a new login.
	response, _ := bob.do(g.web+"/sso?switch", nil)
	bob.do(response.Header.Get("Location"), nil)
	if result := bob.finish(g.web, "", ""); result != signedIn {
		t.Errorf("Gitea no longer reuses its session: got %s", result)
	}
	g.call("PATCH", "/admin/users/bob", `{"login_name":"bob","prohibit_login":true}`)
	if response, _ = bob.do(g.web+"/sso?switch", nil); response.Header.Get("Location") != "" {
		t.Error("a user whose sign-in is disabled returns from Gitea")
	}
}

func startGitea(t *testing.T) gitea {
	program := cmp.Or(os.Getenv("GITEA"), "gitea")
	requireProgram(t, program)
	dir, err := os.MkdirTemp("", "gitea") // Other users cannot enter t.TempDir.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	addr, config := freeAddr(t), filepath.Join(dir, "app.ini")
	g := gitea{provider: &provider{t: t, issuer: "http://" + addr, web: "http://" + freeAddr(t), secretFile: filepath.Join(dir, "secret")}}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	host, port, _ := net.SplitHostPort(addr)
	const settings = "WORK_PATH=%s\n[server]\nHTTP_ADDR=%s\nHTTP_PORT=%s\nROOT_URL=%s/\nDISABLE_SSH=true\nOFFLINE_MODE=true\n" +
		"[database]\nDB_TYPE=sqlite3\n[security]\nINSTALL_LOCK=true\n[cron.update_checker]\nENABLED=false\n"
	must(os.WriteFile(config, fmt.Appendf(nil, settings, dir, host, port, g.issuer), 0o600))
	var user *syscall.Credential
	if os.Getuid() == 0 { // Gitea does not run as root.
		user = &syscall.Credential{Uid: 65534, Gid: 65534}
		must(os.Chown(dir, 65534, 65534))
		must(os.Chown(config, 65534, 65534))
	}
	command := func(args string) *exec.Cmd {
		cmd := exec.Command(program, append(strings.Fields(args), "--config", config)...)
		cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "PATH=/usr/bin:/bin"}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user, Pdeathsig: syscall.SIGKILL}
		return cmd
	}
	for _, args := range []string{
		"migrate", "admin user create --admin --username boss --email boss@example.org --password " + giteaPassword,
	} {
		if out, err := command(args).CombinedOutput(); err != nil {
			t.Fatalf("gitea %s: %v\n%s", args, err, out)
		}
	}
	server := command("web")
	must(server.Start())
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
	})
	awaitListening(t, addr)

	for _, name := range []string{"ada", "bob", "eve"} {
		const user = `{"username":%q,"email":"%[1]s@example.org","password":%q,"must_change_password":false}`
		g.call("POST", "/admin/users", fmt.Sprintf(user, name, giteaPassword))
	}
	g.call("POST", "/orgs", `{"username":"acme"}`)
	for team, member := range map[string]string{"admins": "ada", "staff": "bob"} {
		created := g.call("POST", "/orgs/acme/teams", fmt.Sprintf(`{"name":%q,"permission":"read","units":["repo.code"]}`, team))
		g.call("PUT", fmt.Sprintf("/teams/%d/members/%s", created.ID, member), "")
	}
	const application = `{"name":"px","confidential_client":true,"redirect_uris":["%s/sso/callback"]}`
	client := g.call("POST", "/user/applications/oauth2", fmt.Sprintf(application, g.web))
	must(os.WriteFile(g.secretFile, []byte(client.ClientSecret), 0o600))
	g.clientID = client.ClientID
	return g
}

// giteaObject has those fields of Gitea's responses that the test needs.
type giteaObject struct {
	ID           int
	ClientID     string `json:"client_id"`
	ClientSecret string `json:"client_secret"`
}

// call makes a request to Gitea's API as its administrator.
func (g gitea) call(method, path, body string) (object giteaObject) {
	g.t.Helper()
	r, err := http.NewRequestWithContext(g.t.Context(), method, g.issuer+"/api/v1"+path, strings.NewReader(body))
	if err != nil {
		g.t.Fatal(err)
	}
	r.SetBasicAuth("boss", giteaPassword)
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		g.t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		g.t.Fatalf("%s %s: %s", method, path, response.Status)
	}
	json.NewDecoder(response.Body).Decode(&object) //nolint:errcheck // some responses are empty
	return object
}

var hiddenField = regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)"`)

// signInAs logs in and consents at Gitea in a new browser, and chooses the same username in px.
func (g gitea) signInAs(name string) (b ssoBrowser, result string) {
	g.t.Helper()
	b = g.newBrowser()
	submit := func(path, page string, form url.Values) (*http.Response, string) {
		for _, field := range hiddenField.FindAllStringSubmatch(page, -1) {
			form.Set(field[1], field[2])
		}
		return b.do(g.issuer+path, form)
	}
	_, page := b.do(g.web+"/sso", nil)
	_, page = submit("/user/login", page, url.Values{"user_name": {name}, "password": {giteaPassword}})
	response, page := submit("/login/oauth/grant", page, url.Values{"granted": {"true"}})
	if response.Header.Get("Location") == "" {
		g.t.Fatalf("Gitea does not send %s back: %s\n%s", name, response.Status, page)
	}
	b.do(response.Header.Get("Location"), nil)
	return b, b.finish(g.web, name, "")
}
