package shard

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/roomlogtest"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// post sends a message to #go, which the client must have joined, and returns its sequence.
func (c *testClient) post(id, text string) uint64 {
	c.t.Helper()
	c.send(comms.SendMessage{Room: "go", ID: id, Content: text})
	for {
		if m, ok := c.next().(comms.UserMessage); ok && m.ID == id {
			return m.Seq
		}
	}
}

// overflowDedupWindow posts enough messages to #go that the room forgets all earlier message IDs.
func (c *testClient) overflowDedupWindow() {
	c.t.Helper()
	for range room.DedupWindowSize + 1 {
		c.post(comms.NewSessionID(), "x")
	}
}

// change edits, deletes or reacts to messages in #go. It returns the error code, or "" on success.
func (c *testClient) change(fact comms.Fact) string {
	c.t.Helper()
	return c.setFact(fact.Key, fact.Value)
}

// page returns the history of #go as formatted by lineOf, oldest first.
func (c *testClient) page() (lines []string) {
	c.t.Helper()
	for _, r := range c.history(comms.History{Room: "go", From: 1, Limit: comms.MaxPage}).Records {
		lines = append(lines, lineOf(r))
	}
	return lines
}

func lineOf(r comms.Record) string {
	if fact, ok := r.Fields.Fact(); ok {
		return fmt.Sprintf("%s [%s to %q]", r.Content, fact.Key, fact.Value)
	}
	return strings.TrimSpace(r.Content + " " + r.Fields.Change())
}

// TestEditsReachAllReaders covers current members, members who catch up later, and history readers.
func TestEditsReachAllReaders(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	ada, bob, carol := loginAccount(t, addr, "ada"), login(t, addr, "bob"), login(t, addr, "carol")
	ada.join("go", nil)
	bob.join("go", nil)
	read := func(c *testClient, want ...string) {
		t.Helper()
		var got []string
		for range want {
			got = append(got, lineOf(c.message().Record()))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	first, second := ada.post("a1", "one"), ada.post("a2", "two")
	read(bob, "one", "two") // before the edits, or bob might get the edited text
	for _, step := range []struct {
		fact comms.Fact
		want string
	}{
		{comms.ChangeOf(first, "uno"), `edited #1 [m.1 to "uno"]`}, {comms.ChangeOf(first, "un"), `edited #1 [m.1 to "un"]`},
		{comms.ChangeOf(second, ""), `deleted #2 [m.2 to ""]`},
	} {
		if code := ada.change(step.fact); code != "" {
			t.Fatal(code)
		}
		read(bob, step.want)
	}
	carol.join("go", &comms.Position{})
	read(carol, "un edited", "(deleted) deleted", `edited #1 [m.1 to "un"]`, `edited #1 [m.1 to "un"]`, `deleted #2 [m.2 to ""]`)
	// A late resend is acknowledged as a duplicate, and does not restore the old text.
	ada.send(comms.SendMessage{Room: "go", ID: "a1", Content: "one", Again: true})
	for m := ada.message(); ; m = ada.message() {
		if m.ID == "a1" {
			if got := lineOf(m.Record()); got != "un edited" || m.Seq != first {
				t.Errorf("a repeat is answered with %+v", m)
			}
			break
		}
	}
	search := bob.ask(comms.SearchRoom{Room: "go", Text: "un", Limit: 9})
	if page, ok := search.(comms.SearchPage); !ok || len(page.Records) != 1 || page.Records[0].Seq != first {
		t.Errorf("a search found %+v", search)
	}
}

// lateReadLog is like gatedReadLog, but waits after reading, so that it returns stale records.
type lateReadLog struct{ gatedReadLog }

func (l *lateReadLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	records, err := l.Log.Read(ctx, partition, room, from, limit, maxBytes)
	if l.held.Load() {
		l.begun <- struct{}{}
		<-l.proceed
	}
	return records, err
}

// TestHistoryPageReflectsConcurrentDeletion checks that a stale page does not deliver the text after the deletion
// event.
func TestHistoryPageReflectsConcurrentDeletion(t *testing.T) {
	log := &lateReadLog{gatedReadLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), proceed: make(chan struct{})}}
	addr := serveOn(t, log)
	ada, bob := loginAccount(t, addr, "ada"), login(t, addr, "bob")
	ada.join("go", nil)
	bob.join("go", nil)
	seq := ada.post("a1", "a password")
	bob.message()
	log.held.Store(true)
	bob.send(comms.History{Room: "go", From: 1, Limit: 9})
	<-log.begun
	log.held.Store(false)
	if code := ada.change(comms.ChangeOf(seq, "")); code != "" {
		t.Fatal(code)
	}
	log.proceed <- struct{}{}
	for {
		if page, ok := bob.next().(comms.HistoryPage); ok {
			if page.Records[0].Content != comms.DeletedWords {
				t.Errorf("got %+v", page)
			}
			return
		}
	}
}

