package systemtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestReadMarksOfManyRoomsAreSyncedAndStored uses 1,000 rooms with long names, whose marks take 66 KB.
func TestReadMarksOfManyRoomsAreSyncedAndStored(t *testing.T) {
	router, key := useSharedCluster(t).router, newKey(t)
	t.Parallel()
	one, other := connectWithKey(t, "dora", key, router), connectWithKey(t, "dora", key, router)
	personal := comms.PersonalRoom("dora")
	if err := other.Join(t.Context(), personal, nil); err != nil {
		t.Fatal(err)
	}
	marks := comms.Marks{}
	for n := range 1000 {
		marks[fmt.Sprintf("%s-%04d", strings.Repeat("a", 55), n)] = comms.Mark{Read: uint64(100000 + n)}
	}
	if err := one.TellRead(t.Context(), marks); err != nil {
		t.Fatal(err)
	}
	heard := comms.Marks{}
	take := func(fact comms.Fact) {
		read, err := comms.ParseMarks(fact.Value)
		if err != nil || !fact.TellsRead() {
			t.Fatalf("%s: %v", fact.Key, err)
		}
		for room, mark := range read {
			heard[room] = heard[room].With(mark)
		}
	}
	awaitEvent(t, other, func(told client.FactTold) bool {
		take(told.Fact)
		return len(heard) == len(marks)
	})
	for _, fact := range marks.Facts() {
		if err := one.SetFact(t.Context(), personal, fact); err != nil {
			t.Fatal(err)
		}
	}
	kept, err := other.Facts(t.Context(), personal)
	if err != nil {
		t.Fatal(err)
	}
	clear(heard)
	for _, fact := range kept {
		take(fact)
	}
	if heard.String() != marks.String() {
		t.Errorf("%d of %d positions are kept", len(heard), len(marks))
	}
}

// TestClientsLearnOfUsersOtherClients covers direct and relayed clients. A user's only client does not broadcast read marks,
// so it must learn when another connects.
func TestClientsLearnOfUsersOtherClients(t *testing.T) {
	c, key := useSharedCluster(t), newKey(t)
	t.Parallel()
	personal := comms.PersonalRoom("thea")
	for _, routers := range [][2]string{{c.router, c.router}, {c.relay, c.relay}, {c.router, c.relay}} {
		var clients []*client.Session
		for n, router := range routers {
			s := connectWithKey(t, "thea", key, router)
			if err := s.Join(t.Context(), personal, nil); err != nil {
				t.Fatal(err)
			}
			clients = append(clients, s)
			for _, s := range clients {
				awaitEvent(t, s, func(told client.FactTold) bool { return told.Clients == n+1 })
			}
		}
		if err := clients[0].TellRead(t.Context(), comms.Marks{"go": {Read: 7}}); err != nil {
			t.Fatal(err)
		}
		awaitEvent(t, clients[1], func(told client.FactTold) bool { return told.Fact.Value == "go:7" })
		if err := clients[1].Close(); err != nil {
			t.Fatal(err)
		}
		awaitEvent(t, clients[0], func(told client.FactTold) bool { return told.Clients == 1 })
		if err := clients[0].Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestReadMarksSyncAcrossDevices also checks that the marks survive a crash of all clients.
func TestReadMarksSyncAcrossDevices(t *testing.T) {
	router := useSharedCluster(t, "here", "there").router
	t.Parallel()
	desk, laptop := newTerminal(t), newTerminal(t)
	home := func(term *terminal) string { return strings.TrimPrefix(term.env[0], "XDG_STATE_HOME=") }
	await(t, "mona claims a name", func() bool {
		_, code := pxInHome(home(desk), "user", "--router", router, "register", "mona")
		return code == 0
	})
	if err := os.CopyFS(home(laptop), os.DirFS(home(desk))); err != nil { // copies the key
		t.Fatal(err)
	}
	open := func() (screens []*pane) {
		t.Helper()
		for i, term := range []*terminal{desk, laptop} {
			w := term.client([]string{"desk", "laptop"}[i], 80, 24, "--router", router, "--user", "mona", "--room", "here")
			w.seeText("no messages yet")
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
			return strings.Contains(screen, "#there") && strings.Contains(screen, "no messages yet")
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
	for _, text := range append(slices.Repeat([]string{"and on"}, 50), "mona: look") {
		if _, err := guest.Send(t.Context(), "there", text); err != nil {
			t.Fatal(err)
		}
	}
	screens[1].seeText("52 unread") // Otherwise the mention could arrive while the room is open.
	screens[1].line("/join there")  // opens at the first unread message, far above the mention
	screens[1].seeText("and this?")
	screens[0].see("the mention, which was on no screen", func(screen string) bool {
		return !strings.Contains(screen, "52 unread") && strings.Contains(screen, "Activity 1")
	})
	screens[1].keys("M-a")
	screens[1].seeText("mona: look")
	screens[0].see("no mention any more", func(screen string) bool { return !strings.Contains(screen, "@1") })
}

// A terminal that hangs up sends SIGHUP and SIGCONT, neither of which shows that the user has seen anything.
func TestClosedTerminalKeepsAnUnattendedMention(t *testing.T) {
	router := useSharedCluster(t, "hangup").router
	t.Parallel()
	term := newTerminal(t)
	w := term.client("hana", 80, 24, "--router", router, "--user", "hana", "--room", "hangup")
	w.seeText("no messages yet")
	mustPx(t, 0, "send", "--router", router, "--room", "hangup", "@hana call me")
	w.seeText("call me")
	pid := strconv.Itoa(w.pid())
	term.tmux("kill-session", "-t", "="+w.name)
	awaitExits([]string{pid})
	files, _ := filepath.Glob(filepath.Join(strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), "*", "hana*", "client.json"))
	if len(files) != 1 {
		t.Fatalf("the saved states are %q, want one", files)
	}
	var saved state.Saved
	text, err := os.ReadFile(files[0])
	if err = cmp.Or(err, json.Unmarshal(text, &saved)); err != nil {
		t.Fatal(err)
	}
	if room := saved.Rooms["hangup"]; room.Read > 0 && len(room.Unseen) == 0 {
		t.Errorf("the mention is saved as seen: %+v", room)
	}
}
