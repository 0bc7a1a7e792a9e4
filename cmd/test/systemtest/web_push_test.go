package systemtest

import (
	"cmp"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"positivity-exchange/client"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// pushService is a mock of Mozilla's push service, for one Firefox.
type pushService struct {
	t                  *testing.T
	endpoints, sockets *httptest.Server
	firefox            atomic.Pointer[websocket.Conn]
	channel            atomic.Pointer[string] // of the newest subscription
	subscriptions      atomic.Int32
	versions           atomic.Int32
}

func startPushService(t *testing.T) *pushService {
	s := &pushService{t: t}
	s.endpoints = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || !strings.HasPrefix(r.Header.Get("Authorization"), "vapid t=") {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		s.deliver(params{
			"channelID": r.URL.Path[1:], "data": base64.RawURLEncoding.EncodeToString(body),
			"headers": params{"encoding": r.Header.Get("Content-Encoding")},
		})
		w.WriteHeader(http.StatusCreated)
	}))
	s.sockets = httptest.NewServer(http.HandlerFunc(s.serveFirefox))
	t.Cleanup(s.endpoints.Close)
	t.Cleanup(s.sockets.Close)
	return s
}

func (s *pushService) deliver(push params) {
	push["messageType"], push["version"] = "notification", fmt.Sprint(s.versions.Add(1))
	wsjson.Write(s.t.Context(), s.firefox.Load(), push) // The test waits for the notification.
}

func (s *pushService) serveFirefox(w http.ResponseWriter, r *http.Request) {
	conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"push-notification"}, InsecureSkipVerify: true})
	if err != nil {
		return
	}
	defer conn.CloseNow()
	s.firefox.Store(conn)
	for err == nil {
		var m struct{ MessageType, ChannelID string }
		err = wsjson.Read(s.t.Context(), conn, &m)
		response := params{"messageType": m.MessageType, "status": http.StatusOK, "channelID": m.ChannelID}
		switch m.MessageType {
		case "hello":
			response["uaid"], response["use_webpush"] = "0123456789abcdef0123456789abcdef", true
		case "register":
			s.channel.Store(&m.ChannelID)
			s.subscriptions.Add(1)
			response["pushEndpoint"] = s.endpoints.URL + "/" + m.ChannelID
		case "unregister":
		default:
			continue
		}
		err = cmp.Or(err, wsjson.Write(s.t.Context(), conn, response))
	}
}

// startShard starts a shard that trusts the service.
func (s *pushService) startShard(dir, name, webURL string) *process {
	return s.start(exec.Command(pxBinary(), "shard", "--name", name, "--data", dir, "--gossip", "127.0.0.1:0",
		"--web-url", webURL))
}

