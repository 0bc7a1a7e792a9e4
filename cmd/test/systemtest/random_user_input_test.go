package systemtest

import (
	"encoding/json"
	"fmt"
	"math"
	"time"
)

// This file has the random user's hands: input events as the browser receives them from real devices.

// typeKeys presses a key for each character. The keys go to whatever has the focus.
func (u *randomUser) typeKeys(text string) {
	u.note("  types %q", text)
	for _, r := range text {
		if r == '\n' {
			u.page.press("Enter", withShift)
			continue
		}
		key := string(r)
		u.page.post(u.page.session, "Input.dispatchKeyEvent", params{"type": "keyDown", "key": key, "text": key})
		u.page.post(u.page.session, "Input.dispatchKeyEvent", params{"type": "keyUp", "key": key})
	}
	u.page.press("Shift", 0) // returns after the page has handled the keys before it
}

// aimScript returns the middle of the first element that aim finds, if nothing covers it. It then watches the gesture.
// If the page moves something else under the pointer, it suppresses the rest, and the user aims again. A click that
// stays on its target always counts, even if the page replaces the element or ignores the click.
const aimScript = `
	aim().scrollIntoView({block: 'nearest'})
	const box = aim().getClientRects()[0], x = box.x + Math.min(box.width / 2, 30), y = box.y + box.height / 2
	const isOnTarget = () => aim()?.contains(document.elementFromPoint(x, y))
	if (!isOnTarget()) throw new Error('the element is covered')
	window.gesture?.watch.abort()
	const gesture = window.gesture = {watch: new AbortController(), ...Promise.withResolvers()}
	for (const type of ['pointerdown', 'mousedown', 'pointerup', 'pointercancel', 'contextmenu', 'click']) {
		addEventListener(type, event => {
			gesture.missed ||= !isOnTarget() || type === 'pointercancel' || type === 'contextmenu'
			if (gesture.missed) {
				event.preventDefault()
				event.stopImmediatePropagation()
			}
			if (type === 'click') {
				gesture.watch.abort()
				gesture.resolve()
			}
		}, {capture: true, signal: gesture.watch.signal})
	}
	({x, y})`

// gestureResult waits briefly for the click, which follows a tap with a delay, and reports whether the gesture missed.
const gestureResult = `setTimeout(gesture.resolve, 1000); gesture.promise.then(() => !!gesture.missed)`

// mouseOptions vary a click. They do not apply to a tap.
type mouseOptions struct {
	double    bool
	whileHeld func() // runs while the button is down
}

// tap is where and when a finger has touched the screen.
type tap struct {
	x, y float64
	at   time.Time
}

// awaitSingle waits until a tap at x and y would not form a double tap with t. The page ignores the second of those.
func (t tap) awaitSingle(x, y float64) {
	const distance, interval = 50, 500 * time.Millisecond
	if math.Hypot(x-t.x, y-t.y) < distance {
		time.Sleep(time.Until(t.at.Add(interval)))
	}
}

// tryPoint clicks or taps the element that a JavaScript expression returns, and reports whether it hit the element.
func (u *randomUser) tryPoint(element string, opts mouseOptions) bool {
	var at struct{ X, Y float64 }
	value, err := u.page.tryEval("const aim = () => " + element + ";" + aimScript)
	if err != nil || json.Unmarshal([]byte(value), &at) != nil {
		return false
	}
	if u.phone {
		u.lastTap.awaitSingle(at.X, at.Y)
		defer func() { u.lastTap = tap{at.X, at.Y, time.Now()} }()
		touch := []params{{"x": at.X, "y": at.Y}}
		u.page.post(u.page.session, "Input.dispatchTouchEvent", params{"type": "touchStart", "touchPoints": touch})
		u.page.do("Input.dispatchTouchEvent", params{"type": "touchEnd", "touchPoints": []params{}})
	} else {
		clicks := 1
		mouse := func(kind string) params {
			return params{"type": kind, "x": at.X, "y": at.Y, "button": "left", "clickCount": clicks}
		}
		u.page.post(u.page.session, "Input.dispatchMouseEvent", params{"type": "mouseMoved", "x": at.X, "y": at.Y})
		if opts.double {
			u.page.do("Input.dispatchMouseEvent", mouse("mousePressed"))
			u.page.do("Input.dispatchMouseEvent", mouse("mouseReleased"))
			clicks = 2
		}
		u.page.do("Input.dispatchMouseEvent", mouse("mousePressed"))
		if opts.whileHeld != nil {
			opts.whileHeld()
		}
		u.page.do("Input.dispatchMouseEvent", mouse("mouseReleased"))
	}
	return u.page.eval(gestureResult) == "false"
}

// point clicks or taps a displayed element that matches a CSS selector and contains text.
func (u *randomUser) point(selector, text string) {
	u.t.Helper()
	u.note("  points at %s %s", selector, text)
	u.until("a place to point at "+selector+" "+text, func() bool {
		return u.tryPoint(findElement(selector, text), mouseOptions{})
	})
}

// pointAtMessage clicks or taps the text of a message, and then the first of its controls that matches a CSS selector,
// unless that is empty.
func (u *randomUser) pointAtMessage(seq uint64, control string) {
	u.t.Helper()
	u.note("  points at message %d %s", seq, control)
	row := fmt.Sprintf(`#rows > [data-seq="%d"] `, seq)
	u.until("a place to point at "+row+control, func() bool {
		return u.tryPoint(findElement(row+".text", ""), mouseOptions{}) &&
			(control == "" || u.tryPoint(findElement(row+control, ""), mouseOptions{}))
	})
}

// until waits until done returns true. Otherwise the user gives up, and the test fails.
func (u *randomUser) until(what string, done func() bool) {
	u.t.Helper()
	if !u.waitFor(done) {
		u.t.Fatalf("the user waited in vain for %s", what)
	}
}

func (u *randomUser) waitFor(done func() bool) bool {
	end := time.Now().Add(u.patience)
	for pause := 5 * time.Millisecond; !done(); pause = min(pause*3/2, 200*time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
		time.Sleep(pause)
	}
	return true
}

// sees reports whether a JavaScript expression is truthy.
func (u *randomUser) sees(condition string) bool {
	value, err := u.page.tryEval("!!(" + condition + ")")
	return err == nil && value == "true"
}

// expect waits until a JavaScript expression is truthy.
func (u *randomUser) expect(what, condition string) {
	u.t.Helper()
	u.until(what, func() bool { return u.sees(condition) })
}
