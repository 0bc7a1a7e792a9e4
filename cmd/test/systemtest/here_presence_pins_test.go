package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

func TestHereAndPresenceThroughRelay(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster")
	}
	t.Parallel()
	router := freeAddr(t)
	start(t, "up", "--no-client", "--shards", "1", "--data", t.TempDir(), "--listen", router, "--public", router, "--http", "off", "--gossip", "127.0.0.1:0")
	checkHereAndPresence(t, router)
	checkPinsAndReplies(t, router)
}

func TestHereAndPresenceOnJetStream(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster")
	}
	t.Parallel()
	c := newNATSCluster(t, natstest.Start(t, natstest.Config{}).URL())
	c.start("shard", "--name", "s1")
	router := c.router()
	checkHereAndPresence(t, router)
	checkPinsAndReplies(t, router)
}

// checkPinsAndReplies runs each command in a new line-mode client, which has loaded no messages.
func checkPinsAndReplies(t *testing.T, router string) {
	home := t.TempDir()
	awaitOutput(t, home, 0, "dee", "user", "register", "--router", router, "dee")
	awaitOutput(t, home, 0, "", "create", "--router", router, "--user", "dee", "board")
	for _, step := range []struct{ line, want, unwanted string }{
		{line: "the password is fish"}, // The first record is the room's creation.
		{line: "/goto 2\n/reply #2 thanks"},
		{line: "dee wrote #2: the password is cod"},
		{"/replies 2", "thanks\n* 1 found", "cod"},
		{line: "/pin 2"},
		{line: "/pins", want: "pinned #2 dee: the password is fish"},
		{line: "/delete #2"},
		{"/pins", "pinned #2 (deleted)", "fish"},
	} {
		cmd := exec.Command(pxBinary(), "client", "--plain", "--router", router, "--room", "board", "--user", "dee")
		cmd.Env, cmd.Stdin = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home), strings.NewReader(step.line+"\n")
		out, errs, status := runCommand(cmd)
		if status != 0 || !strings.Contains(out, step.want) || step.unwanted != "" && strings.Contains(out, step.unwanted) {
			t.Errorf("%s: status %d: %s%s", step.line, status, out, errs)
		}
	}
}

func checkHereAndPresence(t *testing.T, router string) {
	const room = "here"
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, bobKey, catKey := t.Context(), newKey(t), newKey(t)
	ada, bob := connectWithKey(t, "ada", newKey(t), router), connectWithKey(t, "bob", bobKey, router)
	connectWithKey(t, "cat", catKey, router).Close()
	must(ada.Create(ctx, room, ""))
	must(ada.Join(ctx, room, nil))
	send := []string{"send", "--router", router, "--room", room}
	for range 2 {
		mustPx(t, 0, append(send, "--user", "bob", "--key", keyFile(t, bobKey), "--id", "once", "--here", "@here lunch?")...)
	}
	if _, errs := mustPx(t, exitFailed, append(send, "--user", "cat", "--key", keyFile(t, catKey), "--here", "@here me too")...); !strings.Contains(errs, "wait 10 min") {
		t.Errorf("the second @here: %s", errs)
	}
	if _, errs := mustPx(t, 0, append(send, "--user", "gus", "--here", "@here as text")...); !strings.Contains(errs, "requires an account") {
		t.Errorf("a guest's @here: %s", errs)
	}
	if _, errs := mustPx(t, 0, append(send, "--user", "cat", "--key", keyFile(t, catKey), "@here build failed")...); !strings.Contains(errs, "put --here before") {
		t.Errorf("@here without --here: %s", errs)
	}
	for _, user := range []string{"bob", "gus", "cat"} {
		if m := awaitEvent(t, ada, func(client.Message) bool { return true }); m.User != user || m.Fields.Here() != (user == "bob") {
			t.Errorf("got %+v, want the message from %s", m, user)
		}
	}
	for text, notifies := range map[string]bool{"> @here": false, "_@here_": true} {
		_, err := ada.PostRecord(client.Pending{Room: room, Content: text, Here: true})
		must(err)
		if m := awaitEvent(t, ada, func(client.Message) bool { return true }); m.Content != text || m.Fields.Here() != notifies {
			t.Errorf("%q is stored as %+v", text, m)
		}
	}

	personal := comms.PersonalRoom("bob")
	wantStatus := func(when, user, want string) {
		t.Helper()
		if got, err := ada.Whois(ctx, user); got != want || err != nil {
			t.Errorf("%s: %s is %q (%v), want %s", when, user, got, err, want)
		}
	}
	wantStatus("without an account", "nobody", comms.StatusOffline)
	wantStatus("before joining", "bob", comms.StatusOffline)
	must(bob.Join(ctx, personal, nil))
	wantStatus("after joining", "bob", comms.StatusOnline)
	must(bob.SetAway(ctx, true))
	wantStatus("idle", "bob", comms.StatusAway)
	second := connectWithKey(t, "bob", bobKey, router)
	must(second.Join(ctx, personal, nil))
	wantStatus("with an active second client", "bob", comms.StatusOnline)
	must(second.SetAway(ctx, true))
	wantStatus("both idle", "bob", comms.StatusAway)
	must(bob.SetAway(ctx, false))
	for _, key := range []string{comms.FactHidden, comms.FactIgnored + "ada"} {
		must(bob.SetFact(ctx, personal, comms.Fact{Key: key, Value: "yes"}))
		wantStatus(key, "bob", comms.StatusOffline)
		must(bob.SetFact(ctx, personal, comms.Fact{Key: key}))
		wantStatus("after removing "+key, "bob", comms.StatusOnline)
	}
	// Going away has sent nothing, even to the user's other client.
	awaitEvent(t, second, func(e client.Event) bool {
		if told, _ := e.(client.FactTold); told.Fact.Key == comms.FactAway {
			t.Errorf("the second client received %+v", told)
		}
		m, isRecord := e.(client.Message)
		if fact, _ := m.Fields.Fact(); isRecord && fact.Key != comms.FactHidden {
			t.Errorf("the first record is %+v", m)
		}
		return isRecord
	})
	tail := exec.Command(pxBinary(), "tail", "--direct", "--router", router, "--user", "cat", "--key", keyFile(t, catKey))
	must(tail.Start())
	defer tail.Wait()
	defer tail.Process.Kill()
	await(t, "the status away for a user who runs only px tail --direct", func() bool {
		status, err := ada.Whois(ctx, "cat")
		return err == nil && status == comms.StatusAway
	})
	if _, err := connectTo(t, "gus", router).Whois(ctx, "bob"); err == nil || !strings.Contains(err.Error(), "requires an account") {
		t.Errorf("a guest's whois: %v", err)
	}
}