// start runs a command that includes a shard, which trusts the service.
func (s *pushService) start(cmd *exec.Cmd) *process {
	roots := filepath.Join(s.t.TempDir(), "roots.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.endpoints.Certificate().Raw})
	if err := os.WriteFile(roots, certificate, 0o600); err != nil {
		s.t.Fatal(err)
	}
	cmd.Args = append(cmd.Args, "--push-delay", "100ms",
		"--web-push", "--web-push-host", strings.TrimPrefix(s.endpoints.URL, "https://"))
	cmd.Env = append(os.Environ(), "SSL_CERT_FILE="+roots)
	p, err := launch(s.t, cmd)
	if err != nil {
		s.t.Fatalf("px %s: %v\n%s", cmd.Args[1], err, p.log())
	}
	return p
}

func (s *pushService) preferences() string {
	return fmt.Sprintf(`user_pref("dom.push.serverURL", "ws%s/");
user_pref("dom.push.testing.allowInsecureServerURL", true);
user_pref("dom.push.connection.enabled", true);
user_pref("permissions.default.desktop-notification", 1);
user_pref("alerts.useSystemBackend", false);
`, strings.TrimPrefix(s.sockets.URL, "http"))
}

// notifications returns the body and the link of each notification that the browser displays.
func (p drivenPage) notifications() string {
	shown, err := p.evaluate(`navigator.serviceWorker.getRegistration().then(r => r.getNotifications())
		.then(all => all.map(n => n.body + ' ' + n.data).join('\n'))`)
	p.must(err)
	return shown
}

func (p drivenPage) seeNotification(text string) {
	p.t.Helper()
	await(p.t, "the notification "+text, func() bool { return strings.Contains(p.notifications(), text) })
}

// seePushed calls post, and waits for the notification that it returns. Delivery is at most once, so it calls post again
// if none arrives.
func (p drivenPage) seePushed(post func() (notification string)) {
	p.t.Helper()
	var postedAt time.Time
	var wanted []string
	await(p.t, "a notification", func() bool {
		if time.Since(postedAt) > 5*time.Second {
			wanted = append(wanted, post())
			postedAt = time.Now()
		}
		shown := p.notifications()
		return slices.ContainsFunc(wanted, func(text string) bool { return strings.Contains(shown, text) })
	})
}

func (p drivenPage) seeMention(author *client.Session, text string) {
	p.t.Helper()
	p.seePushed(func() string {
		postAll(p.t, author, "general", "ada: "+text)
		return author.User() + " in #general: ada: " + text
	})
}

// restoreWithNewSecret returns a new data directory with a backup of dir.
func restoreWithNewSecret(t *testing.T, dir string) string {
	backup, restored := filepath.Join(t.TempDir(), "backup.jsonl"), t.TempDir()
	mustPx(t, 0, "export", "--data", dir, backup)
	mustPx(t, 0, "import", "--data", restored, backup)
	return restored
}

func TestLongWebPushInFirefox(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	testPushInFirefox(t, 2)
}

func TestSoakWebPushInFirefox(t *testing.T) {
	testlevel.Soak(t)
	testPushInFirefox(t, 20)
}

func TestLongWebPushOfRelease012InFirefox(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	service, dir, router, address := startPushService(t), t.TempDir(), freeAddr(t), freeAddr(t)
	url := "http://" + address
	up := func(binary string) *process {
		return service.start(upCommandOn(binary, dir, router, "--web", address, "--web-url", url))
	}
	old := up(released.Px(t, "fc588de7"))
	p := drivenPage{t, startFirefox(t, service.preferences())}
	p.must(p.navigate(url))
	p.click("#name", "")
	p.typeKeys("ada" + enterKey)
	p.click("#offer button", "Notify me on this device")
	p.seeNotification("Notifications are on")
	p.must(p.navigate(url + "/icon.svg")) // The page must not subscribe again.
	stopCleanly(old)

	up(pxBinary())
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)
	p.seeMention(bob, "after the upgrade")
}

