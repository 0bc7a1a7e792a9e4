package systemtest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// programOutput has lines of make, git diff, pytest and gcc that would lose characters as Markdown.
const programOutput = "find /srv -name *cache* -delete\n" +
	"```sh\n" +
	"/me is not a directory\n" +
	"- see [the docs](https://example.org) and `a`\n" +
	"- \\*kept\\* ~old~ **new**\n" +
	">       assert _id_ == __name__\n" +
	"## 1 failed\n" +
	"    3 |   int *p = *q;\n" +
	"      |        ^~~~~~~"

// shellUser runs commands with an account, on a device of its own.
type shellUser struct {
	t            *testing.T
	router, name string
	env          []string
}

func newShellUser(t *testing.T, router, name string) shellUser {
	t.Helper()
	home := t.TempDir()
	if out, code := pxInHome(home, "user", "register", "--router", router, name); code != 0 {
		t.Fatal(out)
	}
	return shellUser{t, router, name, []string{"XDG_STATE_HOME=" + home, "XDG_CONFIG_HOME=" + home}}
}

// client opens the full-screen client on the user's device, in an empty room.
func (u shellUser) client(room string) *pane {
	u.t.Helper()
	term := newTerminal(u.t)
	term.env = append(term.env, u.env...)
	w := term.client(u.name, 120, 50, append(u.flags(), "--room", room)...)
	w.seeText("no messages yet")
	return w
}

func (u shellUser) flags() []string { return []string{"--router", u.router, "--user", u.name} }

// try runs a command with input, and returns its standard output and error.
func (u shellUser) try(input, command string, args ...string) (out, errs string, code int) {
	cmd := exec.Command(pxBinary(), append(append([]string{command}, u.flags()...), args...)...)
	cmd.Env, cmd.Stdin = append(os.Environ(), u.env...), strings.NewReader(input)
	return runCommand(cmd)
}

// pipe is try for a command that must succeed.
func (u shellUser) pipe(input, command string, args ...string) string {
	u.t.Helper()
	out, errs, code := u.try(input, command, args...)
	if code != 0 {
		u.t.Fatalf("px %s %q: status %d: %s", command, args, code, errs)
	}
	return out
}

func (u shellUser) run(command string, args ...string) string {
	u.t.Helper()
	return u.pipe("", command, args...)
}

// objects returns the records of a room as px tail --json prints them.
func (u shellUser) objects(room string) (all []comms.RecordObject) {
	u.t.Helper()
	for line := range strings.Lines(u.run("tail", "--no-follow", "--json", room)) {
		var object comms.RecordObject
		if err := json.Unmarshal([]byte(line), &object); err != nil {
			u.t.Fatal(err)
		}
		all = append(all, object)
	}
	return all
}

// counts returns the result of px rooms --mine for the rooms that have unread messages.
func (u shellUser) counts() string {
	u.t.Helper()
	var rooms []struct {
		Label            string
		Unread, Mentions int
	}
	if err := json.Unmarshal([]byte(u.run("rooms", "--mine", "--json")), &rooms); err != nil {
		u.t.Fatal(err)
	}
	var counts []string
	for _, r := range rooms {
		if name, _, _ := strings.Cut(r.Label, "~"); r.Unread+r.Mentions > 0 {
			counts = append(counts, fmt.Sprintf("%s %d @%d", name, r.Unread, r.Mentions))
		}
	}
	return strings.Join(counts, ", ")
}

// createPrivate creates a private room, and returns its full name.
func (u shellUser) createPrivate(args ...string) string {
	u.t.Helper()
	out, errs, _ := u.try("", "create", append([]string{"--private"}, args...)...)
	room := regexp.MustCompile(`[a-z-]+~[a-z0-9]+`).FindString(out + errs)
	if room == "" {
		u.t.Fatalf("px create: %s%s", out, errs)
	}
	return room
}

func TestOnlyStandardInputIsLiteral(t *testing.T) {
	const room = "literal-field"
	u := newShellUser(t, useSharedCluster(t, room).relay, "literal-author")
	t.Parallel()
	u.run("send", "--room", room, "*argument*")
	u.pipe("*line*\n\"escaped\"\n", "send", "--room", room)
	u.pipe("*markdown*\n", "send", "--room", room, "--markdown", "--id", "job")
	u.pipe("*markdown*\n", "send", "--room", room, "--id", "job")
	u.pipe(strings.Repeat("*part*\n", 3000), "send", "--room", room, "--whole")
	u.run("edit", room, "2", "*edited*")
	var got []bool
	for _, object := range u.objects(room) {
		got = append(got, object.Literal)
	}
	if want := "[false true true false true true false]"; fmt.Sprint(got) != want {
		t.Errorf("got the flags %v, want %s", got, want)
	}
}

