package systemtest

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/released"
	"positivity-exchange/comms"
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

func TestCommentWithFilesInCurrentAndReleasedTerminals(t *testing.T) {
	const room = "file-mixed"
	term := newTerminal(t)
	t.Parallel()
	c := useSharedCluster(t, room)
	args := " client --router " + c.router + " --room " + room + " --user "
	old := newTerminal(t).open("old", 80, 24, "exec "+released.Px(t, "7ae11fa0")+args+"file-old")
	current := term.open("new", 80, 24, "XDG_DOWNLOAD_DIR="+t.TempDir()+" exec "+pxBinary()+args+"file-new")
	old.seeRegistered("file-old")
	current.seeRegistered("file-new")
	first, _ := randomFile(t, "my plan.txt", 10)
	second, _ := randomFile(t, "costs.csv", 20)
	const files = "[file] my plan.txt (10 B) /save 1 [file] costs.csv (20 B) /save 2"
	current.line(fmt.Sprintf("/upload '%s' %s -- please review", first, second))
	current.see("one message", func(screen string) bool { return strings.Contains(words(screen), "please review "+files) })
	for _, text := range []string{"my plan.txt", "costs.csv", "please review"} {
		old.seeText(text)
	}
	old.line("/react #1 🎉")
	current.seeText("🎉")
	current.line("/save")
	current.seeText("saved as")
	current.line("/delete")
	for _, w := range []*pane{old, current} {
		w.see("no file", func(screen string) bool { return !strings.Contains(screen, "[file]") })
	}
}
