package shard

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// TestSavedClientStateBelongsToOneAccount checks that an account's next client gets the most recently saved state. A
// later account with the same name gets none of it, and it is erased from disk.
func TestSavedClientStateBelongsToOneAccount(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	server := serverOn(t, store, func(s *Server) { s.timing.eraseQuiet = time.Millisecond })
	addr := server.opts.Listener.Addr().String()
	first, next := newKey(t), newKey(t)
	change := func(do, key string) {
		t.Helper()
		if code := loginOperator(t, addr).changeAccount(comms.ChangeName{User: "ada", Do: do, Key: key}); code != "" {
			t.Fatalf("%s: %s", do, code)
		}
	}
	// left returns the saved state and the whole history of the personal room, as seen by a client with key.
	left := func(key string) (visit, history string) {
		t.Helper()
		ada := loginAs(t, addr, "ada", key, "")
		facts, ok := ada.ask(comms.ListFacts{Room: "@ada", Tag: "f"}).(comms.RoomFacts)
		page, ok2 := ada.ask(comms.History{Room: "@ada", Limit: 100, Tag: "h"}).(comms.HistoryPage)
		if !ok || !ok2 {
			t.Fatalf("got %+v", ada.lastError)
		}
		for _, fact := range facts.Facts {
			visit += comms.ParseVisit(fact.Value).Text
		}
		for _, r := range page.Records {
			history += r.Content + string(r.Fields)
		}
		return visit, history
	}
	change(comms.ClaimName, first)
	leave := func(text string) {
		t.Helper()
		if code := loginAs(t, addr, "ada", first, "").errorCode(comms.SetFact{Room: "@ada", Key: comms.FactVisit, Value: text}); code != "" {
			t.Fatal(code)
		}
	}
	leave("secret-000001-x")
	server.closeRoom("@ada") // forces the shard to reload the draft that it replaces
	leave("secret-000002-x")
	if visit, history := left(first); visit != "secret-000002-x" || strings.Contains(history, "secret-000001-") {
		t.Errorf("the owner finds %q, and in the history %q", visit, history)
	}
	change(comms.UnclaimName, first)
	change(comms.ClaimName, next)
	await(t, "a way in for the next owner", func() bool {
		return loginAs(t, addr, "ada", next, "").errorCode(comms.JoinRoom{Room: "@ada"}) != comms.CodeNotReady
	})
	if visit, history := left(next); visit != "" || strings.Contains(history, "secret") {
		t.Errorf("the next owner finds %q, and in the history %q", visit, history)
	}
	awaitErased(t, dir, "secret-000001-")
	awaitErased(t, dir, "secret-000002-")
}

// TestStoredInputHistoryIsCleared saves a state as the SSH gateway of 0.12.0 does. Its user never returns.
func TestStoredInputHistoryIsCleared(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	server := serverOn(t, store, func(s *Server) { s.timing.eraseQuiet = time.Millisecond })
	addr, key := server.opts.Listener.Addr().String(), newKey(t)
	if code := loginOperator(t, addr).changeAccount(comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: key}); code != "" {
		t.Fatal(code)
	}
	ada := loginAs(t, addr, "ada", key, "")
	const rest = `"rooms":{"go":{"draft":"a draft"}}}`
	saved := `{"inputs":["secret-000001-x"],"input_rooms":["go"],"input_messages":[{"room":"go","seq":1}],` + rest
	if code := ada.errorCode(comms.SetFact{Room: "@ada", Key: comms.FactVisit, Value: saved}); code != "" {
		t.Fatal(code)
	}
	p := server.findPartition(membership.Partition("@ada"))
	p.mu.Lock()
	p.retention.next = time.Time{}
	p.mu.Unlock()
	awaitErased(t, dir, "secret-000001-")
	facts, _ := ada.ask(comms.ListFacts{Room: "@ada", Tag: "f"}).(comms.RoomFacts)
	if len(facts.Facts) != 1 || comms.ParseVisit(facts.Facts[0].Value).Text != "{"+rest {
		t.Errorf("got %+v, want the state without its input history", facts)
	}
}

// closeRoom unloads a room, as happens after it has been empty for a minute.
func (s *Server) closeRoom(name string) {
	for _, p := range s.open.allPartitions() {
		p.mu.Lock()
		delete(p.rooms, name)
		p.mu.Unlock()
	}
}