// TestHistoryPageReadDuringMoveIsRejected expects a retryable error, because the next owner may have deleted a
// message on the page.
func TestHistoryPageReadDuringMoveIsRejected(t *testing.T) {
	log := &lateReadLog{gatedReadLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), proceed: make(chan struct{})}}
	server := serverOn(t, log)
	addr := server.opts.Listener.Addr().String()
	ada, bob := loginAccount(t, addr, "ada"), login(t, addr, "bob")
	ada.join("go", nil)
	seq := ada.post("a1", "a password")
	log.held.Store(true)
	bob.send(comms.History{Room: "go", From: 1, Limit: 9})
	<-log.begun
	log.held.Store(false)
	depose(t, server, membership.Partition("go"), roomlog.Release{})
	if code := loginAccount(t, addr, "ada").change(comms.ChangeOf(seq, "")); code != "" {
		t.Fatal(code)
	}
	log.proceed <- struct{}{}
	bob.expectError(comms.CodeNotReady)
}

// TestDuplicateAckReflectsConcurrentDeletion checks that the response to a resend does not deliver the text after the
// deletion event.
func TestDuplicateAckReflectsConcurrentDeletion(t *testing.T) {
	log := &lateReadLog{gatedReadLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), proceed: make(chan struct{})}}
	addr := serveOn(t, log)
	before, ada := loginAccount(t, addr, "ada"), loginAccount(t, addr, "ada")
	before.join("go", nil)
	seq := before.post("a1", "a password")
	before.overflowDedupWindow()
	ada.join("go", nil)
	log.held.Store(true)
	ada.send(comms.SendMessage{Room: "go", ID: "a1", Content: "a password", Again: true})
	<-log.begun // the shard scans the log for the message
	log.proceed <- struct{}{}
	<-log.begun // the shard reads the message that it found
	log.held.Store(false)
	if code := before.change(comms.ChangeOf(seq, "")); code != "" {
		t.Fatal(code)
	}
	log.proceed <- struct{}{}
	for m := ada.message(); ; m = ada.message() {
		if m.ID == "a1" {
			if m.Seq != seq || m.Content != comms.DeletedWords {
				t.Errorf("got %+v", m)
			}
			return
		}
	}
}

func TestDeletionWinsOverConcurrentEdit(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	ada, operator := loginAccount(t, addr, "ada"), loginOperator(t, addr)
	ada.join("go", nil)
	for i := range room.MaxChangesAMinute - 1 {
		seq := ada.post(fmt.Sprint("a", i), "a password")
		ada.send(comms.SetFact{Room: "go", Key: comms.ChangeOf(seq, "").Key, Value: "no password"})
		for code := comms.CodeNotReady; code != ""; code = operator.change(comms.ChangeOf(seq, "")) {
			if code != comms.CodeNotReady {
				t.Fatal(code)
			}
		}
		page, _ := operator.ask(comms.History{Room: "go", From: seq, Limit: 1}).(comms.HistoryPage)
		if len(page.Records) != 1 || page.Records[0].Content != comms.DeletedWords {
			t.Fatalf("message %d: %+v", seq, page)
		}
	}
}

