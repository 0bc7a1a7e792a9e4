package systemtest

import (
	"fmt"
	"slices"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// pageWithRooms returns the page of a new user, who is in a number of new rooms.
func pageWithRooms(t testing.TB, rooms int) *tab {
	dir := t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "off")
	router := startRouter(t, dir).addr("client")
	p := startChromium(t).signUp(startWeb(t, dir, router).addr("url"), "ada")
	bob := connectWithKey(t, "bob", newKey(t), router)
	drainEvents(bob)
	for i := range rooms {
		name := fmt.Sprintf("project-%03d", i)
		if err := bob.Create(t.Context(), name, ""); err != nil {
			t.Fatal(err)
		}
		p.say("/join " + name)
		p.see("#start", "beginning of #"+name)
	}
	return p
}

func TestLongWebDirectoryPagesAndLastRoomIsKept(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "off")
	router := startRouter(t, dir).addr("client")
	bob := connectWithKey(t, "bob", newKey(t), router)
	for i := range 101 {
		if err := bob.Create(t.Context(), fmt.Sprintf("project-%03d", i), ""); err != nil {
			t.Fatal(err)
		}
	}
	p := startChromium(t).signUp(startWeb(t, dir, router).addr("url"), "ada")
	p.click("[data-panel=browse]", "")
	p.await("$$('#panel-body a').length === 100 && $('#panel-body').textContent.includes('active in')")
	p.click("#panel-body button", "Show more rooms")
	p.await("$$('#panel-body a').length > 101 && !$('[data-do=more-rooms]')")
	p.click("#panel-body a", "project-100")
	p.see("#start", "beginning of #project-100")
	p.say("hello")
	p.seeStored("hello")
	p.eval("history.replaceState(null, '', '/')")
	p.reload()
	p.see("#header", "project-100")
}

// BenchmarkWebKeyWithManyRooms compares the browser's CPU time for a key with 10 and with 250 rooms.
func BenchmarkWebKeyWithManyRooms(b *testing.B) {
	pages := []*tab{pageWithRooms(b, 10), pageWithRooms(b, 250)}
	for _, p := range pages {
		p.do("Performance.enable", params{"timeDomain": "threadTicks"})
	}
	var seconds [2]float64
	for b.Loop() {
		for i, p := range pages {
			before := p.taskSeconds()
			p.do("Input.dispatchKeyEvent", params{"type": "keyDown", "key": "a", "text": "a"})
			p.eval("new Promise(drawn => requestAnimationFrame(() => setTimeout(drawn)))")
			seconds[i] += p.taskSeconds() - before
		}
	}
	b.ReportMetric(1000*seconds[0]/float64(b.N), "ms/key-10")
	b.ReportMetric(1000*seconds[1]/float64(b.N), "ms/key-250")
	b.ReportMetric(seconds[1]/seconds[0], "ratio")
}

// taskSeconds returns the CPU time of the page's main thread.
func (p *tab) taskSeconds() float64 {
	type metric struct {
		Name  string
		Value float64
	}
	var result struct{ Metrics []metric }
	p.call(p.session, "Performance.getMetrics", nil, &result)
	return result.Metrics[slices.IndexFunc(result.Metrics, func(m metric) bool { return m.Name == "TaskDuration" })].Value
}
