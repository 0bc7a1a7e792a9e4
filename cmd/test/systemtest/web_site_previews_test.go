package systemtest

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// linkedSite is a web server that messages link to. The title of a page is "Page" and its path. The path /moved
// redirects to its query.
type linkedSite struct {
	url, host string

	mu    sync.Mutex
	paths []string
}

func startLinkedSite(t *testing.T) *linkedSite {
	site := &linkedSite{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		site.mu.Lock()
		site.paths = append(site.paths, r.URL.Path)
		site.mu.Unlock()
		if r.URL.Path == "/moved" {
			http.Redirect(w, r, r.URL.RawQuery, http.StatusFound)
			return
		}
		fmt.Fprintf(w, `<html><title>Page %s</title><meta name="description" content="%s">`,
			r.URL.Path, strings.Repeat("A description with &lt;b&gt;tags&lt;/b&gt; that needs several lines. ", 5))
	}))
	t.Cleanup(server.Close)
	site.url, site.host = server.URL, server.Listener.Addr().String()
	return site
}

// requested returns the paths of all requests, sorted.
func (s *linkedSite) requested() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(slices.Sorted(slices.Values(s.paths)), " ")
}

// TestLinkIsFetchedOncePerGateway has gateways with 100 tabs and with 2, and one without previews.
func TestLinkIsFetchedOncePerGateway(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	t.Cleanup(c.kill)
	site, unlisted := startLinkedSite(t), startLinkedSite(t)
	ada := registerUsers(t, c.router, "ada")["ada"]
	drainEvents(ada)
	postAll(t, ada, "general", "hello")
	openTabs := func(user string, count int, flags ...string) (tabs []*simulatedPage) {
		url, cookie := startWeb(t, c.dir, c.router, flags...).addr("url"), "px="+rand.Text()
		for range count {
			tab, _ := openSimulatedPageWithCookie(t, url, cookie, user, "general", "")
			tab.awaitRow("hello")
			tabs = append(tabs, tab)
		}
		return tabs
	}
	tabs := slices.Concat(openTabs("bob", 100, "--preview-host", site.host), openTabs("kim", 2, "--preview-host", site.host))
	withoutPreviews := openTabs("lee", 1)[0]

	postAll(t, ada, "general", fmt.Sprintf("%[1]s/direct %[2]s/moved?%[1]s/redirected %[2]s/news", unlisted.url, site.url))
	withoutPreviews.awaitRow("/news")
	for _, tab := range tabs {
		tab.awaitRow("Page /news")
	}
	const want = "/moved /moved /news /news"
	await(t, "both redirects", func() bool { return strings.Count(site.requested(), "/moved") >= 2 })
	if got := site.requested(); got != want {
		t.Errorf("the listed host got %q, want %q", got, want)
	}
	if got := unlisted.requested(); got != "" {
		t.Errorf("the unlisted host got %q", got)
	}
}

// TestLongWebSitePreviews also checks and saves its views as TestLongWebAccessibility does, if WEB_SCREENSHOTS is set.
func TestLongWebSitePreviews(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startCluster(t)
	t.Cleanup(c.kill)
	site := startLinkedSite(t)
	ada := registerUsers(t, c.router, "ada")["ada"]
	drainEvents(ada)
	first := postAll(t, ada, "general", "first")
	postAll(t, ada, "general", slices.Repeat([]string{"one\ntwo\nthree"}, 20)...)
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router, "--preview-host", site.host).addr("url"), "mia")
	look := func(view string) {
		if os.Getenv("WEB_SCREENSHOTS") != "" {
			p.eval(loadAxe(t) + ";0")
			checkView(t, p, view)
		}
	}
	const isAtEnd = "(c => c.scrollHeight - c.scrollTop - c.clientHeight < 2)($('#conversation'))"
	p.resize(390, 844)

	t.Log("the page stays at the end when a preview arrives")
	p.click("#input", "")
	p.typeText(site.url + "/news")
	p.click("#send", "")
	p.see("#rows .site", "Page /news")
	p.see("#rows .site", "<b>tags</b>")
	p.await(isAtEnd + " && $('#conversation').scrollWidth === $('#conversation').clientWidth")
	look("site-preview")

	t.Log("a preview above the screen does not move the rows")
	p.await("$('#status').offsetHeight === 0")
	p.eval("$('#conversation').scrollTop -= 200")
	p.await("!$('#newest').hidden")
	// A browser scrolls by whole pixels, and the heights of rows are fractional. The last text follows the welcome, whose
	// height can change by itself.
	const tops = "$$('#rows .text').map(text => text.getBoundingClientRect().top).slice(-10, -1)"
	const hasNotMoved = tops + ".every((top, i) => Math.abs(top - window.tops[i]) <= 1)"
	checkStill := func() {
		t.Helper()
		if p.eval(hasNotMoved) != "true" {
			t.Errorf("the texts moved from %s to %s", p.eval("window.tops.join()"), p.eval(tops+".join()"))
		}
	}
	p.eval("window.tops = " + tops + "; 0")
	if err := ada.Edit(t.Context(), "general", first, site.url+"/edited is the page"); err != nil {
		t.Fatal(err)
	}
	p.await("$$('#rows .site').length === 2")
	checkStill()

	t.Log("a preview on the screen waits until its message has left the screen")
	p.eval("window.tops = " + tops + "; 0")
	if err := ada.Edit(t.Context(), "general", first+15, site.url+"/late\ntwo\nthree"); err != nil {
		t.Fatal(err)
	}
	p.see("#rows .text", "/late")
	p.await("$$('#rows .site').length === 3")
	checkStill()
	p.eval("$('#conversation').scrollTop = 0")
	p.await("$$('#rows .site').every(card => card.checkVisibility())")

	t.Log("a reply that is only in its thread")
	root := postAll(t, ada, "general", "a question")
	text := comms.Answer{User: "ada", Seq: root}.Content(site.url + "/reply")
	reply := client.Pending{Room: "general", Content: text, Answers: root, InThread: true}
	if _, err := ada.SendRecord(t.Context(), reply); err != nil {
		t.Fatal(err)
	}
	p.eval(fmt.Sprintf("location.hash = '#general/thread/%d'", root))
	p.see("#thread-rows .site", "Page /reply")
	look("site-preview-thread")
}
