package systemtest

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// postWithFiles posts files and a comment as one message, and returns the comment's first record.
func postWithFiles(t *testing.T, s *client.Session, comment client.Pending, to comms.Answer, names ...string) client.Message {
	t.Helper()
	for _, name := range names {
		p, err := s.Upload(testContext(t), client.Upload{Room: comment.Room, Name: name, Content: strings.NewReader(name)})
		if err == nil {
			p.AfterFile, p.InThread = comment.AfterFile, comment.InThread
			comment.AfterFile, err = s.PostRecord(state.AsReply(p, to))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	ids, err := s.PostLong(state.AsReply(comment, to))
	if err != nil {
		t.Fatal(err)
	}
	var stored []client.Message
	for _, id := range ids {
		stored = append(stored, awaitEvent(t, s, func(m client.Message) bool { return m.ID == id }))
	}
	return stored[0]
}

func TestCommentAndFilesAreCountedAndDeletedTogether(t *testing.T) {
	const room = "file-comment"
	c := useSharedCluster(t, room)
	t.Parallel()
	ctx, users := testContext(t), registerUsers(t, c.relay, "file-author", "file-reader")
	author, reader := users["file-author"], users["file-reader"]
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	wantFiles := func(when string, want int) {
		t.Helper()
		out, _ := mustPx(t, 0, "tail", "--router", c.router, "--no-follow", "--since", "0", room)
		if got := strings.Count(out, "[file]"); got != want {
			t.Fatalf("%s: %d files, want %d", when, got, want)
		}
		await(t, "the stored files "+when, func() bool { return storedFiles(t, c.dir, room) == want })
	}
	root := comms.Answer{User: reader.User(), Seq: postAll(t, reader, room, "a question")}
	must(author.Join(ctx, room, nil))
	comment := postWithFiles(t, author, client.Pending{Room: room, Content: "look"}, comms.Answer{}, "a", "b", "c")
	reply := postWithFiles(t, author, client.Pending{Room: room, Content: "here", InThread: true}, root, "d", "e")

	unread, err := reader.Unread(ctx, comms.ListUnread{Room: room, Rooms: []comms.UnreadQuery{{Room: room, Ranges: comms.Spans{{1, 99}}}}})
	must(err)
	if got := unread.Rooms[0]; got.News.Count(1, 99) != 1 || len(got.Items) != 1 || got.Items[0].Seq != reply.Seq {
		t.Errorf("unread: %+v, want only the comment and the reply", got)
	}
	list, err := reader.Threads(ctx, comms.ListThreads{Room: room, From: 1, To: 99})
	must(err)
	if got, want := fmt.Sprint(list.Threads[0].Replies), fmt.Sprint([]uint64{reply.Seq}); got != want {
		t.Errorf("the replies are %s, want %s", got, want)
	}

	if reader.Delete(ctx, room, comment.Seq) == nil {
		t.Error("another user deleted the comment")
	}
	must(author.Delete(ctx, room, comment.Fields.Files()[2]))
	wantFiles("after deleting one", 4)
	must(errors.Join(author.Edit(ctx, room, comment.Seq, "see"), reader.React(ctx, room, comment.Seq, "👍")))
	must(author.Delete(ctx, room, comment.Seq, reply.Seq))
	wantFiles("after deleting the comments", 0)

	long := client.Pending{Room: room, Content: strings.Repeat("a line\n", 4000)}
	must(author.Rewrite(ctx, room, postWithFiles(t, author, long, comms.Answer{}, "f").Seq, ""))
	wantFiles("after deleting a long comment", 0)
	must(author.Delete(ctx, room, postWithFiles(t, author, long, comms.Answer{}, "g").Seq))
	wantFiles("after an edit that removes the first part", 1)
}

func TestCommentWithFilesIsOneMessageInTheTerminal(t *testing.T) {
	const room = "file-mixed"
	term := newTerminal(t)
	t.Parallel()
	c := useSharedCluster(t, room)
	args := " client --router " + c.router + " --room " + room + " --user "
	current := term.open("new", 80, 24, "XDG_DOWNLOAD_DIR="+t.TempDir()+" exec "+pxBinary()+args+"file-new")
	current.seeRegistered("file-new")
	first, _ := randomFile(t, "my plan.txt", 10)
	second, _ := randomFile(t, "costs.csv", 20)
	const files = "[file] my plan.txt (10 B) /save 1 [file] costs.csv (20 B) /save 2"
	current.line(fmt.Sprintf("/upload '%s' %s -- please review", first, second))
	current.see("one message", func(screen string) bool { return strings.Contains(words(screen), "please review "+files) })
	current.line("/save")
	current.seeText("saved as")
	current.line("/delete")
	current.seeText("Delete it")
	current.keys("Down", "Enter")
	current.see("no file", func(screen string) bool { return !strings.Contains(screen, "[file]") })
}

// TestLongWebFileListAccess has a member and an outsider, on one gateway, ask for the same room's files.
func TestLongWebFileListAccess(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const board = "board~k3f9q2x7"
	c := startTeam(t, t.TempDir(), []string{"s1"})
	url, chromium, ctx := startWeb(t, c.dir, c.router).addr("url"), startChromium(t), t.Context()
	ada := registerUsers(t, c.router, "ada")["ada"]
	c.must(errors.Join(ada.Create(ctx, board, ""), ada.Join(ctx, board, nil), ada.Join(ctx, "general", nil)))
	file := shareFile(t, ada, board, []byte("plans"))
	other := postWithFiles(t, ada, client.Pending{Room: board, Content: "other"}, comms.Answer{}, "b.bin")
	early, err := ada.Upload(ctx, client.Upload{Room: "general", Name: "early.txt", Content: strings.NewReader("x")})
	c.must(err)
	_, err = ada.PostRecord(early)
	c.must(err)
	drainEvents(ada)
	for range 300 { // The first page of history then has the comment, but not its file.
		_, err := ada.Post("general", "in between")
		c.must(err)
	}
	_, err = ada.SendRecord(ctx, client.Pending{Room: "general", Content: "the comment", AfterFile: early.ID})
	c.must(err)
	pages := map[string]*tab{"mia": chromium.signUp(url, "mia"), "otto": chromium.signUp(url, "otto")}
	pages["otto"].see("#rows .files", "early.txt")
	invite := func(user string) {
		c.must(ada.Invite(ctx, user, board))
		pages[user].see("#rooms a", "board")
	}
	invite("mia")
	pages["mia"].click("#rooms a", "board")
	pages["mia"].see("#rows .files", "b.bin")
	pages["mia"].say("/files")
	pages["mia"].see("#search", "3 found") // two files and a comment

	for _, step := range []struct {
		name      string
		apply     func()
		mia, otto string
	}{
		{"outsider beside a member", func() {}, "b.bin,a.bin", ""},
		{"deletion", func() { c.must(ada.Delete(ctx, board, other.Seq)) }, "a.bin", ""},
		{"removal", func() {
			c.must(ada.SetFact(ctx, board, comms.Fact{Key: "role.mia"}))
			pages["mia"].await(`!$('#search-body').textContent.includes('.bin')`)
		}, "", ""},
		{"invitation", func() { invite("otto") }, "", "a.bin"},
		{"expiry", func() {
			c.must(ada.SetFact(ctx, board, comms.Fact{Key: comms.FactKeeps, Value: "1000"}))
			await(t, "the file to expire", func() bool {
				page, _ := ada.History(ctx, comms.History{Room: board, From: 1, Limit: 1})
				return page.First > file.Seq
			})
		}, "", ""},
	} {
		t.Log(step.name)
		step.apply()
		for user, want := range map[string]string{"mia": step.mia, "otto": step.otto} {
			p := pages[user]
			p.eval(`void $('[data-do=close-search]').click()`)
			p.click("[data-do=search]", "")
			p.typeText("has:file")
			p.see(`#search-body:has([data-query="has:file"])`, "found")
			p.await(fmt.Sprintf(`String($('#search-body').textContent.match(/\w\.bin/g) ?? '') === %q`, want))
			link := fmt.Sprintf("files/%s/%d?user=%s", board, file.Seq, user)
			if got := p.eval(fmt.Sprintf("fetch(%q).then(r => r.ok)", link)); got != fmt.Sprint(want != "") {
				t.Errorf("%s: %s can fetch the file: %s", step.name, user, got)
			}
		}
	}
}
