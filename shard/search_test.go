package shard

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/searchindex"
)

func TestSearchFindsMessagesAndTopics(t *testing.T) {
	addr := serveWith(t, noTimeouts)
	ada := login(t, addr, "ada")
	there := ada.join("go", nil)
	for i := range 9 {
		ada.send(comms.SendMessage{Room: "go", Content: fmt.Sprintf("Lunch %d?", i%3), ID: fmt.Sprint("a", i)})
	}
	ada.send(comms.SetTopic{Room: "go", Topic: "lunch 1? or dinner", ID: "t"})
	ada.send(comms.SearchRoom{Room: "go", Text: "LUNCH 1?", Limit: 3, Tag: "x"}) // sent before the messages are stored
	var page comms.SearchPage
	for is := false; !is; {
		page, is = ada.next().(comms.SearchPage)
	}
	if len(page.Records) != 3 || page.Records[0].Kind != comms.KindTopic || page.Records[1].Seq != 8 || page.From != 5 || page.Tag != "x" || page.Epoch != there.Epoch || page.Time == 0 {
		t.Errorf("%+v", page)
	}
	eve := login(t, addr, "eve") // not a member of the room
	page, _ = eve.ask(comms.SearchRoom{Room: "go", Text: "LUNCH 1?", Limit: 3, Before: page.From}).(comms.SearchPage)
	if len(page.Records) != 1 || page.Records[0].Seq != 2 || page.From != 1 {
		t.Errorf("%+v", page)
	}
	if code := eve.errorCode(comms.SearchRoom{Room: "nowhere", Text: "x", Limit: 1}); code != comms.CodeNoRoom {
		t.Errorf("in a room that does not exist: %q", code)
	}
}

// TestSearchSkipsEditAndDeletionRecords checks that generated text, such as "deleted #1" and "(deleted)", does not
// match.
func TestSearchSkipsEditAndDeletionRecords(t *testing.T) {
	addr, _ := serve(t)
	ada := loginAccount(t, addr, "ada")
	ada.join("go", nil)
	var said []uint64
	for i := range 5 {
		said = append(said, ada.post(fmt.Sprint("a", i), "who has edited or deleted this?"))
	}
	for _, fact := range []comms.Fact{comms.ChangeOf(said[0], "I have edited it"), comms.DeletionOf(said[1]), comms.DeletionOf(said[2:4]...)} {
		if code := ada.change(fact); code != "" {
			t.Fatal(code)
		}
	}
	for text, want := range map[string][]uint64{"edited": {said[4], said[0]}, "deleted": {said[4]}} {
		page, _ := login(t, addr, "eve").ask(comms.SearchRoom{Room: "go", Text: text, Limit: 9}).(comms.SearchPage)
		var got []uint64
		for _, r := range page.Records {
			got = append(got, r.Seq)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q is in %d, want %d: %+v", text, got, want, page.Records)
		}
	}
}

// gatedSearchLog blocks each read until it receives from proceed or its context ends.
type gatedSearchLog struct {
	roomlog.Log
	begun   chan context.Context // receives the context of each read
	proceed chan struct{}
}

func (l gatedSearchLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	l.begun <- ctx
	select {
	case <-l.proceed:
		return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// withoutIndex makes every search read the log, and nothing else do so in the background.
func withoutIndex(s *Server) {
	s.index, s.timing.indexDelay = searchindex.New(s.opts.Log, searchindex.Options{MaxMemory: -1}), time.Hour
}

// TestSearchesRunOneAtATime also checks that a client can post during its search, and that disconnecting cancels the
// search.
func TestSearchesRunOneAtATime(t *testing.T) {
	t.Parallel()
	log := gatedSearchLog{memlog.NewStore().Open(), make(chan context.Context, 9), make(chan struct{})}
	server := serverOn(t, log, withoutIndex)
	addr := server.opts.Listener.Addr().String()
	ada, bob, eve := login(t, addr, "ada"), login(t, addr, "bob"), login(t, addr, "eve")
	q := comms.SearchRoom{Room: "go", Text: "x", Limit: 1}
	ada.join("go", nil)
	ada.post("a0", "lunch")
	ada.send(q)
	search := <-log.begun
	ada.send(newMessage("a1"))
	ada.message()
	ada.send(q)
	ada.expectError(comms.CodeNotReady)
	bob.send(q)
	bob.expectError(comms.CodeNotReady) // after searchQueueTimeout
	server.timing.searchQueueTimeout = time.Hour
	eve.send(q)
	ada.conn.Close()
	<-search.Done()
	<-log.begun
	log.proceed <- struct{}{}
	if page, is := eve.next().(comms.SearchPage); !is {
		t.Errorf("eve got %+v", page)
	}
	if len(log.begun) > 0 {
		t.Error("bob's search began after it was refused")
	}
}

func TestOneSearchPerUserAcrossConnections(t *testing.T) {
	t.Parallel()
	log := gatedSearchLog{memlog.NewStore().Open(), make(chan context.Context, 9), make(chan struct{})}
	addr := serveOn(t, log, noTimeouts, withoutIndex, func(s *Server) { s.timing.searchQueueTimeout = time.Hour })
	ada, phone := login(t, addr, "ada"), login(t, addr, "ada")
	ada.join("go", nil)
	ada.post("a0", "lunch")
	q := comms.SearchRoom{Room: "go", Text: "x", Limit: 1}
	ada.send(q)
	<-log.begun
	phone.send(q)
	phone.expectError(comms.CodeNotReady)
	log.proceed <- struct{}{}
	if page, is := ada.next().(comms.SearchPage); !is {
		t.Errorf("got %+v", page)
	}
	phone.send(q)
	<-log.begun
	log.proceed <- struct{}{}
	if page, is := phone.next().(comms.SearchPage); !is {
		t.Errorf("got %+v", page)
	}
}

// searchHookLog calls afterSearch once, after the next read and before returning its result.
type searchHookLog struct {
	roomlog.Log
	afterSearch atomic.Pointer[func()]
}

func (l *searchHookLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if hook := l.afterSearch.Swap(nil); hook != nil {
		defer (*hook)()
	}
	return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
}

// A result that is edited during the search may no longer match, but one that gets a reaction still does.
func TestSearchOmitsOnlyResultsEditedMeanwhile(t *testing.T) {
	t.Parallel()
	log := &searchHookLog{Log: memlog.NewStore().Open()}
	addr := serveOn(t, log, withoutIndex)
	bot, eve := loginAccount(t, addr, "bot"), login(t, addr, "eve")
	bot.join("go", nil)
	first, second := bot.post("b1", "lunch at 1"), bot.post("b2", "lunch at 2")
	change := func() {
		for _, fact := range []comms.Fact{comms.ChangeOf(first, "dinner"), comms.Reaction{Seq: second, Emoji: "👍"}.Fact()} {
			if code := bot.change(fact); code != "" {
				t.Error(code)
			}
		}
	}
	log.afterSearch.Store(&change)
	page, _ := eve.ask(comms.SearchRoom{Room: "go", Text: "lunch", Limit: 5}).(comms.SearchPage)
	if len(page.Records) != 1 || page.Records[0].Seq != second || len(page.Records[0].Fields.Reactions()) != 1 {
		t.Errorf("got %+v, want the second message with its reaction", page)
	}
}
