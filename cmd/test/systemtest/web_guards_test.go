package systemtest

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"
)

// awaitWebMetric waits until the gateway's monitoring port reports a value.
func awaitWebMetric(t *testing.T, gateway *process, name string, value int) {
	t.Helper()
	await(t, fmt.Sprint(name, " to be ", value), func() bool {
		_, text := request(t, "GET", "http://"+gateway.addr("http")+"/metrics", "", "")
		return strings.Contains(text+"\n", fmt.Sprintf("\n%s %d\n", name, value))
	})
}

func TestWebLimitsSessionsPerAddress(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	const office, home = "192.0.2.1", "198.51.100.1"
	for name, test := range map[string]struct {
		flags string
		from  []string // X-Forwarded-For of each page
		want  string   // + for each admitted page, - for each rejected one
	}{
		"header from others is ignored": {"--limit-exempt off --trusted-proxy 10.0.0.1", []string{office, home, "192.0.2.2", ""}, "++--"},
		"named proxy":                   {"--trusted-proxy 127.0.0.1", []string{office, office, office, home, home, "192.0.2.2"}, "++-++-"},
		"forged entries":                {"--trusted-proxy 127.0.0.1", []string{home, "127.0.0.1, " + home, office + ", " + home}, "++-"},
		"IPv6 network":                  {"--trusted-proxy 127.0.0.1", []string{"2001:db8::1", "2001:db8::2", "2001:db8::3", "2001:db8:1::1"}, "++-+"},
		"exempt office":                 {"--trusted-proxy 127.0.0.1 --limit-exempt " + office, []string{office, office, office, office, office}, "++++-"},
	} {
		t.Run(name, func(t *testing.T) {
			gateway := startWeb(t, c.dir, c.router, strings.Fields("--max-sessions 4 --http 127.0.0.1:0 "+test.flags)...)
			var got string
			var pages []*simulatedPage
			for _, from := range test.from {
				p, first := openSimulatedPage(t, gateway.addr("url"), "", "", from)
				got, pages = got+map[bool]string{true: "+", false: "-"}[first.Refused == ""], append(pages, p)
			}
			if got != test.want {
				t.Fatalf("admitted %s, want %s", got, test.want)
			}
			awaitWebMetric(t, gateway, "px_web_rejected_sessions_total", strings.Count(got, "-"))
			pages[0].conn.CloseNow()
			awaitWebMetric(t, gateway, "px_web_sessions", strings.Count(got, "+")-1)
			if _, first := openSimulatedPage(t, gateway.addr("url"), "", "", test.from[0]); first.Refused != "" {
				t.Errorf("after a page was closed: %s", first.Refused)
			}
		})
	}
}

func TestWebRejectsForeignHostAndOrigin(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	gateway := startWeb(t, c.dir, c.router, "--url", "http://chat.test", "--http", "127.0.0.1:0")
	for _, test := range []struct {
		method, path, host, origin string
		want                       int
	}{
		{"GET", "/", "chat.test", "", http.StatusOK},
		{"GET", "/", "rebound.test", "", http.StatusMisdirectedRequest},
		{"GET", "/live", "chat.test", "http://chat.test", http.StatusSwitchingProtocols},
		{"GET", "/live", "rebound.test", "http://rebound.test", http.StatusMisdirectedRequest},
		{"GET", "/live", "chat.test", "http://other.test", http.StatusForbidden},
		{"POST", "/signout", "chat.test", "http://other.test", http.StatusForbidden},
	} {
		r, err := http.NewRequestWithContext(t.Context(), test.method, "http://"+gateway.addr("web")+test.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		if r.Host = test.host; test.path == "/live" {
			r.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}, "Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"AAAAAAAAAAAAAAAAAAAAAA=="}}
		}
		r.Header.Set("Origin", test.origin)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if response.Body.Close(); response.StatusCode != test.want {
			t.Errorf("%+v: got %s", test, response.Status)
		}
	}
	awaitWebMetric(t, gateway, "px_web_rejected_hosts_total", 2)
	awaitWebMetric(t, gateway, "px_web_rejected_origins_total", 2)
	if _, err := exec.LookPath("promtool"); err == nil {
		_, metrics := request(t, "GET", "http://"+gateway.addr("http")+"/metrics", "", "")
		check := exec.Command("promtool", "check", "metrics")
		check.Stdin = strings.NewReader(strings.TrimSpace(metrics) + "\n")
		if out, err := check.CombinedOutput(); err != nil {
			t.Errorf("promtool: %v\n%s", err, out)
		}
	}
}

// TestWebUserTextIsInert also fails on any violation of the Content Security Policy; see startChromium.
func TestWebUserTextIsInert(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	const markup = `<img src=x onerror="window.ran=1"><script>window.ran=1</script>` + "\u202e\u2067" + `</p><i class="injected" style="color:red">`
	browser := startChromium(t)
	mallory := connectTo(t, "web-mallory", c.router)
	drainEvents(mallory)
	if err := mallory.Create(t.Context(), "web-inert", "topic "+markup); err != nil {
		t.Fatal(err)
	}
	url := startWeb(t, c.dir, c.router).addr("url")
	p := browser.newBrowser().open(url + "/#web-inert")
	check := func(where string) {
		t.Helper()
		for _, problem := range []string{
			`window.ran`,
			`$$('.injected, img[src=x], [onerror], [onclick], body script').length`,
			`$$('a').some(a => !/^https?:$/.test(a.protocol))`,
			`/[\u202a-\u202e\u2066-\u2069]/.test(document.title + $('#chat').innerHTML + $('#panel').innerHTML + $('#login-error').innerHTML)`,
		} {
			if p.eval("!!("+problem+")") != "false" {
				t.Errorf("%s: %s is true", where, problem)
			}
		}
	}

	p.submitLogin("<i class=injected>\u202e")
	p.await("$('#login-error').textContent")
	check("rejected name")
	p.eval("$('#name').value = ''")
	p.submitLogin("web-victim")
	p.see("#header", "<img src=x")
	postAll(t, mallory, "web-inert", "web-victim "+markup, "/me "+markup, "`"+markup+"`", "*"+markup+"*", "```\n"+markup+"\n```",
		"javascript:window.ran=1 JaVaScRiPt://example.org/%0Awindow.ran=1 data:text/html,x [click](javascript:window.ran=1)",
		`https://example.org/"onclick="window.ran=1 https://example.org/`+"\u202egpj.exe", "last "+markup)
	p.see("#rows", "last <img src=x")
	check("messages")

	p.press("ArrowUp", withShift)
	p.press("r", 0)
	p.say("a reply")
	p.see(".quote", "last <img")
	check("reply")
	for _, dialog := range [][2]string{{"#header h1 button", "Leave room"}, {"nav [data-panel=rooms]", "topic <img"}, {"nav [data-panel=mentions]", "<img src=x"}} {
		p.click(dialog[0], "")
		p.see("dialog, #search", dialog[1])
		check(dialog[0])
		p.press("Escape", 0)
	}
}