// TestDeletedTextIsErasedFromDisk checks that erasure starts automatically once the partition is idle.
func TestDeletedTextIsErasedFromDisk(t *testing.T) {
	dir := t.TempDir()
	store, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	addr := serveOn(t, store, func(s *Server) { s.timing.eraseQuiet = 200 * time.Millisecond })
	ada := loginAccount(t, addr, "ada")
	ada.join("go", nil)
	if code := ada.change(comms.ChangeOf(ada.post("a1", "secret-000001-x"), "")); code != "" {
		t.Fatal(code)
	}
	ada.post("a2", "secret-000002-x")
	awaitErased(t, dir, "secret-000001-")
	await(t, "a sight of the other text", func() bool { // retried, as SQLite may move it between files during the scan
		n, _ := roomlogtest.FindInFiles(t, [][]byte{[]byte("secret-000002-")}, dir)
		return n == 1
	})
}

// awaitErased waits until no file below dir contains text.
func awaitErased(t *testing.T, dir, text string) {
	t.Helper()
	await(t, "erasure of "+text, func() bool {
		n, _ := roomlogtest.FindInFiles(t, [][]byte{[]byte(text)}, dir)
		return n == 0
	})
}

// follower is a client that tracks the current text of every record in #go.
type follower struct {
	*testClient
	at    comms.Position
	lines []string // indexed by sequence-1
}

// follow connects a new follower that resumes where former stopped, or from the start if former is nil.
func follow(t *testing.T, addr string, former *follower) *follower {
	t.Helper()
	f := &follower{testClient: login(t, addr, "reader")}
	if former != nil {
		f.at, f.lines = former.at, former.lines
	}
	f.join("go", &f.at)
	return f
}

// readTo reads records up to and including seq.
func (f *follower) readTo(seq uint64) {
	f.t.Helper()
	for f.at.Seq < seq {
		r := f.message().Record()
		if r.Seq != f.at.Seq+1 {
			f.t.Fatalf("%+v follows %d", r, f.at.Seq)
		}
		f.at = comms.Position{Seq: r.Seq, Epoch: r.Epoch}
		f.lines = append(f.lines, r.Content)
		fact, _ := r.Fields.Fact()
		seqs, _ := fact.Messages()
		for _, changed := range seqs {
			f.lines[changed-1] = cmp.Or(fact.Value, comms.DeletedWords)
		}
	}
}

// TestReadersConvergeAfterRandomEdits posts, edits and deletes at random while readers reconnect and the partition is
// reacquired. In the end every reader must match the history.
func TestReadersConvergeAfterRandomEdits(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			server := serverOn(t, memlog.NewStore().Open())
			addr := server.opts.Listener.Addr().String()
			ada := loginAccount(t, addr, "ada")
			ada.join("go", nil)
			readers := []*follower{follow(t, addr, nil), follow(t, addr, nil), follow(t, addr, nil)}
			said := []uint64{ada.post("a", "first")}
			for i := range 60 {
				message := said[random.IntN(len(said))]
				switch reader := random.IntN(len(readers)); random.IntN(8) {
				case 0, 1, 2:
					said = append(said, ada.post(fmt.Sprint("a", i), fmt.Sprint("text ", i)))
				case 3, 4:
					ada.change(comms.ChangeOf(message, fmt.Sprint("edit ", i)))
				case 5:
					ada.change(comms.ChangeOf(message, ""))
				case 6:
					readers[reader].readTo(uint64(random.IntN(int(message) + 1)))
					readers[reader] = follow(t, addr, readers[reader])
				case 7:
					depose(t, server, membership.Partition("go"), roomlog.Release{})
					ada = loginAccount(t, addr, "ada")
					ada.join("go", nil)
					for i, r := range readers {
						readers[i] = follow(t, addr, r)
					}
				}
			}
			head := ada.post("last", "end")
			page, ok := login(t, addr, "eve").ask(comms.History{Room: "go", From: 1, Limit: comms.MaxPage}).(comms.HistoryPage)
			if !ok || page.Head != head {
				t.Fatalf("got %+v", page)
			}
			var want []string
			for _, r := range page.Records {
				want = append(want, r.Content)
			}
			for i, r := range readers {
				if r.readTo(head); !slices.Equal(r.lines, want) {
					t.Errorf("reader %d has\n%q, not\n%q", i, r.lines, want)
				}
			}
		})
	}
}

