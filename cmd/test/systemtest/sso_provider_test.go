package systemtest

import (
	"bytes"
	"encoding/json"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	// oidcProvider is a certified OpenID Connect provider, which npm downloads for the tests.
	oidcProvider = "oidc-provider@9.17.0"
	clientSecret = "client/secret+with=signs"
)

// provider is a running testdata/oidc/provider.mjs, whose only client is a gateway at web.
type provider struct {
	*process
	t           *testing.T
	issuer, web string
	secretFile  string
}

// providerChange is a request to the provider's /control.
type providerChange struct {
	Users  map[string]*providerUser `json:"users,omitempty"`
	Clock  int                      `json:"clock,omitempty"`
	Rotate bool                     `json:"rotate,omitempty"`

	RejectedScope string `json:"rejectedScope,omitempty"`
}

type providerUser struct {
	Username string   `json:"preferred_username,omitempty"`
	Name     string   `json:"name,omitempty"`
	Email    string   `json:"email,omitempty"`
	Groups   []string `json:"groups"`
}

// employee returns a user in the group staff, and in further ones.
func employee(name string, groups ...string) *providerUser {
	return &providerUser{Username: name, Email: name + "@example.org", Groups: append(groups, "staff")}
}

func startProvider(t *testing.T, users map[string]*providerUser) *provider {
	dir, addr := installFromNPM(t, oidcProvider), freeAddr(t)
	p := &provider{t: t, issuer: "http://" + addr, web: "http://" + freeAddr(t), secretFile: filepath.Join(dir, "secret")}
	err := os.CopyFS(dir, os.DirFS("testdata/oidc"))
	if err == nil {
		err = os.WriteFile(p.secretFile, []byte("\ufeff"+clientSecret+"\r\n"), 0o600)
	}
	if err == nil {
		_, port, _ := net.SplitHostPort(addr)
		p.process, _, err = spawn(t, exec.Command("node", filepath.Join(dir, "provider.mjs"), port, p.web+"/sso/callback", clientSecret))
	}
	if err != nil {
		t.Fatal(err)
	}
	await(t, "the provider", func() bool {
		conn, err := net.Dial("tcp", addr)
		return err == nil && conn.Close() == nil
	})
	p.change(providerChange{Users: users})
	return p
}

// change returns all tokens and codes that the provider has issued.
func (p *provider) change(c providerChange) (issued []string) {
	p.t.Helper()
	body, _ := json.Marshal(c)
	_, answer := request(p.t, "POST", p.issuer+"/control", "", string(body))
	if err := json.Unmarshal([]byte(answer), &issued); err != nil {
		p.t.Fatalf("%v: %s", err, answer)
	}
	return issued
}

// flags returns the flags of a gateway that uses the provider.
func (p *provider) flags(more ...string) []string {
	return append([]string{
		"--url", p.web, "--oidc-issuer", p.issuer, "--oidc-client-id", "px", "--oidc-client-secret-file", p.secretFile,
		"--oidc-allow", "groups=staff", "--oidc-operator", "groups=admins",
	}, more...)
}

// startWeb starts the gateway at the public URL.
func (p *provider) startWeb(dir, router string) *process {
	return startWeb(p.t, dir, router, p.flags("--listen", strings.TrimPrefix(p.web, "http://"))...)
}

// ssoBrowser makes the requests of a browser that signs in. Like a browser, it sends its cookies to every port.
type ssoBrowser struct {
	*provider
	client *http.Client
}

// newBrowser returns a browser that stops at the redirect to the callback.
func (p *provider) newBrowser() ssoBrowser {
	jar, _ := cookiejar.New(nil)
	return ssoBrowser{p, &http.Client{Jar: jar, CheckRedirect: func(next *http.Request, _ []*http.Request) error {
		if strings.HasPrefix(next.URL.String(), p.web) {
			return http.ErrUseLastResponse
		}
		return nil
	}}}
}

// do returns a response and its body as text. It posts the form unless that is nil.
func (b ssoBrowser) do(address string, form url.Values) (*http.Response, string) {
	b.t.Helper()
	r, err := http.NewRequestWithContext(b.t.Context(), "GET", address, strings.NewReader(form.Encode()))
	if err != nil {
		b.t.Fatal(err)
	}
	if form != nil {
		r.Method = "POST"
		r.Header = http.Header{"Origin": {b.web}, "Content-Type": {"application/x-www-form-urlencoded"}}
	}
	response, err := b.client.Do(r)
	if err != nil {
		b.t.Fatal(err)
	}
	defer response.Body.Close()
	var body bytes.Buffer
	if _, err := io.Copy(&body, response.Body); err != nil {
		b.t.Fatal(err)
	}
	return response, html.UnescapeString(body.String())
}

// authenticate begins a sign-in, logs in at the provider if that asks, and returns the path and query of the callback.
func (b ssoBrowser) authenticate(subject string) string {
	b.t.Helper()
	response, _ := b.do(b.web+"/sso", nil)
	if response.StatusCode == http.StatusOK {
		response, _ = b.do(response.Request.URL.String()+"?user="+url.QueryEscape(subject), nil)
	}
	return strings.TrimPrefix(response.Header.Get("Location"), b.web)
}

// signIn ends a sign-in at a gateway, and returns what finish does.
func (b ssoBrowser) signIn(gateway, subject string) string {
	b.t.Helper()
	b.do(gateway+b.authenticate(subject), nil)
	return b.finish(gateway, "", "")
}

const signedIn = "signed in"

// finish submits the form that ends a sign-in, and returns signedIn or the form's HTML. It repeats the request while
// the cluster is busy.
func (b ssoBrowser) finish(gateway, name, code string) (result string) {
	b.t.Helper()
	await(b.t, "the cluster", func() bool {
		var response *http.Response
		if response, result = b.do(gateway+"/sso/finish", url.Values{"name": {name}, "code": {code}}); response.StatusCode == http.StatusNoContent {
			result = signedIn
		}
		return !strings.Contains(result, "The server is not available")
	})
	return result
}

// awaitUser waits until the browser's cookie alone opens an account.
func (b ssoBrowser) awaitUser(gateway, want string) {
	b.t.Helper()
	address, _ := url.Parse(gateway)
	var cookies []string
	for _, c := range b.client.Jar.Cookies(address) {
		cookies = append(cookies, c.String())
	}
	page, frame := openSimulatedPageWithCookie(b.t, gateway, strings.Join(cookies, "; "), "", "", "")
	for frame.Page == nil || frame.Page.Busy {
		var err error
		if frame, err = page.next(); err != nil {
			b.t.Fatal(err)
		}
	}
	if frame.Page.User != want {
		b.t.Errorf("the cookie opens the account %q, want %q", frame.Page.User, want)
	}
}
