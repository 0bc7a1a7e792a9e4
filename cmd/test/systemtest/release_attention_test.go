package systemtest

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
)

// lastBeforeActivity is the commit of release 0.5.0, the last in which every reply is a row of its room.
const lastBeforeActivity = "57b02605"

// seeNoBadge waits until the status line reports neither unread messages nor mentions.
func (w *pane) seeNoBadge() {
	w.t.Helper()
	w.see("no badge", func(screen string) bool {
		return !strings.Contains(screen, "unread") && !strings.Contains(screen, "@1")
	})
}

// joinAndReturn joins #there, and then returns to #here.
func (w *pane) joinAndReturn() {
	w.t.Helper()
	w.seeText("welcome to here")
	w.line("/join there")
	w.seeText("welcome to there")
	w.line("/join here")
	w.seeText("welcome to here")
}

// prepareRooms creates #here and #there, and returns a session of bob that is in #there.
func prepareRooms(t *testing.T, router string) *client.Session {
	t.Helper()
	bob := registerUsers(t, router, "bob")["bob"]
	for _, room := range []string{"here", "there"} {
		if err := bob.Create(t.Context(), room, ""); err != nil {
			t.Fatal(err)
		}
		postAll(t, bob, room, "welcome to "+room)
	}
	return bob
}

func TestReleasedClientShowsEveryReplyAndSharesReadPositions(t *testing.T) {
	t.Parallel()
	oldPx, dir := released.Px(t, lastBeforeActivity), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	bob := prepareRooms(t, router)
	oldTerm, newTerm := newTerminal(t), newTerminal(t)
	home := func(term *terminal) string { return strings.TrimPrefix(term.env[0], "XDG_STATE_HOME=") }
	await(t, "mona's account", func() bool {
		_, code := pxInHome(home(newTerm), "user", "register", "--router", router, "mona")
		return code == 0
	})
	if err := os.CopyFS(home(oldTerm), os.DirFS(home(newTerm))); err != nil { // copies the key
		t.Fatal(err)
	}
	args := "client --router " + router + " --user mona --room here"
	old := oldTerm.open("old", 80, 24, "exec "+oldPx+" "+args)
	current := newTerm.open("new", 80, 24, "exec "+pxBinary()+" "+args)
	old.joinAndReturn()
	current.joinAndReturn()
	replyInThread := func(root uint64, text string) {
		t.Helper()
		content := comms.Answer{User: "bob", Seq: root}.Content(text)
		reply := client.Pending{Room: "there", Content: content, Answers: root, InThread: true}
		if _, err := bob.PostRecord(reply); err != nil {
			t.Fatal(err)
		}
		awaitEvent(t, bob, func(m client.Message) bool { return m.Content == content && m.Fields.InThread() })
	}

	// The released client displays the replies in the room, which clears them on the new client.
	root := postAll(t, bob, "there", "a question")
	replyInThread(root, "a quiet reply")
	replyInThread(root, "@mona look")
	old.seeText("3 unread")
	current.seeText("1 unread")
	current.seeText("@1")
	old.keys("M-a")
	old.seeText("a quiet reply")
	old.seeText("@mona look")
	current.seeNoBadge()
	old.line("/join here")
	old.seeText("welcome to here")

	// Reading the room on the new client leaves a hidden reply marked on both, until its thread is displayed.
	postAll(t, bob, "there", "more news")
	replyInThread(root, "@mona again")
	old.seeText("2 unread")
	current.line("/join there")
	if screen := current.seeText("more news"); strings.Contains(screen, "@mona again") {
		t.Errorf("the room displays a reply that stays in its thread:\n%s", screen)
	}
	old.see("only the mention", func(screen string) bool {
		return !strings.Contains(screen, "unread") && strings.Contains(screen, "@1")
	})
	current.keys("M-a")
	current.seeText("@mona again")
	old.seeNoBadge()
}

// TestMentionsHaveBadgesOnAReleasedServer covers the client's fallback for shards that cannot list unread messages.
func TestMentionsHaveBadgesOnAReleasedServer(t *testing.T) {
	t.Parallel()
	oldPx, dir := released.Px(t, lastBeforeActivity), t.TempDir()
	serve := func(args ...string) *process {
		args = append(args, "--data", dir, "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
		p, err := launch(t, exec.Command(oldPx, args...))
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	serve("shard", "--name", "s1")
	router, term := serve("router", "--http", "off").addr("client"), newTerminal(t)
	bob := prepareRooms(t, router)
	drainEvents(bob)
	w := term.client("first", 80, 24, "--router", router, "--user", "mona", "--room", "here")
	w.seeRegistered("mona")
	w.joinAndReturn()
	postAll(t, bob, "there", "@mona while connected")
	w.seeText("@1")
	w.line("/quit")
	w.awaitExit()

	postAll(t, bob, "there", append([]string{"@mona while away"}, slices.Repeat([]string{"and on"}, 150)...)...)
	w = term.client("second", 80, 24, "--router", router, "--user", "mona", "--room", "here")
	w.seeText("99+ unread")
	w.seeText("@2")
	w.keys("M-a")
	w.seeText("@mona while connected")
	w.see("no Activity", func(screen string) bool { return !strings.Contains(screen, "Activity") })
}
