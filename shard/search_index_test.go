package shard

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/searchindex"
)

// found returns the sequence numbers of a search's results.
func (c *testClient) found(q comms.SearchRoom) (seqs []uint64) {
	c.t.Helper()
	q.Room, q.Text, q.Limit = "go", "x", 99
	page, ok := c.ask(q).(comms.SearchPage)
	if !ok {
		c.t.Fatalf("%+v failed", q)
	}
	for _, r := range page.Records {
		seqs = append(seqs, r.Seq)
	}
	return seqs
}

// withTextCopy makes the index keep a copy of the text, which is what could become outdated.
func withTextCopy(t *testing.T) func(*Server) {
	dir := t.TempDir()
	return func(s *Server) {
		s.index, s.timing.indexDelay = searchindex.New(s.opts.Log, searchindex.Options{Dir: dir}), 0
	}
}

func TestIndexFollowsEditsAndDeletions(t *testing.T) {
	t.Parallel()
	server := serverOn(t, memlog.NewStore().Open(), withTextCopy(t))
	addr := server.opts.Listener.Addr().String()
	ada, eve := loginAccount(t, addr, "ada"), login(t, addr, "eve")
	ada.join("go", nil)
	edited, deleted, other := ada.post("a", "lunch"), ada.post("b", "lunch"), ada.post("c", "tea")
	for i := range 40 {
		ada.post(fmt.Sprint("f", i), "filler")
	}
	lunch := comms.SearchRoom{Words: comms.WordQuery{Terms: "lunch"}}
	if got, want := eve.found(lunch), []uint64{deleted, edited}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
	for _, step := range []struct {
		change comms.Fact
		want   []uint64
	}{
		{comms.ChangeOf(edited, "dinner"), []uint64{deleted}},
		{comms.ChangeOf(other, "lunch"), []uint64{other, deleted}},
		{comms.DeletionOf(deleted, other), nil},
	} {
		if code := ada.change(step.change); code != "" {
			t.Fatal(code)
		}
		if got := eve.found(lunch); !slices.Equal(got, step.want) {
			t.Errorf("after %+v: found %v, want %v", step.change, got, step.want)
		}
	}
}

