package systemtest

import (
	"testing"

	"positivity-exchange/resources/testlevel"
)

func TestLongWebOutageKeepsDialogsAndReloads(t *testing.T) {
	testlevel.Long(t)
	const room = "web-outage"
	c := useSharedCluster(t, room)
	t.Parallel()
	axe, network := loadAxe(t), newFaultyNetwork(t)
	first, second := startWeb(t, c.dir, c.router), startWeb(t, c.dir, c.router)
	network.switchTo(first)
	p := startChromium(t).signUp(network.url+"/#"+room, "web-olga")
	outage := func(during func()) {
		network.unplug()
		p.see("#panel-offline", "Offline")
		during()
		first, second = second, first // The other gateway knows nothing of the dialog.
		network.switchTo(first)
		p.await("!$('#status.offline')")
	}

	t.Log("typed text survives, even if it is submitted too early")
	p.click("[data-panel=room]", "")
	p.click("dialog form input", "")
	p.typeText("Launch on Tuesday")
	outage(func() { p.press("Enter", 0) })
	p.press("Enter", 0)
	p.see("#header", "Launch on Tuesday")

	t.Log("a code stays the same")
	p.click("#me", "")
	p.click("dialog [data-panel=link]", "")
	p.see("dialog .code", "-")
	code := p.eval("$('dialog .code').textContent")
	outage(func() {})
	p.see("dialog .code", code)

	t.Log("a reload shows px's own page, which returns to the room")
	p.eval("navigator.serviceWorker.ready.then(() => '')")
	network.unplug()
	p.reload()
	p.see("#offline", "Reconnecting")
	p.eval(axe + ";0")
	checkView(t, p, "offline")
	network.switchTo(first)
	p.see("#header", "Launch on Tuesday")
	if got := p.eval("caches.keys()"); got != "[]" {
		t.Errorf("the worker has the caches %s, want none", got)
	}
}
