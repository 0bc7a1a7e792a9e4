package systemtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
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
			_, code := pxInHome(strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), "people", "--router", router, "claim", user)
			return code == 0
		})
		panes[user] = term.client(user, 80, 24, "--router", router, "--user", user, "--room", "together")
		panes[user].seeText("nobody has said anything yet")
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
	if strings.Contains(screen, "plan") || strings.Contains(screen, "draft") {
		t.Errorf("cat still has\n%s", screen)
	}
	cat.typeText("of yours") // the rest of the draft
	cat.keys("Enter")
	// Text that is typed before the client has read Enter counts as one paste with it, and is dropped.
	cat.see("keys that count again", func(screen string) bool { return !strings.Contains(screen, "press Enter to go on") })
	cat.line("a new sentence")
	if screen := cat.seeText("a new sentence"); strings.Contains(screen, "of yours") {
		t.Errorf("the next room gets\n%s", screen)
	}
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

// TestReadMarksSyncAcrossDevices also checks that the marks survive a crash of all clients.
func TestReadMarksSyncAcrossDevices(t *testing.T) {
	router := useSharedCluster(t, "here", "there").router
	t.Parallel()
	desk, laptop := newTerminal(t), newTerminal(t)
	home := func(term *terminal) string { return strings.TrimPrefix(term.env[0], "XDG_STATE_HOME=") }
	await(t, "mona claims a name", func() bool {
		_, code := pxInHome(home(desk), "people", "--router", router, "claim", "mona")
		return code == 0
	})
	if err := os.CopyFS(home(laptop), os.DirFS(home(desk))); err != nil { // copies the key
		t.Fatal(err)
	}
	open := func() (screens []*pane) {
		t.Helper()
		for i, term := range []*terminal{desk, laptop} {
			w := term.client([]string{"desk", "laptop"}[i], 80, 24, "--router", router, "--user", "mona", "--room", "here")
			w.seeText("nobody has said anything yet")
			screens = append(screens, w)
		}
		return screens
	}
	say := func(text string) {
		t.Helper()
		if out, errs, code := px("send", "--router", router, "--room", "there", text); code != 0 {
			t.Fatal(out, errs)
		}
	}
	seeUnread := func(screens []*pane) {
		t.Helper()
		for _, w := range screens {
			w.seeText("1 unread in 1 room")
		}
	}
	screens := open()
	for _, w := range screens {
		w.line("/join there")
		w.see("#there, joined", func(screen string) bool { // Earlier messages would count as read.
			return strings.Contains(screen, "#there") && strings.Contains(screen, "nobody has said anything yet")
		})
		w.line("/join here")
		w.seeText("#here")
	}
	say("have you read this?")
	seeUnread(screens)
	screens[0].keys("M-a")
	screens[0].seeText("have you read this?")
	screens[1].see("nothing new any more", func(screen string) bool {
		return !strings.Contains(screen, "unread") && strings.Contains(screen, "#here")
	})

	for _, term := range []*terminal{desk, laptop} {
		await(t, "what is read, on the disk", func() bool {
			files, err := filepath.Glob(filepath.Join(home(term), "positivity-exchange", "mona*", "client.json"))
			if err != nil || len(files) != 1 {
				t.Fatal(files, err)
			}
			saved, err := os.ReadFile(files[0])
			return err == nil && strings.Contains(string(saved), `"read": 1`)
		})
	}
	for _, w := range screens {
		w.end(syscall.SIGKILL)
	}
	say("and this?")
	screens = open()
	seeUnread(screens)

	guest := connectTo(t, "", router)
	drainEvents(guest)
	if err := guest.Join(t.Context(), "there", nil); err != nil {
		t.Fatal(err)
	}
	for _, text := range append([]string{"mona: look"}, slices.Repeat([]string{"and on"}, 50)...) {
		if _, err := guest.Send(t.Context(), "there", text); err != nil {
			t.Fatal(err)
		}
	}
	screens[1].seeText("52 unread") // Otherwise the mention could arrive while the room is open.
	screens[1].line("/join there")  // opens at the end, after the mention
	screens[1].seeText("and on")
	screens[0].see("the mention alone, which was on no screen", func(screen string) bool {
		return !strings.Contains(screen, "unread") && strings.Contains(screen, "@1")
	})
	screens[1].keys("M-a")
	screens[1].seeText("mona: look")
	screens[0].see("no mention any more", func(screen string) bool { return !strings.Contains(screen, "@1") })
}