func TestPipedOutputIsDisplayedAsStoredInTerminal(t *testing.T) {
	const room, other = "literal-terminal", "literal-activity"
	router := useSharedCluster(t, room, other).router
	t.Parallel()
	author, reader := newShellUser(t, router, "literal-ci"), newShellUser(t, router, "literal-reader")
	w := reader.client(other)
	w.line("/join " + room)
	w.seeText("#" + room)
	author.pipe(programOutput, "send", "--room", room)
	author.pipe(programOutput, "send", "--room", room, "--whole")
	for line := range strings.SplitSeq(programOutput, "\n") {
		w.see("twice: "+line, func(screen string) bool { return strings.Count(screen, " "+line) == 2 })
	}

	t.Log("a collapsed message may end with a code fence")
	author.pipe(strings.Repeat("_x_\n", 9)+"```go\n"+strings.Repeat("hidden\n", 30), "send", "--room", room, "--whole")
	w.see("the folded message", func(screen string) bool {
		return strings.Contains(screen, "30 more lines") && strings.Contains(screen, "```go")
	})

	t.Log("Activity and search results")
	author.pipe("@literal-reader rm *a* _b_", "send", "--room", other)
	w.keys("M-m")
	w.seeText("@literal-reader rm *a* _b_")
	w.keys("C-c")
	w.see("the room", func(screen string) bool { return !strings.Contains(screen, "rm *a*") })
	w.line("/find in:" + other + " rm")
	w.seeText("@literal-reader rm *a* _b_")
}

func TestLongWebDisplaysPipedOutputAsStored(t *testing.T) {
	testlevel.Long(t)
	const room, other = "literal-web", "literal-web-activity"
	c := useSharedCluster(t, room, other)
	t.Parallel()
	author := newShellUser(t, c.router, "literal-web-ci")
	author.run("send", "--room", room, "*formatted*")
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#"+room, "literal-web-reader")
	p.see("#rows b", "formatted")
	folded := strings.Repeat("_x_\n", 9) + "```go"
	author.pipe(programOutput, "send", "--room", room)
	author.pipe(programOutput, "send", "--room", room, "--whole")
	author.pipe(folded+strings.Repeat("\nhidden", 30), "send", "--room", room, "--whole")
	const displayed = `[...document.querySelectorAll('#rows .literal')].map(text => text.innerText).join('\n')`
	p.await(fmt.Sprintf("%s === %q", displayed, programOutput+"\n"+programOutput+"\n"+folded))
	p.see("#rows .literal a", "https://example.org")

	t.Log("Activity")
	p.say("/join " + other)
	p.await(fmt.Sprintf("location.hash === %q", "#"+other))
	author.pipe("@literal-web-reader rm *a* _b_", "send", "--room", room)
	p.awaitActivity("1")
	p.click("[data-activity]", "")
	p.see("body", "@literal-web-reader rm *a* _b_")
}

func TestRoomsMineAgreesWithTheClient(t *testing.T) {
	const room, quiet = "mine-busy", "mine-quiet"
	router := useSharedCluster(t, room, quiet).router
	t.Parallel()
	ada, bob := newShellUser(t, router, "mine-ada"), newShellUser(t, router, "mine-bob")
	if got := ada.run("rooms", "--mine", "--json"); got != "[]\n" {
		t.Errorf("a new account has the rooms %s", got)
	}
	board := ada.createPrivate("--invite", bob.name, "mine-board")
	w := ada.client(room)
	w.line("/join " + quiet)
	await(t, "the account lists the rooms", func() bool {
		rooms := ada.run("rooms", "--mine")
		return strings.Contains(rooms, room) && strings.Contains(rooms, quiet)
	})
	bob.pipe("one\ntwo\n@mine-ada three\n", "send", "--room", room)
	bob.pipe("one\ntwo\n", "send", "--room", "@mine-ada")
	bob.run("send", "--room", board, "one")
	w.see("the badges", regexp.MustCompile(`(?s)mine-board\] +\d+ │.*mine-busy +@1 │.*mine-bob +2 │`).MatchString)
	unread := regexp.MustCompile(`mine-board\] +(\d+) │`).FindStringSubmatch(w.screen())[1]
	want := "#mine-board " + unread + " @0, #mine-busy 3 @1, @mine-bob 2 @0"
	for range 2 { // The first run has marked nothing as read.
		await(t, "the counts are "+want, func() bool { return ada.counts() == want })
	}

	t.Log("the running client has not stored its read position in the account yet")
	w.line("/join " + room)
	w.seeText("three")
	w.keys("End")
	await(t, "the room is read", func() bool { return !strings.Contains(ada.counts(), room) })
}

