package systemtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestDirectMessagesAndPrivateRoomInTerminals has two users exchange direct messages, and three use a private room. One is banned,
// and must keep none of that room's messages or drafts.
func TestDirectMessagesAndPrivateRoomInTerminals(t *testing.T) {
	router := useSharedCluster(t, "together").router
	t.Parallel()
	panes, homes := map[string]*pane{}, map[string]string{}
	for _, user := range []string{"ann", "ben", "cat"} {
		term := newTerminal(t)
		homes[user] = filepath.Dir(term.socket)
		await(t, user+" claims a name", func() bool {
			_, code := pxInHome(strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), "user", "--router", router, "register", user)
			return code == 0
		})
		panes[user] = term.client(user, 80, 24, "--router", router, "--user", user, "--room", "together")
		panes[user].seeText("no messages yet")
	}
	ann, ben, cat := panes["ann"], panes["ben"], panes["cat"]
	listed := func(w *pane, room string) {
		t.Helper()
		w.see(room+" in the list, with something new", func(screen string) bool {
			for line := range strings.Lines(screen) {
				if words := strings.Fields(line); len(words) > 2 && words[0] == room && words[1] != "│" && words[2] == "│" {
					return true
				}
			}
			return false
		})
	}
	ann.line("/msg ben hello there")
	listed(ben, "ann")
	ben.keys("M-a")
	ben.seeText("hello there")
	ben.line("hello yourself")
	ann.seeText("hello yourself")

	ann.line("/private board Plans")
	ann.seeText("[board]  Plans")
	ann.line("/invite ben")
	ann.line("/invite cat")
	ann.line("the plan is this")
	listed(ben, "[board]")
	listed(cat, "[board]")
	cat.keys("M-a")
	cat.seeText("the plan is this")
	cat.typeText("a draft of mine")
	cat.seeText("a draft of mine")
	ann.line("/ban cat")
	screen := cat.seeText("you are not in #board any more")
	if strings.Contains(screen, "plan") {
		t.Errorf("cat still has\n%s", screen)
	}
	cat.typeText("of yours") // the rest of the draft
	cat.keys("Enter")
	cat.seeText("not sent to #board: a draft of mineof yours")
	cat.line("/discard")
	cat.see("no unsent text", func(screen string) bool { return !strings.Contains(screen, "not sent") })
	pid := strconv.Itoa(cat.pid())
	cat.keys("C-q")
	awaitExits([]string{pid})
	if err := filepath.WalkDir(homes["cat"], func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		for _, text := range []string{"the plan", "draft of mine", "board~"} {
			if strings.Contains(string(b), text) {
				t.Errorf("%s still has %q", path, text)
			}
		}
		return err
	}); err != nil {
		t.Error(err)
	}
}
