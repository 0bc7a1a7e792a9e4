package systemtest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
)

// This file drives headless Chromium with the DevTools protocol. The tests need about ten of its methods, whereas the
// Go libraries for it contain generated code for all of them, which would dominate the build time of this package.

// params are the parameters of a DevTools method.
type params map[string]any

// chromium is a browser process.
type chromium struct {
	t        testing.TB
	commands *os.File

	mu       sync.Mutex
	lastID   int
	waiting  map[int]chan devtoolsMessage
	problems []string // uncaught exceptions and violations of the Content Security Policy
	console  []string // everything else that a page's console shows
}

// devtoolsMessage is a response or an event.
type devtoolsMessage struct {
	ID             int
	Method         string
	SessionID      string
	Params, Result json.RawMessage
	Error          *struct{ Message string }
}

// startChromium starts a browser, and skips the test if there is none. The test fails if any page throws an uncaught
// exception or violates its Content Security Policy. flags are added to the command line.
func startChromium(t testing.TB, flags ...string) *chromium {
	t.Helper()
	if testing.Short() {
		t.Skip("browser tests do not run with -short")
	}
	names := []string{"chromium", "chromium-browser", "google-chrome"}
	i := slices.IndexFunc(names, func(name string) bool { _, err := exec.LookPath(name); return err == nil })
	if i < 0 {
		t.Skip("Chromium is not installed: the web client is not tested in a browser")
	}
	dir, err := os.MkdirTemp("", "px-chromium") // not t.TempDir, whose cleanup fails if a child process still writes
	if err != nil {
		t.Fatal(err)
	}
	flags = append(flags, "--headless", "--remote-debugging-pipe", "--user-data-dir="+dir, "--no-startup-window", "--no-first-run",
		"--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--disable-extensions", "--hide-scrollbars", "--disable-smooth-scrolling", "--disable-dev-shm-usage", "--no-proxy-server")
	// Each window would otherwise load the address bar's popups, in a process of their own.
	flags = append(flags, "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup")
	// Chromium otherwise ignores navigations beyond 200 in ten seconds, which a test reaches on an idle machine.
	flags = append(flags, "--disable-ipc-flooding-protection")
	if os.Geteuid() == 0 {
		flags = append(flags, "--no-sandbox") // Chromium does not start as root without it
	}
	commandsIn, commands, errIn := os.Pipe()
	responses, responsesOut, errOut := os.Pipe()
	cmd := exec.Command(names[i], flags...)
	cmd.ExtraFiles = []*os.File{commandsIn, responsesOut}
	if err := errors.Join(errIn, errOut, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	commandsIn.Close()
	responsesOut.Close()
	c := &chromium{t: t, commands: commands, waiting: map[int]chan devtoolsMessage{}}
	var reader sync.WaitGroup
	reader.Go(func() { c.read(bufio.NewReader(responses)) })
	t.Cleanup(func() {
		commands.Close() // makes Chromium exit
		cmd.Wait()
		responses.Close()
		reader.Wait()
		os.RemoveAll(dir)
		for _, problem := range c.problems {
			t.Errorf("in the browser: %s", problem)
		}
	})
	return c
}

// read dispatches responses and events until the browser exits. It closes the browser's own dialogs.
func (c *chromium) read(r *bufio.Reader) {
	for {
		line, err := r.ReadBytes(0)
		var m devtoolsMessage
		if err != nil || json.Unmarshal(line[:len(line)-1], &m) != nil {
			return
		}
		if m.Method == "Page.javascriptDialogOpening" {
			c.post(m.SessionID, "Page.handleJavaScriptDialog", params{"accept": true})
		}
		c.mu.Lock()
		if response := c.waiting[m.ID]; response != nil {
			response <- m
			delete(c.waiting, m.ID)
		}
		if m.Method == "Runtime.exceptionThrown" || m.Method == "Log.entryAdded" && bytes.Contains(m.Params, []byte("Content Security Policy")) {
			c.problems = append(c.problems, string(m.Params))
		} else if m.Method == "Runtime.consoleAPICalled" || m.Method == "Log.entryAdded" {
			c.console = append(c.console, string(m.Params))
		}
		c.mu.Unlock()
	}
}

// consoleEntries returns what the pages' consoles have shown, as JSON objects.
func (c *chromium) consoleEntries() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.console)
}

