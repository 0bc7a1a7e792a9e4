package systemtest

import (
	"encoding/json"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebTapShowsToolbarAfterMouseTookIt uses a device that has both a touch screen and a mouse.
func TestLongWebTapShowsToolbarAfterMouseTookIt(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, dir := startChromium(t), t.TempDir()
	startShard(t, dir, "s1")
	p := chromium.signUp(startWeb(t, dir, startRouter(t, dir).addr("client")).addr("url"), "ada")
	for _, text := range []string{"hovered", "between", "tapped"} {
		p.say(text)
		p.seeStored(text)
	}
	p.do("Emulation.setTouchEmulationEnabled", params{"enabled": true})
	place := func(text string) (at params) {
		box := p.eval("const {x, y} = " + findElement("#rows .text", text) + ".getBoundingClientRect(); ({x: x + 9, y: y + 9})")
		if err := json.Unmarshal([]byte(box), &at); err != nil {
			t.Fatal(err)
		}
		return at
	}
	tapUntilToolbar := func() {
		await(t, "the toolbar of the tapped message", func() bool {
			p.post(p.session, "Input.dispatchTouchEvent", params{"type": "touchStart", "touchPoints": []params{place("tapped")}})
			p.do("Input.dispatchTouchEvent", params{"type": "touchEnd", "touchPoints": []params{}})
			return p.eval("!!"+findElement("article:has(.toolbar)", "tapped")) == "true"
		})
	}

	tapUntilToolbar()
	move := place("hovered")
	move["type"] = "mouseMoved"
	p.do("Input.dispatchMouseEvent", move)
	p.see("article:has(.toolbar)", "hovered")
	tapUntilToolbar()
}
