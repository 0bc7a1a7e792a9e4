package systemtest

import (
	"fmt"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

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