// post sends a command, and returns the channel for its response.
func (c *chromium) post(session, method string, p params) <-chan devtoolsMessage {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastID++
	response, command := make(chan devtoolsMessage, 1), params{"id": c.lastID, "method": method, "params": p}
	if c.waiting[c.lastID] = response; session != "" {
		command["sessionId"] = session
	}
	text, _ := json.Marshal(command)
	c.commands.Write(append(text, 0))
	return response
}

// try calls a method of a tab's session, or of the browser if session is empty, and decodes the result into result.
func (c *chromium) try(session, method string, p params, result any) error {
	if p == nil {
		p = params{}
	}
	select {
	case m := <-c.post(session, method, p):
		if m.Error != nil {
			return fmt.Errorf("%s: %s", method, m.Error.Message)
		}
		return json.Unmarshal(m.Result, &result)
	case <-testContext(c.t).Done():
		return fmt.Errorf("%s: no response from the browser", method)
	}
}

func (c *chromium) call(session, method string, p params, result any) {
	c.t.Helper()
	if err := c.try(session, method, p, result); err != nil {
		c.t.Fatal(err)
	}
}

// browser is a profile with its own cookies and storage, like a separate device.
type browser struct {
	*chromium
	context string
}

func (c *chromium) newBrowser() browser {
	c.t.Helper()
	var created struct{ BrowserContextID string }
	c.call("", "Target.createBrowserContext", nil, &created)
	return browser{c, created.BrowserContextID}
}

// tab is a page of 1280 by 800 pixels, which has the focus until it is hidden.
type tab struct {
	browser
	target, session string
}

// acceptConfirmations is a script that agrees to px's confirmation dialog at once, unless a test sets answersItself.
const acceptConfirmations = `{
	const {showModal} = HTMLDialogElement.prototype
	HTMLDialogElement.prototype.showModal = function() {
		showModal.call(this)
		if (this.id === 'confirm' && !window.answersItself) this.querySelector('.primary').click()
	}
}`

func (b browser) open(url string) *tab {
	b.t.Helper()
	var created struct{ TargetID, SessionID string }
	b.call("", "Target.createTarget", params{"url": "about:blank", "browserContextId": b.context, "newWindow": true}, &created)
	b.call("", "Target.attachToTarget", params{"targetId": created.TargetID, "flatten": true}, &created)
	p := &tab{b, created.TargetID, created.SessionID}
	for _, domain := range []string{"Page", "Runtime", "Log"} {
		p.do(domain+".enable", nil)
	}
	p.do("Emulation.setFocusEmulationEnabled", params{"enabled": true})
	p.do("Page.addScriptToEvaluateOnNewDocument", params{"source": acceptConfirmations})
	p.resize(1280, 800)
	p.do("Page.navigate", params{"url": url})
	return p
}

func (p *tab) do(method string, with params) {
	p.t.Helper()
	p.call(p.session, method, with, nil)
}

func (p *tab) close() { p.call("", "Target.closeTarget", params{"targetId": p.target}, nil) }

// reload reloads the page, and waits for the new document.
func (p *tab) reload() {
	p.t.Helper()
	p.eval("window.beforeReload = true")
	p.do("Page.reload", nil)
	p.await("!window.beforeReload")
}

// resize sets the size of the page. A narrow page is a touch screen.
func (p *tab) resize(width, height int) {
	p.t.Helper()
	p.do("Emulation.setDeviceMetricsOverride", params{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 700})
	p.do("Emulation.setTouchEmulationEnabled", params{"enabled": width < 700})
}

// setHidden minimizes or restores the tab's window.
func (p *tab) setHidden(hidden bool) {
	p.t.Helper()
	var window struct{ WindowID int }
	p.call("", "Browser.getWindowForTarget", params{"targetId": p.target}, &window)
	p.do("Emulation.setFocusEmulationEnabled", params{"enabled": !hidden})
	state := map[bool]string{true: "minimized", false: "normal"}[hidden]
	p.call("", "Browser.setWindowBounds", params{"windowId": window.WindowID, "bounds": params{"windowState": state}}, nil)
	p.await(fmt.Sprint("document.hidden === ", hidden))
}

