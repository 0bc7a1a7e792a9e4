package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testlevel"
)

// Devices keep their own read positions, which after a restore cover the numbers of new messages.
func TestLongWebAndTerminalShowMentionsAfterARestore(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, router, web := t.TempDir(), freeAddr(t), freeAddr(t)
	up := func(data string) *process {
		return start(t, "up", "--no-client", "--shards", "1", "--data", data, "--listen", router, "--web", web,
			"--gossip", "127.0.0.1:0", "--http", "off")
	}
	run := func(args ...string) { awaitOutput(t, t.TempDir(), 0, "", args...) }
	mention := func(text string) { run("send", "--router", router, "--room", "there", "@mona @wendy "+text) }
	server := up(dir)
	prepareRooms(t, router).Close()
	term := newTerminal(t)
	awaitOutput(t, strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), 0, "", "user", "register", "--router", router, "mona")
	command := "exec " + pxBinary() + " client --router " + router + " --user mona --room here"
	mona := term.open("before", 80, 24, command)
	mona.joinAndReturn()
	wendy := startChromium(t).signUp("http://"+web+"/#there", "wendy")
	backup := filepath.Join(t.TempDir(), "rooms.jsonl")
	run("export", "--data", dir, backup)

	for _, text := range []string{"lost one", "lost two", "lost three"} {
		mention(text)
	}
	lines := term.open("lines", 120, 50, command+" --plain") // This client keeps running.
	lines.seeText("lost three")
	wendy.see("#rows", "lost three")
	wendy.await("/ there:[4-9]/.test(localStorage.getItem('px.marks.wendy'))")
	wendy.say("/join here")
	wendy.see("#rows", "welcome to here")
	wendy.do("Page.navigate", params{"url": "about:blank"})
	mona.line("/join there")
	mona.seeText("lost three")
	mona.line("/join here")
	mona.seeText("welcome to here")
	mona.end(syscall.SIGTERM)
	server.kill()

	restored := t.TempDir()
	if err := os.Link(filepath.Join(dir, "secret"), filepath.Join(restored, "secret")); err != nil {
		t.Fatal(err)
	}
	run("import", "--data", restored, backup)
	up(restored)
	mention("new one")
	mention("new two")
	term.open("after", 80, 24, command).seeText("@2")
	wendy.do("Page.navigate", params{"url": "http://" + web + "/#here"})
	wendy.awaitActivity("2")
	mention("new three") // The page's positions have been applied by the time that this arrives.
	wendy.awaitActivity("3")
	lines.seeText("new one")
}

// Replies that wait during the outage must not answer the messages that reuse the lost ones' numbers.
func TestLongWebAndTerminalRejectRepliesToLostMessages(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, router, web := t.TempDir(), freeAddr(t), freeAddr(t)
	up := func(data, router string, more ...string) *process {
		return start(t, append([]string{"up", "--no-client", "--shards", "1", "--data", data, "--listen", router,
			"--gossip", "127.0.0.1:0", "--http", "off"}, more...)...)
	}
	run := func(args ...string) string { return awaitOutput(t, t.TempDir(), 0, "", args...) }
	server := up(dir, router, "--web", web)
	term := newTerminal(t)
	mona := term.open("mona", 100, 24, "exec "+pxBinary()+" client --router "+router+" --user mona --room general")
	wendy := startChromium(t).signUp("http://"+web+"/#general", "wendy")
	walt := startChromium(t).signUp("http://"+web+"/#general", "walt")
	backup := filepath.Join(t.TempDir(), "rooms.jsonl")
	run("export", "--data", dir, backup)
	run("send", "--router", router, "--user", "sam", "--room", "general", "shall we deploy?")
	mona.seeText("shall we deploy?")
	wendy.see("#rows", "shall we deploy?")
	seq := wendy.eval(`$$('#rows [data-seq]').at(-1).dataset.seq`)
	wendy.click("#rows .text", "shall we deploy?")
	wendy.click(".toolbar [data-do=reply]", "")
	walt.click("#rows .text", "shall we deploy?")
	walt.click(".toolbar [data-do=thread]", "")
	walt.see("#thread", "shall we deploy?")
	server.kill()
	mona.line("/reply #" + seq + " yes from mona")
	wendy.say("yes from wendy")
	mona.typeText("/reply #" + seq + " yes from a draft")
	walt.typeText("yes from a thread's draft")

	restored, elsewhere := t.TempDir(), freeAddr(t)
	if err := os.Link(filepath.Join(dir, "secret"), filepath.Join(restored, "secret")); err != nil {
		t.Fatal(err)
	}
	run("import", "--data", restored, backup)
	hidden := up(restored, elsewhere) // The number is reused before the clients reconnect.
	run("send", "--router", elsewhere, "--user", "sam", "--room", "general", "shall we delete everything?")
	hidden.kill()
	up(restored, router, "--web", web)
	mona.seeText("has lost the message")
	wendy.see("#outbox", "has lost the message")
	mona.seeText("shall we delete everything?")
	mona.keys("Enter")
	mona.seeText("the server lost messages")
	walt.see("#thread", "shall we delete everything?")
	walt.press("Enter", 0)
	walt.see("#thread-outbox", "has lost the message")
	if stored := run("tail", "--router", router, "--room", "general", "--no-follow"); strings.Contains(stored, "yes from") {
		t.Errorf("a reply was stored:\n%s", stored)
	}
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
