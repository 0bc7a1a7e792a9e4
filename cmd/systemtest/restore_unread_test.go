package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/resources/testlevel"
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
}
