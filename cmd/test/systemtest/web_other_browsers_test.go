package systemtest

import (
	"bytes"
	"encoding/json"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebInFirefox(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	testFirstConversation(drivenPage{t, startFirefox(t)})
}

func TestSoakWebInWebKit(t *testing.T) {
	testlevel.Soak(t)
	testFirstConversation(drivenPage{t, startWebKit(t)})
}

// testFirstConversation signs up, opens a direct conversation, sends a message and a picture, and copies messages.
func testFirstConversation(p drivenPage) {
	t, dir := p.t, p.t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)

	p.must(p.navigate(startWeb(t, dir, router).addr("url")))
	p.click("#name", "")
	p.typeKeys("ada")
	p.click("#login-button", "")
	p.see("#rows", "link a second device")

	room := comms.Conversation("ada", "bob")
	postAll(t, bob, room, "lunch at noon?")
	p.must(bob.Invite(t.Context(), "ada", room))
	p.click("#rooms a", "bob")
	p.see("#header h1", "bob")
	p.see("#rows .text", "lunch at noon?")
	p.typeKeys("ready when you are" + enterKey)
	p.see("#rows .text", "ready when you are")

	var picture bytes.Buffer
	p.must(png.Encode(&picture, image.NewGray(image.Rect(0, 0, 64, 48))))
	path := filepath.Join(t.TempDir(), "menu.png")
	p.must(os.WriteFile(path, picture.Bytes(), 0o600))
	p.must(p.chooseFile("#picker", path))
	p.see("#attachments li", "")
	p.click("#send", "")
	p.await("$('#rows .picture img').naturalWidth === 64 && !$('#outbox > *')")

	history, err := bob.History(t.Context(), comms.History{Room: room, From: 1, Limit: comms.MaxPage})
	p.must(err)
	stored := slices.DeleteFunc(history.Records, func(r comms.Record) bool { return r.User != "ada" })
	if len(stored) != 2 || stored[0].Content != "ready when you are" {
		t.Fatalf("ada's records are %+v, want the message and the picture", stored)
	}
	var downloaded bytes.Buffer
	file, err := bob.Download(t.Context(), room, stored[1].Seq, &downloaded, nil)
	if err != nil || file.Name != "menu.png" || !bytes.Equal(downloaded.Bytes(), picture.Bytes()) {
		t.Errorf("bob downloaded %+v, %v; want menu.png unchanged", file, err)
	}

	postAll(t, bob, room, "see you there")
	p.see("#rows .text", "see you there")
	p.drag(p.find("#rows .text", "lunch at noon?"), p.find("#rows .text", "see you there"))
	p.pressCtrl("c")
	p.click("#input", "")
	p.pressCtrl("v")
	p.await("$('#input').value")
	pasted, err := p.evaluate("document.querySelector('#input').value")
	p.must(err)
	if want := `(?s)noon\?.*\bada\b.*ready when you are.*\bbob\b.*see you`; !regexp.MustCompile(want).MatchString(pasted) {
		t.Errorf("the copied messages are %q, want a match of %s", pasted, want)
	}
	if regexp.MustCompile(`(?mi)✓|^[ab]$`).MatchString(pasted) {
		t.Errorf("the copied messages are %q, want no mark and no avatar's letter", pasted)
	}
}

// drivenPage operates a page with the mouse and the keyboard of a webDriver.
type drivenPage struct {
	t *testing.T
	webDriver
}

// Keys in WebDriver's notation.
const (
	enterKey   = "\uE007"
	controlKey = "\uE009"
)

func (p drivenPage) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// value returns the value of a JavaScript expression as JSON. $ and $$ select one element or all.
func (p drivenPage) value(expression string) (string, error) {
	return p.evaluate("JSON.stringify((($, $$) => " + expression +
		")(s => document.querySelector(s), s => [...document.querySelectorAll(s)]))")
}

// await waits until a JavaScript expression is truthy. An exception counts as false.
func (p drivenPage) await(condition string) {
	p.t.Helper()
	await(p.t, condition, func() bool {
		value, err := p.value("!!(" + condition + ")")
		return err == nil && value == "true"
	})
}

func (p drivenPage) see(selector, text string) {
	p.t.Helper()
	p.await(findElement(selector, text))
}

// pageBox is the position of an element in the window.
type pageBox struct{ Left, Right, Top, Bottom float64 }

// find waits for a displayed element that matches a CSS selector and contains text.
func (p drivenPage) find(selector, text string) (box pageBox) {
	p.t.Helper()
	await(p.t, selector+" "+text, func() bool {
		value, err := p.value(findElement(selector, text) + ".getBoundingClientRect()")
		return err == nil && json.Unmarshal([]byte(value), &box) == nil
	})
	return box
}

// mouse presses the button at one point, and releases it at another.
func (p drivenPage) mouse(fromX, fromY, toX, toY float64) {
	p.t.Helper()
	p.must(p.perform(params{"type": "pointer", "id": "mouse", "parameters": params{"pointerType": "mouse"}, "actions": []params{
		{"type": "pointerMove", "x": int(fromX), "y": int(fromY)},
		{"type": "pointerDown", "button": 0},
		{"type": "pointerMove", "x": int(toX), "y": int(toY)},
		{"type": "pointerUp", "button": 0},
	}}))
}

func (p drivenPage) click(selector, text string) {
	p.t.Helper()
	box := p.find(selector, text)
	x, y := (box.Left+box.Right)/2, (box.Top+box.Bottom)/2
	p.mouse(x, y, x, y)
}

// drag selects from the start of one element to the end of another.
func (p drivenPage) drag(from, to pageBox) {
	p.t.Helper()
	p.mouse(from.Left+1, (from.Top+from.Bottom)/2, to.Right-1, (to.Top+to.Bottom)/2)
}

func keyAction(direction, key string) params { return params{"type": direction, "value": key} }

func (p drivenPage) typeKeys(text string) {
	p.t.Helper()
	var actions []params
	for _, key := range text {
		actions = append(actions, keyAction("keyDown", string(key)), keyAction("keyUp", string(key)))
	}
	p.must(p.perform(params{"type": "key", "id": "keyboard", "actions": actions}))
}

func (p drivenPage) pressCtrl(key string) {
	p.t.Helper()
	p.must(p.perform(params{"type": "key", "id": "keyboard", "actions": []params{
		keyAction("keyDown", controlKey), keyAction("keyDown", key), keyAction("keyUp", key), keyAction("keyUp", controlKey),
	}}))
}