func TestHerePresenceAndPinsOverSSH(t *testing.T) {
	t.Parallel()
	addr := startGateway(t, useSharedCluster(t))
	petra, pat := dialSSH(t, addr, "petra", newSSHSigner(t)).chat("dumb"), dialSSH(t, addr, "pat", newSSHSigner(t)).chat("dumb")
	do := func(u *sshUser, line, want string) {
		t.Helper()
		u.line(line)
		u.see(want)
	}
	do(petra, "/create pinboard", "you are in #pinboard")
	do(pat, "/join pinboard", "you are in #pinboard")
	do(pat, "@here the password is fish", "pat: @here the password")
	do(pat, "@here again", "not sent to #pinboard: @here or @channel was used")
	page, err := connectTo(t, "", useSharedCluster(t).router).History(testContext(t), comms.History{Room: "pinboard", Before: comms.MaxSeq, Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	seq := fmt.Sprint("#", page.Head)
	do(pat, "/pin "+seq, "only owners can pin")
	do(petra, "/pin "+seq, "petra: pinned "+seq)
	do(pat, "/pins", "pinned "+seq+" pat: @here the password is fish")
	do(pat, "/delete "+seq, "deleted "+seq)
	do(petra, "/pins", "pinned "+seq+` \(deleted\)`)
	do(petra, "/unpin "+seq, "petra: unpinned "+seq)
	do(petra, "/pins", "no messages are pinned")

	do(petra, "/whois pat", "pat is online")
	do(pat, "/presence hide", "you appear offline")
	do(petra, "/whois pat", "pat is offline")
}

func TestLongWebHerePresenceAndPins(t *testing.T) {
	testlevel.Long(t)
	const room = "web-pins"
	c := useSharedCluster(t)
	t.Parallel()
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#general", "web-pinner")
	p.say("/create " + room)
	p.see("#start", "beginning of #"+room) // The header has the name before the room exists.
	other := registerUsers(t, c.router, "web-caller")["web-caller"]
	for _, name := range []string{room, comms.PersonalRoom("web-caller")} {
		if err := other.Join(t.Context(), name, nil); err != nil {
			t.Fatal(err)
		}
	}
	p.say("@here the secret is fish")
	m := awaitEvent(t, other, func(m client.Message) bool { return m.Fields.Here() })
	p.click("#rows .text", "fish")
	p.click("[data-panel=message]", "")
	p.click("dialog button", "Pin")
	p.see("#rows", "pinned a message")
	p.click("[data-panel=room]", "")
	p.see("dialog", "Slow mode") // The menu moves when the room's settings arrive.
	p.click("dialog button", "Pinned messages")
	p.see("dialog", "@here the secret is fish")
	p.click("[data-do=close]", "")
	p.click("#input", "") // Closing the dialog has focused the button that opened it.
	p.say(fmt.Sprint("/delete #", m.Seq))
	p.await(`!$('#rows').textContent.includes('fish')`)
	p.say("/dm web-caller hello")
	p.see("h1 + p", "online")
}
