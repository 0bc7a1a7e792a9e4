package systemtest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestGatewayIsReadyOnlyWhileItCanServe(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
	base := "http://" + startWeb(t, dir, router.addr("client"), "--http", "127.0.0.1:0").addr("http")
	awaitReadiness := func(wantStatus int, want string) {
		t.Helper()
		await(t, "/readyz to report "+want, func() bool {
			status, body := request(t, "GET", base+"/readyz", "", "")
			return status == wantStatus && strings.Contains(body, want)
		})
	}
	awaitReadiness(http.StatusOK, "ready")
	shard.kill()
	awaitReadiness(http.StatusServiceUnavailable, "no shard")
	router.kill()
	awaitReadiness(http.StatusServiceUnavailable, "refused")
	if status, _ := request(t, "GET", base+"/healthz", "", ""); status != http.StatusOK {
		t.Errorf("/healthz: got status %d, want 200", status)
	}
}

func TestLongWebExplainsAProxyWithoutWebSockets(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	addr := freeAddr(t)
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(p *httputil.ProxyRequest) {
		p.SetURL(&url.URL{Scheme: "http", Host: addr})
		p.Out.Header.Del("Upgrade")
	}})
	defer proxy.Close()
	gateway := start(t, "web", "--data", c.dir, "--router", c.router, "--listen", addr, "--url", proxy.URL)
	p := startChromium(t).newBrowser().open(proxy.URL)
	p.submitLogin("web-blocked")
	p.see("#login-error", "blocks the chat connection")
	awaitLog(t, gateway, "does not pass WebSockets")
	if _, errs, _ := pxWithDefaultTimeout("rooms", "--router", proxy.URL); !strings.Contains(errs, "Upgrade header") {
		t.Errorf("px rooms: got %s", errs)
	}
}

func TestComposeFileHasAValidCommand(t *testing.T) {
	t.Parallel()
	command := findInSource(t, `command: (.*)`, "resources/package/compose.yaml")
	mustPx(t, 0, append(strings.Fields(command[0]), "--web-url", "https://chat.example.org", "--data", t.TempDir(), "--check-config")...)
}