// tryEval evaluates a JavaScript expression, in which $ and $$ select one element or all. It awaits a promise, and
// returns a string as it is and any other value as JSON.
func (p *tab) tryEval(expression string) (string, error) {
	var response struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails *struct{ Exception struct{ Description string } }
	}
	expression = "{ const $ = s => document.querySelector(s), $$ = s => [...document.querySelectorAll(s)];\n" + expression + "\n}"
	err := p.try(p.session, "Runtime.evaluate", params{"expression": expression, "returnByValue": true, "awaitPromise": true}, &response)
	if response.ExceptionDetails != nil {
		err = errors.New(response.ExceptionDetails.Exception.Description)
	}
	var text string
	if json.Unmarshal(response.Result.Value, &text) != nil {
		text = string(response.Result.Value)
	}
	return text, err
}

func (p *tab) eval(expression string) string {
	p.t.Helper()
	value, err := p.tryEval(expression)
	if err != nil {
		p.t.Fatalf("%.200s: %v", expression, err)
	}
	return value
}

// await waits until a JavaScript expression is truthy. An exception counts as false.
func (p *tab) await(condition string) {
	p.t.Helper()
	p.awaitOrLogPage(condition, func() bool {
		value, _ := p.tryEval("!!(" + condition + ")")
		return value == "true"
	})
}

// awaitOrLogPage is like the function await, and logs the page's text if the wait fails.
func (p *tab) awaitOrLogPage(what string, isDone func() bool) {
	p.t.Helper()
	met := false
	defer func() {
		if !met {
			text, _ := p.tryEval("document.body.innerText")
			p.t.Logf("the page shows:\n%s", text)
		}
	}()
	await(p.t, what, isDone)
	met = true
}

// see waits until a displayed element that matches a CSS selector contains text.
func (p *tab) see(selector, text string) {
	p.t.Helper()
	p.await(findElement(selector, text))
}

func findElement(selector, text string) string {
	return fmt.Sprintf("$$(%q).find(e => e.checkVisibility() && e.textContent.includes(%q))", selector, text)
}

// click waits for an element as see does, and clicks it with the mouse.
func (p *tab) click(selector, text string) {
	p.t.Helper()
	var at struct{ X, Y float64 }
	p.awaitOrLogPage("a place to click on "+selector+" "+text, func() bool {
		value, err := p.tryEval("const e = " + findElement(selector, text) + `; e.scrollIntoView({block: 'nearest'})
			const box = e.getBoundingClientRect(), x = box.x + box.width/2, y = box.y + box.height/2
			e.contains(document.elementFromPoint(x, y)) && (` + discardMissedClick + `, {x, y})`)
		if err != nil || json.Unmarshal([]byte(value), &at) != nil {
			return false
		}
		for _, kind := range []string{"mousePressed", "mouseReleased"} {
			p.do("Input.dispatchMouseEvent", params{"type": kind, "x": at.X, "y": at.Y, "button": "left", "clickCount": 1})
		}
		missed, _ := p.tryEval("window.clickMissed") // This fails if the click has left the page.
		return missed != "true"
	})
}

// discardMissedClick is a script that sets clickMissed until the next click hits the element e, and cancels that click
// if it hits another. A click misses if the page moves or replaces the element after its position was measured.
const discardMissedClick = `window.clickMissed = true, window.clickGuard?.abort(), window.clickGuard = new AbortController(),
addEventListener('click', event => {
	if (window.clickMissed = !e.contains(event.target)) event.preventDefault(), event.stopImmediatePropagation()
}, {capture: true, once: true, signal: clickGuard.signal})`

// typeText inserts text into the focused field.
func (p *tab) typeText(text string) {
	p.t.Helper()
	p.do("Input.insertText", params{"text": text})
}

// Modifiers for press.
const (
	withAlt   = 1
	withCtrl  = 2
	withShift = 8
)

// press presses a key, named as in KeyboardEvent.key, with the sum of some modifiers.
func (p *tab) press(key string, modifiers int) {
	p.t.Helper()
	code := map[string]int{
		"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, "End": 35, "Home": 36,
		"ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40, "Delete": 46,
	}[key]
	down := params{"type": "keyDown", "key": key, "windowsVirtualKeyCode": code, "modifiers": modifiers}
	if key == "Enter" {
		down["text"] = "\r"
	}
	p.post(p.session, "Input.dispatchKeyEvent", down)
	p.do("Input.dispatchKeyEvent", params{"type": "keyUp", "key": key, "windowsVirtualKeyCode": code, "modifiers": modifiers})
}

// screenshot returns the page as a PNG image.
func (p *tab) screenshot() []byte {
	p.t.Helper()
	var image struct{ Data []byte }
	p.call(p.session, "Page.captureScreenshot", nil, &image)
	return image.Data
}