// TestDeletedTopicIsRevertedEverywhere checks that members and room lists get the previous topic, and that the
// deleted one is gone from the history.
func TestDeletedTopicIsRevertedEverywhere(t *testing.T) {
	store := memlog.NewStore().Open()
	addr := serveOn(t, store)
	ada, eve, operator := loginAccount(t, addr, "ada"), login(t, addr, "eve"), loginOperator(t, addr)
	if code := ada.errorCode(comms.CreateRoom{Room: "den", Description: "tea"}); code != "" {
		t.Fatal(code)
	}
	ada.join("den", nil)
	eve.join("den", nil)
	eve.send(comms.SetTopic{Room: "den", ID: "t1", Topic: "spam"})
	description := func(want, by string) (seq uint64) {
		t.Helper()
		for {
			if e, ok := ada.next().(comms.TopicChanged); ok {
				if e.Topic != want || e.User != by {
					t.Errorf("ada hears of %+v, want %s by %s", e, want, by)
				}
				return e.Seq
			}
		}
	}
	spam := description("spam", "eve")
	if code := ada.errorCode(comms.SetFact{Room: "den", Key: comms.ChangeOf(spam, "").Key, Value: "ham"}); code != comms.CodeNotAllowed {
		t.Errorf("a description is edited: %q", code)
	}
	if code := eve.errorCode(comms.SetFact{Room: "den", Key: comms.ChangeOf(spam, "").Key}); code != comms.CodeNotAllowed {
		t.Errorf("a guest deletes a description: %q", code)
	}
	if code := operator.errorCode(comms.SetFact{Room: "den", Key: comms.ChangeOf(spam, "").Key}); code != "" {
		t.Fatal(code)
	}
	description("tea", comms.NoticeUser)
	if _, info, err := store.Head(t.Context(), membership.Partition("den"), "den"); err != nil || info.Description != "tea" {
		t.Errorf("lists have %q, %v", info.Description, err)
	}
	page, ok := eve.ask(comms.History{Room: "den", From: 1, Limit: 9}).(comms.HistoryPage)
	for !ok {
		page, ok = eve.next().(comms.HistoryPage)
	}
	if text := fmt.Sprint(page.Records); strings.Contains(text, "spam") {
		t.Errorf("the history has %s", text)
	}
}

func TestEditWithAHashKeepsANewerText(t *testing.T) {
	ada := loginAccount(t, serveOn(t, memlog.NewStore().Open()), "ada")
	ada.join("go", nil)
	key := comms.ChangeOf(ada.post("x", "at 2"), "").Key
	for _, c := range []struct{ replaces, text, wantCode, want string }{
		{comms.HashText("at 2"), "at 3", "", "at 3 edited"},
		{comms.HashText("at 2"), "at 3", "", "at 3 edited"},
		{"", "at 4", "", "at 4 edited"},
		{comms.HashText("at 2"), "at 3", comms.CodeEditConflict, "at 4 edited"},
		{comms.HashText("at 2"), "", "", "(deleted) deleted"},
	} {
		ada.send(comms.SetFact{Room: "go", Key: key, Value: c.text, Replaces: c.replaces})
		code := ""
		for isAnswered := false; !isAnswered; {
			switch e := ada.next().(type) {
			case comms.Done:
				isAnswered = true
			case comms.Error:
				isAnswered, code = true, e.Code
			}
		}
		if got := ada.page()[0]; code != c.wantCode || got != c.want {
			t.Errorf("%+v: got the code %q and the text %q", c, code, got)
		}
	}
}
