package systemtest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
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

func TestLongWebOfflinePageReplacesAProxysErrorPage(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-proxy-error")
	t.Parallel()
	gateway, err := url.Parse(startWeb(t, c.dir, c.router).addr("url"))
	if err != nil {
		t.Fatal(err)
	}
	var status atomic.Int64
	forward := httputil.NewSingleHostReverseProxy(gateway)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if code := int(status.Load()); code != 0 {
			http.Error(w, "the origin is down", code)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	p := startChromium(t).signUp(proxy.URL+"/#web-proxy-error", "web-pavel")
	p.eval("navigator.serviceWorker.ready.then(() => '')")
	for _, code := range []int64{502, 521, 530} {
		status.Store(code)
		p.reload()
		p.see("#offline", "Reconnecting")
		status.Store(0)
		p.see("#header", "web-proxy-error")
	}
}