// testPushInFirefox subscribes, reloads the page several times, and then receives notifications while it is closed.
func testPushInFirefox(t *testing.T, reloads int) {
	service, dir, address := startPushService(t), t.TempDir(), freeAddr(t)
	url := "http://" + address
	p := drivenPage{t, startFirefox(t, service.preferences())}
	shards := map[string]*process{"s1": service.startShard(dir, "s1", url), "s2": service.startShard(dir, "s2", url)}
	router := startRouter(t, dir).addr("client")
	web := startWeb(t, dir, router, "--listen", address)
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)

	p.must(p.navigate(url))
	p.click("#name", "")
	p.typeKeys("ada" + enterKey)
	p.click("#offer button", "Notify me on this device")
	p.seeNotification("Notifications are on")
	const isSubscribed = "document.documentElement.dataset.push === 'on'"
	for range reloads {
		p.must(p.navigate(url))
		p.await(isSubscribed)
	}
	backup, _ := mustPx(t, 0, "export", "--data", dir, "--files", "off", "-")
	if records := strings.Count(backup, "webpush:"); records != 1 || service.subscriptions.Load() != 1 {
		t.Errorf("after the reloads, %d records have one of %d subscriptions, want 1 of 1", records, service.subscriptions.Load())
	}

	closePage := func() { p.must(p.navigate(url + "/icon.svg")) } // A document of the same origin can list notifications.
	closePage()
	p.seeMention(bob, "with the page closed <b>🎉")
	p.must(bob.ChangeName(t.Context(), comms.ChangeName{User: "bob", Do: comms.SetDisplayName, Value: "Bob Stone"}))
	p.seePushed(func() string {
		return fmt.Sprintf("Bob Stone (bob): lunch? %s/#ada+bob/%d", url, postAll(t, bob, "ada+bob", "lunch?"))
	})
	service.deliver(params{"channelID": *service.channel.Load()})
	p.seeNotification("You have a new message.")

	cy := registerUsers(t, router, "cy")["cy"]
	drainEvents(cy)
	mustPx(t, 0, "secret", "rotate", "--data", dir, "--router", router)
	p.seeMention(cy, "after the rotation")
	served, err := bob.Where(testContext(t), comms.PersonalRoom("ada"))
	p.must(err)
	shards[served.Shard].kill()
	p.seeMention(cy, "after the failover")

	web.kill()
	dir = restoreWithNewSecret(t, dir)
	service.startShard(dir, "s1", url)
	router = startRouter(t, dir).addr("client")
	startWeb(t, dir, router, "--listen", address)
	eve := registerUsers(t, router, "eve")["eve"]
	drainEvents(eve)
	p.seeMention(eve, "after the restore")

	mustPx(t, 0, "push", "reset", "--yes", "--data", dir, "--router", router)
	p.must(p.navigate(url + "/#general"))
	await(t, "the room's notification to close", func() bool { return !strings.Contains(p.notifications(), "#general") })
	await(t, "a new subscription", func() bool {
		backup, _, _ := px("export", "--data", dir, "--files", "off", "-")
		return strings.Contains(backup, *service.channel.Load()) && service.subscriptions.Load() == 2
	})
	closePage()
	p.seeMention(eve, "after the reset")

	// The browser loses its cookie but keeps its subscription, and another user signs up.
	p.await("(window.request ??= fetch('signout', {method: 'POST'}).then(() => window.done = true)) && window.done")
	p.await("localStorage.removeItem('px.name') ?? true")
	p.must(p.navigate(url))
	p.click("#name", "")
	p.typeKeys("fay" + enterKey)
	p.await(`(navigator.serviceWorker.ready.then(r => r.pushManager.getSubscription()).then(s => window.ended = !s), window.ended)`)
}

// saveScreenshot saves the page in the directory that WEB_SCREENSHOTS names, if any.
func (p *tab) saveScreenshot(name string) {
	if dir := os.Getenv("WEB_SCREENSHOTS"); dir != "" {
		if err := os.WriteFile(filepath.Join(dir, name+".png"), p.screenshot(), 0o600); err != nil {
			p.t.Fatal(err)
		}
	}
}

// Chromium subscribes only at Google's service, so this test does not turn notifications on.
func TestLongWebHomeScreenAndLevels(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir := startChromium(t), t.TempDir()
	startShard(t, dir, "s1", "--web-push", "--web-url", "https://chat.example.org")
	router := startRouter(t, dir).addr("client")
	url := startWeb(t, dir, router).addr("url")

	safari := chromium.newBrowser().open("about:blank")
	safari.resize(390, 844)
	safari.do("Emulation.setUserAgentOverride", params{"userAgent": "Mozilla/5.0 (iPhone; CPU iPhone OS 18_4 like Mac OS X)"})
	safari.do("Page.addScriptToEvaluateOnNewDocument", params{"source": "delete window.PushManager"})
	safari.do("Page.navigate", params{"url": url})
	safari.submitLogin("ada")
	safari.see("#offer", "Home Screen")
	safari.saveScreenshot("offer-390")
	safari.click("#offer button", "Show me how")
	safari.see("#panel-body li", "Notify me on this device")
	safari.saveScreenshot("install-390")

	// The installed app gets a copy of the cookies, and nothing else.
	var jar struct{ Cookies []params }
	chromium.call("", "Storage.getCookies", params{"browserContextId": safari.context}, &jar)
	installed := chromium.newBrowser()
	cookie := params{"name": jar.Cookies[0]["name"], "value": jar.Cookies[0]["value"], "url": url, "httpOnly": true}
	chromium.call("", "Storage.setCookies", params{"browserContextId": installed.context, "cookies": []params{cookie}}, nil)
	app := installed.open(url)
	app.see("#me", "ada")

	app.click("#header h1 button", "general")
	app.see("#panel-body label", "Notify me of")
	safari.press("Escape", 0)
	safari.click("#input", "")
	safari.typeText("/notify none")
	safari.click("#send", "")
	app.await(`$('[data-run="/notify"]').value === 'none'`)
	app.saveScreenshot("level-1280")

	// A click on a notification cannot be simulated, so call the worker's function for it.
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)
	seq := postAll(t, bob, "ada+bob", "lunch at noon?")
	app.await("document.documentElement.dataset.push")
	app.runInWorker(url, fmt.Sprintf("openLink('https://chat.example.org/#ada+bob/%d').catch(() => {})", seq))
	app.see("#rows .text", "lunch at noon?")
}

