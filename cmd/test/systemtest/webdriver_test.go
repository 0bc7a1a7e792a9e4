package systemtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

// This file drives Firefox with WebDriver BiDi, and WebKit with classic WebDriver.

// webDriver operates one page. Both protocols describe input in the same way.
type webDriver interface {
	navigate(url string) error
	// evaluate returns the value of a JavaScript expression, which must be a string.
	evaluate(expression string) (string, error)
	// perform performs the actions of one input source.
	perform(source params) error
	// chooseFile selects a file in the file input that matches a CSS selector.
	chooseFile(selector, path string) error
}

// startBrowserProcess runs a program in a temporary home directory, and kills it and its children when the test ends.
// It skips the test if the program is not installed.
func startBrowserProcess(t *testing.T, home string, env []string, program string, args ...string) (*process, <-chan string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed", program)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home, "LANG=C.UTF-8"}, env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p, firstLine, err := spawn(t, cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }) //nolint:errcheck // the browser may have exited
	return p, firstLine
}

// browserHome is like t.TempDir, but tolerates a child process that still writes during the cleanup.
func browserHome(t *testing.T) string {
	dir, err := os.MkdirTemp("", "px-browser")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// firefoxPreferences turn off Firefox's own use of the network. Without DNS, it cannot find any of its services.
const firefoxPreferences = `
user_pref("network.dns.disabled", true);
user_pref("network.trr.mode", 5);
user_pref("network.proxy.type", 0);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("app.normandy.enabled", false);
user_pref("extensions.update.enabled", false);
user_pref("media.gmp-manager.updateEnabled", false);
user_pref("dom.push.connection.enabled", false);
user_pref("dom.ipc.processPrelaunch.enabled", false);
`

type firefox struct {
	t       *testing.T
	conn    *websocket.Conn
	context string // of the page
	lastID  int
}

// startFirefox starts a browser. preferences are lines of user.js that override firefoxPreferences.
func startFirefox(t *testing.T, preferences ...string) *firefox {
	t.Helper()
	home := browserHome(t)
	if err := os.WriteFile(filepath.Join(home, "user.js"), []byte(firefoxPreferences+strings.Join(preferences, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	p, _ := startBrowserProcess(t, home, nil,
		"firefox-esr", "--headless", "--no-remote", "--profile", home, "--remote-debugging-port", "0", "about:blank")
	listening := regexp.MustCompile(`WebDriver BiDi listening on (ws://\S+)\n`)
	await(t, "Firefox to start", func() bool { return listening.MatchString(p.log()) || stateOf(p) == 'Z' })
	address := listening.FindStringSubmatch(p.log())
	if address == nil {
		t.Fatal("Firefox has exited")
	}
	conn, _, err := websocket.Dial(testContext(t), address[1]+"/session", nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.CloseNow() })
	conn.SetReadLimit(-1)
	f := &firefox{t: t, conn: conn}
	var created struct{ Context string }
	err = errors.Join(
		f.call("session.new", params{"capabilities": params{}}, nil),
		f.call("browsingContext.create", params{"type": "tab"}, &created))
	if err != nil {
		t.Fatal(err)
	}
	f.context = created.Context
	return f
}

// call sends a command and decodes its result. No events are subscribed to, so the next message is the response.
func (f *firefox) call(method string, p params, result any) error {
	f.lastID++
	ctx := testContext(f.t)
	if err := wsjson.Write(ctx, f.conn, params{"id": f.lastID, "method": method, "params": p}); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	var response struct {
		Error, Message string
		Result         json.RawMessage
	}
	if err := wsjson.Read(ctx, f.conn, &response); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	if response.Error != "" {
		return fmt.Errorf("%s: %s: %s", method, response.Error, response.Message)
	}
	return json.Unmarshal(response.Result, &result)
}

func (f *firefox) navigate(url string) error {
	return f.call("browsingContext.navigate", params{"context": f.context, "url": url, "wait": "complete"}, nil)
}

// remoteValue is a string or an element of the page.
type remoteValue struct {
	Value    json.RawMessage
	SharedID string
}

func (f *firefox) remote(expression string) (remoteValue, error) {
	var response struct {
		Result           remoteValue
		ExceptionDetails *struct{ Text string }
	}
	err := f.call("script.evaluate",
		params{"expression": expression, "target": params{"context": f.context}, "awaitPromise": true}, &response)
	if response.ExceptionDetails != nil {
		err = errors.New(response.ExceptionDetails.Text)
	}
	return response.Result, err
}

func (f *firefox) evaluate(expression string) (text string, err error) {
	result, err := f.remote(expression)
	if err == nil {
		err = json.Unmarshal(result.Value, &text)
	}
	return text, err
}

func (f *firefox) perform(source params) error {
	return f.call("input.performActions", params{"context": f.context, "actions": []params{source}}, nil)
}

func (f *firefox) chooseFile(selector, path string) error {
	element, err := f.remote(fmt.Sprintf("document.querySelector(%q)", selector))
	if err != nil {
		return err
	}
	return f.call("input.setFiles",
		params{"context": f.context, "element": params{"sharedId": element.SharedID}, "files": []string{path}}, nil)
}

// webKit is WebKitGTK's MiniBrowser, which uses the network only for its page.
type webKit struct {
	t   *testing.T
	url string // of the session
}

func startWebKit(t *testing.T) *webKit {
	t.Helper()
	home := browserHome(t)
	screen, display := startBrowserProcess(t, home, nil, "Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1280x900x24")
	if err := screen.awaitReady(t, display); err != nil {
		t.Fatal("Xvfb: ", err)
	}
	// The driver does not report its port, so it cannot be left to choose one.
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().(*net.TCPAddr)
	listener.Close()
	startBrowserProcess(t, home, []string{"DISPLAY=:" + screen.ready, "WEBKIT_DISABLE_COMPOSITING_MODE=1"},
		"WebKitWebDriver", fmt.Sprint("--port=", address.Port))
	await(t, "WebKitWebDriver to start", func() bool {
		conn, err := net.DialTCP("tcp", nil, address)
		return err == nil && conn.Close() == nil
	})
	w := &webKit{t, fmt.Sprintf("http://%s/session", address)}
	var session struct{ SessionID string }
	if err := w.call("", params{"capabilities": params{}}, &session); err != nil {
		t.Fatal(err)
	}
	w.url += "/" + session.SessionID
	return w
}

func (w *webKit) call(path string, p params, result any) error {
	body, err := json.Marshal(p)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(testContext(w.t), http.MethodPost, w.url+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var answer struct{ Value json.RawMessage }
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, answer.Value)
	}
	return json.Unmarshal(answer.Value, &result)
}

func (w *webKit) navigate(url string) error { return w.call("/url", params{"url": url}, nil) }

func (w *webKit) evaluate(expression string) (text string, err error) {
	err = w.call("/execute/sync", params{"script": "return " + expression, "args": []string{}}, &text)
	return text, err
}

func (w *webKit) perform(source params) error {
	return w.call("/actions", params{"actions": []params{source}}, nil)
}

func (w *webKit) chooseFile(selector, path string) error {
	var element map[string]string
	if err := w.call("/element", params{"using": "css selector", "value": selector}, &element); err != nil {
		return err
	}
	const idKey = "element-6066-11e4-a52e-4f735466cecf" // fixed by the WebDriver standard
	return w.call("/element/"+element[idKey]+"/value", params{"text": path}, nil)
}