func TestStatusShowsTheIndexBeingBuilt(t *testing.T) {
	t.Parallel()
	server := serverOn(t, memlog.NewStore().Open(), func(s *Server) { s.timing.indexDelay = time.Hour })
	ada := login(t, server.opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	ada.post("a", "lunch")
	if m := server.Status().Members[0]; m.Unindexed == 0 || m.IndexMemory != 0 {
		t.Fatalf("before indexing: %d partitions left, %d bytes", m.Unindexed, m.IndexMemory)
	}
	for _, p := range server.open.allPartitions() {
		p.mu.Lock()
		p.index.buildAt = time.Now()
		p.mu.Unlock()
	}
	await(t, "the index", func() bool {
		m := server.Status().Members[0]
		return m.Unindexed == 0 && m.IndexMemory > 0
	})
}

func TestUnusedPartitionsWithMessagesAreIndexed(t *testing.T) {
	t.Parallel()
	store := memlog.NewStore()
	first := serverOn(t, store.Open())
	ada := login(t, first.opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	ada.post("a", "lunch")
	ada.join("tea", nil) // This room has no messages.
	for _, p := range first.open.allPartitions() {
		if err := first.opts.Log.Release(t.Context(), p.id, p.firstEpoch, roomlog.Release{}); err != nil {
			t.Fatal(err)
		}
	}
	first.cancel()

	next := run(t, optionsOf(t, "s2", store.Open()), func(s *Server) { s.timing.tableSettleTime = 0 })
	await(t, "the index", func() bool {
		m := next.Status().Members[0]
		return m.Unindexed == 0 && m.IndexMemory > 0
	})
	if held := next.manager.Held(); len(held) != 1 || held[0].Partition != membership.Partition("go") {
		t.Errorf("the shard owns %+v, want only the partition of #go", held)
	}
}

func TestUnusedPartitionsWaitForASettledTable(t *testing.T) {
	var scan unusedScan
	began := time.Now()
	for i, step := range []struct {
		table uint64
		at    time.Duration
		want  bool
	}{
		{1, 0, false},
		{2, tableSettleTime, false},
		{2, 2*tableSettleTime - time.Second, false},
		{2, 2 * tableSettleTime, true},
		{2, 2*tableSettleTime + time.Second, false},
		{2, 2*tableSettleTime + indexRetryDelay, true},
	} {
		if got := scan.isDue(step.table, began.Add(step.at), tableSettleTime); got != step.want {
			t.Errorf("step %d: due is %t, want %t", i, got, step.want)
		}
	}
}

func TestSearchOmitsRoomsThatTheUserCannotRead(t *testing.T) {
	t.Parallel()
	log := &searchHookLog{Log: memlog.NewStore().Open()}
	addr := serveOn(t, log, withoutIndex)
	registerAccounts(t, addr, "ada", "bob", "eve")
	ada, bob, eve := loginAccount(t, addr, "ada"), loginAccount(t, addr, "bob"), loginAccount(t, addr, "eve")
	member := comms.SetFact{Room: privateRoom, Key: "role.bob", Value: comms.RoleMember}
	for _, command := range []comms.Command{comms.CreateRoom{Room: privateRoom}, member, comms.JoinRoom{Room: privateRoom}} {
		if got := ada.errorCode(command); got != "" {
			t.Fatalf("%+v: got %q", command, got)
		}
	}
	ada.send(newMessageIn(privateRoom, "x.1"))
	ada.awaitMessages("x.1")
	q := comms.SearchRoom{Room: "go", Text: "x", Limit: 9, Also: "nowhere:0 ada+cy:0 " + privateRoom + ":0"}
	if page, _ := bob.ask(q).(comms.SearchPage); len(page.Also) != 1 || len(page.Also[0].Records) == 0 {
		t.Errorf("a member got %+v", page)
	}
	if page, ok := eve.ask(q).(comms.SearchPage); !ok || len(page.Also) != 0 {
		t.Errorf("an outsider got %+v", page)
	}
	remove := func() { ada.errorCode(comms.SetFact{Room: privateRoom, Key: member.Key}) }
	log.afterSearch.Store(&remove)
	for _, when := range []string{"during", "before"} {
		if page, ok := bob.ask(q).(comms.SearchPage); !ok || len(page.Also) != 0 {
			t.Errorf("a member who was removed %s the search got %+v", when, page)
		}
	}
	if code := bob.errorCode(comms.ListThreads{Room: privateRoom, From: 1, To: 9}); code != comms.CodeNoRoom {
		t.Errorf("a removed member listed the threads: %q", code)
	}
}

func TestThreadIncludesRepliesToReplies(t *testing.T) {
	t.Parallel()
	addr := serveOn(t, memlog.NewStore().Open())
	bot, eve := loginAccount(t, addr, "bot"), login(t, addr, "eve")
	bot.join("go", nil)
	root := bot.post("root", "lunch?")
	for _, target := range []uint64{root, root + 1} {
		id := fmt.Sprint("to", target)
		bot.send(comms.SendMessage{Room: "go", ID: id, Content: comms.Answer{User: "bot", Seq: target}.Content("yes"), Answers: target})
		bot.awaitMessages(id)
	}
	list, _ := eve.ask(comms.ListThreads{Room: "go", From: 1, To: 9}).(comms.ThreadList)
	if want := []comms.Thread{{Root: root, Replies: []uint64{root + 1, root + 2}}}; !reflect.DeepEqual(list.Threads, want) {
		t.Errorf("the threads are %+v, want %+v", list, want)
	}
	if got, want := eve.found(comms.SearchRoom{Thread: root + 2}), []uint64{root + 2, root + 1}; !slices.Equal(got, want) {
		t.Errorf("the last reply's thread has %v, want %v", got, want)
	}
	bot.change(comms.DeletionOf(root + 1))
	page, _ := eve.ask(comms.SearchRoom{Room: "go", Text: "x", Limit: 9, Thread: root + 2}).(comms.SearchPage)
	if page.Root != root || len(page.Records) != 1 {
		t.Errorf("after the deletion of its target, the last reply's thread is %+v", page)
	}
	deletion := eve.history(comms.History{Room: "go", From: root + 3, Limit: 1}).Records[0]
	if targets := deletion.Fields.DeletedReplies(); targets[root+1] != root {
		t.Errorf("the deletion names the targets %v", targets)
	}
}

// History and searches cache each room's settings. Those must not outlast a change, whatever happens to the room.
func TestReadsObeyALossOfAccess(t *testing.T) {
	for name, role := range map[string]string{"bans": comms.RoleBanned, privateRoom: ""} {
		for _, state := range []string{"open", "idle", "moved"} {
			t.Run(name+" "+state, func(t *testing.T) {
				t.Parallel()
				server := serverWithAccounts(t, &countingLog{Log: memlog.NewStore().Open()}, "ada", "eve")
				addr, id := server.opts.Listener.Addr().String(), membership.Partition(name)
				ada, eve := loginAccount(t, addr, "ada"), loginAccount(t, addr, "eve")
				read := func() [2]string {
					return [2]string{eve.errorCode(comms.History{Room: name, Limit: 1}), eve.errorCode(comms.SearchRoom{Room: name, Text: "x", Limit: 1})}
				}
				setRole := func(role string) string {
					return ada.errorCode(comms.SetFact{Room: name, Key: "role.eve", Value: role})
				}
				if code := cmp.Or(ada.errorCode(comms.CreateRoom{Room: name}), setRole(comms.RoleMember)); code != "" || read() != [2]string{} {
					t.Fatalf("cannot prepare the room: %q", code)
				}
				if state == "moved" {
					depose(t, server, id, roomlog.Release{})
				}
				await(t, "the change", func() bool { return setRole(role) == "" })
				later := time.Now()
				await(t, "the room to close", func() bool {
					if later = later.Add(2 * closeAfter); state == "idle" {
						server.findPartition(id).maintain(later)
					}
					return state != "idle" || !server.findPartition(id).hasOpenRooms()
				})
				want := map[string]string{"bans": comms.CodeNotAllowed, privateRoom: comms.CodeNoRoom}[name]
				if got := read(); got != [2]string{want, want} {
					t.Errorf("history and a search got %q, want %q", got, want)
				}
			})
		}
	}
}