// runInWorker starts the service worker of the web client at url, and repeats an expression until it does not throw.
func (p *tab) runInWorker(url, expression string) {
	p.t.Helper()
	var found struct {
		TargetInfos []struct{ Type, TargetID, BrowserContextID string }
		SessionID   string
	}
	p.do("ServiceWorker.enable", nil)
	await(p.t, "the service worker", func() bool {
		p.do("ServiceWorker.startWorker", params{"scopeURL": url + "/"})
		p.call("", "Target.getTargets", nil, &found)
		for _, target := range found.TargetInfos {
			if target.Type == "service_worker" && target.BrowserContextID == p.context {
				return p.try("", "Target.attachToTarget", params{"targetId": target.TargetID, "flatten": true}, &found) == nil
			}
		}
		return false
	})
	await(p.t, "the worker's script to run", func() bool {
		var result struct{ ExceptionDetails *struct{} }
		p.call(found.SessionID, "Runtime.evaluate", params{"expression": expression}, &result)
		return result.ExceptionDetails == nil
	})
}

func TestLongWebPushSubscriptionChange(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir := startChromium(t), t.TempDir()
	startShard(t, dir, "s1", "--web-push", "--web-url", "https://chat.example.org")
	url := startWeb(t, dir, startRouter(t, dir).addr("client")).addr("url")
	p := chromium.signUp(url, "ada")
	permission := params{"browserContextId": p.context, "permissions": []string{"notifications"}}
	chromium.call("", "Browser.grantPermissions", permission, nil)

	// Chromium subscribes only at Google's service, so the page counts its attempts instead.
	p.eval(`window.attempts = 0
		PushManager.prototype.subscribe = async () => { throw new Error('attempt ' + ++window.attempts) }`)
	p.eval("window.channel = new BroadcastChannel('rang'); channel.onmessage = e => { window.rang = e.data }; 0")
	p.click("#offer button", "Notify me on this device")
	p.await("window.attempts === 1")
	// The first statement throws until the worker's script has run.
	const change = `worker.registration
		dispatchEvent(Object.assign(new Event('pushsubscriptionchange'), {waitUntil() {}}))`
	p.runInWorker(url, change)
	p.await("window.attempts === 2")

	t.Log("a reminder rings although its message has a notification, but only once for the page and the push")
	p.runInWorker(url, `{
		const {registration} = worker, rang = []
		let shown = []
		Date.now = () => 0
		registration.getNotifications = async () => shown
		registration.showNotification = async (title, options) => rang.push((shown = [{title, ...options}])[0].renotify)
		;(async () => {
			for (const notice of [{body: 'tea?'}, {body: 'tea?'}, {title: 'Reminder'}, {body: 'Reminder: tea?'}]) {
				await show({...notice, tag: 'tea', navigate: '#tea/1'})
			}
			delete registration.getNotifications
			delete registration.showNotification
			new BroadcastChannel('rang').postMessage(rang.join())
		})()
	}`)
	p.await("window.rang")
	if got, want := p.eval("rang"), "true,false,true,false"; got != want {
		t.Errorf("the notifications ring: %s, want %s", got, want)
	}

	p.do("Page.navigate", params{"url": url + "/icon.svg"})
	p.await("location.pathname === '/icon.svg'")
	await(t, "a request to open px", func() bool {
		p.runInWorker(url, change) // The browser may still list the previous page, to which the worker then writes.
		return strings.Contains(p.eval(`navigator.serviceWorker.ready.then(r => r.getNotifications())
			.then(all => all.map(n => n.body).join())`), "Open px")
	})
}