func TestSearchAndTailUnderstandRoomNames(t *testing.T) {
	const room = "names-public"
	router := useSharedCluster(t, room).router
	t.Parallel()
	ada, bob := newShellUser(t, router, "names-ada"), newShellUser(t, router, "names-bob")
	board := ada.createPrivate("names-board")
	ada.run("send", "--room", board, "quokka on the board")
	bob.run("send", "--to", ada.name, "quokka in person")
	bob.run("send", "--room", room, "quokka in public")
	ada.run("send", "--room", room, "--reply-to", "1", "a reply")
	ada.run("react", "@names-bob", "1", ":tada:")
	for _, c := range []struct {
		args, want string
		code       int
	}{
		{"tail --no-follow @names-bob", "quokka in person", 0},
		{"send --room @names-ada a-note", "holds an account's settings", exitUsage},
		{"search @names-bob quokka", "quokka in person", 0},
		{"search --all in:@names-bob quokka", "quokka in person", 0},
		{"search --all in:names-board quokka", "quokka on the board", 0},
		{"search --all in:* quokka", "quokka on the board", 0},
		{"search " + board + " in:#names-board quokka", "quokka on the board", 0},
		{"search names-public from:me from:names-bob", "px: 2 found", 0},
		{"search names-public names-bob", "no message in #names-public matches", exitFailed},
		{"search names-public in:names-board quokka", "names a room other than #names-public", exitFailed},
		{"search --all in:names-none quokka", "cannot search #names-none", exitFailed},
		{"search --all in:names-public in:@names-none quokka", "cannot search @names-none", exitFailed},
	} {
		args := strings.Fields(c.args)
		if out, errs, code := ada.try("", args[0], args[1:]...); code != c.code || !strings.Contains(out+errs, c.want) {
			t.Errorf("px %s: got status %d and %q, want %d and %q", c.args, code, out+errs, c.code, c.want)
		}
	}
	_, errs, code := bob.try("", "search", "--all", "in:"+board, "quokka")
	if code != exitFailed || !strings.Contains(errs, "cannot search") {
		t.Errorf("a search of another user's room: status %d: %s", code, errs)
	}
}

func TestEditHasItsTextWithoutReplyPrefix(t *testing.T) {
	const room = "edit-text"
	u := newShellUser(t, useSharedCluster(t, room).router, "edit-text-ada")
	t.Parallel()
	u.run("send", "--room", room, "question")
	u.run("send", "--room", room, "--reply-to", "1", "running")
	u.run("edit", room, "2", "passed")
	u.run("edit", room, "1", "build #1: failed")
	edits := u.objects(room)[2:]
	if got := edits[0]; got.Text != "passed" || got.Value != "edit-text-ada #1: passed" {
		t.Errorf("the edit of a reply is %+v", got)
	}
	if got := edits[1]; got.Text != "build #1: failed" {
		t.Errorf("the edit of a message that resembles a reply is %+v", got)
	}
}

func TestTerminalGetsDatesAndNumbers(t *testing.T) {
	dir, then := t.TempDir(), time.Date(2020, 3, 4, 12, 0, 0, 0, time.UTC).UnixMilli()
	to := comms.Answer{User: "ada", Seq: 1}
	reply := comms.JoinContent(to.Content("yes"), to.Fields())
	storeRecords(t, dir, []roomlog.Record{
		{Room: "old", Kind: roomlog.KindCreated, Time: then},
		{Room: "old", Seq: 1, Kind: roomlog.KindMessage, User: "ada", ID: "1", Time: then, Content: "lunch?"},
		{Room: "old", Seq: 2, Kind: roomlog.KindAnswer, User: "bob", ID: "2", Time: then, Content: reply},
	})
	startShard(t, dir, "s1")
	t.Parallel()
	script := fmt.Sprintf("export TZ=UTC PX_ROUTER=%s; %s tail old --no-follow; %[2]s search old lunch; "+
		"%[2]s tail old --no-follow | sed 's/^/piped /'; cat", startRouter(t, dir).addr("client"), pxBinary())
	w := newTerminal(t).open("shell", 100, 24, script)
	w.seeText("2020-03-04 12:00 bob (to ada #1): yes")
	w.seeText("2020-03-04 12:00 #1 ada: lunch?")
	w.seeText("piped 12:00 bob: ada #1: yes")
}
