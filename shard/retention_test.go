package shard

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

const aDay = 24 * time.Hour

// fortyDayLog returns a log in which ada has posted to #go once a day for 40 days, most recently an hour ago.
func fortyDayLog(t *testing.T) roomlog.Log {
	t.Helper()
	log, partition, now := memlog.NewStore().Open(), membership.Partition("go"), time.Now()
	own, err := log.Acquire(t.Context(), partition, roomlog.Owner{}, roomlog.Owner{Name: "s0", Boot: "b0"})
	if err != nil {
		t.Fatal(err)
	}
	records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated, Content: "gophers"}}
	for seq := range uint64(41) {
		at := now.Add(-time.Duration(40-seq)*aDay - time.Hour).UnixMilli()
		records = append(records, roomlog.Record{Room: "go", Seq: seq, Kind: roomlog.KindMessage, User: "ada", Own: true, ID: fmt.Sprint("a", seq), Time: at, Content: fmt.Sprint("day ", seq)})
	}
	records = append(records[:1], records[2:]...) // drop the message with sequence 0
	if err := log.Append(t.Context(), partition, own.Epoch, records); err != nil {
		t.Fatal(err)
	}
	if err := log.Release(t.Context(), partition, own.Epoch, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
	return log
}

// withUptime makes a shard behave as if it had started d ago.
func withUptime(d time.Duration) func(*Server) {
	return func(s *Server) { s.began = time.Now().Add(-d) }
}

// keepTenDays sets the retention of #go to ten days, and waits until the records before #31 have been removed.
func keepTenDays(t *testing.T, addr string) {
	t.Helper()
	operator := loginOperator(t, addr)
	if code := operator.setFact(comms.FactKeeps, strconv.FormatInt((10*aDay).Milliseconds(), 10)); code != "" {
		t.Fatal(code)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		switch page := operator.history(comms.History{Room: "go", From: 1, Limit: 1}); {
		case page.First == 31 && page.Records[0].Seq == 31:
			return
		case page.First != 0 || time.Now().After(deadline):
			t.Fatalf("the room begins with %+v", page)
		}
	}
}

func TestRetentionRemovesExpiredMessages(t *testing.T) {
	t.Parallel()
	server := serverOn(t, fortyDayLog(t), withUptime(2*time.Hour))
	addr := server.opts.Listener.Addr().String()
	bob := login(t, addr, "bob")
	bob.join("go", nil)
	keepTenDays(t, addr)
	if m := bob.message(); m.Content != "set retention to 10 days" || m.Seq != 41 {
		t.Errorf("members read %+v", m)
	}

	t.Run("pages begin with the first message that is left", func(t *testing.T) {
		page := bob.history(comms.History{Room: "go", Before: 33, Limit: 9})
		if len(page.Records) != 2 || page.Records[0].Seq != 31 || page.More {
			t.Errorf("got %+v", page)
		}
	})
	t.Run("who names a removed message goes on", func(t *testing.T) {
		for _, after := range []comms.Position{{}, {Seq: 7}, {Seq: 7, Epoch: 3}, {Seq: 30}, {Seq: 30, Epoch: 3}} {
			eve := login(t, addr, "eve")
			if joined := eve.join("go", &after); joined.First != 31 || joined.Keeps != (10*aDay).Milliseconds() {
				t.Errorf("got %+v", joined)
			}
			if cut, is := eve.next().(comms.HistoryCut); !is || cut.At != 30 {
				t.Errorf("after %+v comes %+v", after, cut)
			}
			for seq := uint64(31); seq <= 41; seq++ {
				if m := eve.message(); m.Seq != seq {
					t.Fatalf("after %+v comes #%d, want #%d", after, m.Seq, seq)
				}
			}
		}
	})
	t.Run("who was in the room meanwhile, and is far behind, goes on, too", func(t *testing.T) {
		behind := catchUpSource{server.findPartition(membership.Partition("go")), "go"}
		for after, want := range map[uint64]uint64{7: 30, 29: 30, 30: 41} {
			events, last, err := behind.Records(t.Context(), after, 41, 1<<20)
			isCut := strings.HasPrefix(string(events), `{"_et":"history_cut","r":"go","at":30}`)
			if err != nil || last != want || isCut != (want == 30) {
				t.Errorf("after #%d: up to #%d, %v: %s", after, last, err, events)
			}
		}
	})
	t.Run("a removed message cannot be changed, and no other is in its place", func(t *testing.T) {
		ada, operator := loginAccount(t, addr, "ada"), loginOperator(t, addr)
		for _, fact := range []comms.Fact{comms.DeletionOf(7), comms.DeletionOf(7, 8), comms.ChangeOf(7, "x"), comms.Reaction{Seq: 7, Emoji: "👍"}.Fact()} {
			if code := ada.change(fact); code != comms.CodeBadRange {
				t.Errorf("%+v: %q", fact, code)
			}
		}
		if code := operator.change(comms.DeletionOf(7, 33)); code != "" {
			t.Errorf("of two messages, one is removed: %q", code)
		}
		for i, r := range operator.history(comms.History{Room: "go", From: 1, Limit: 5}).Records {
			if isDeleted := r.Fields.Change() == comms.ChangeDeleted; isDeleted != (i == 2) {
				t.Errorf("#%d is %+v", 31+i, r)
			}
		}
	})
	t.Run("nothing is stored twice", func(t *testing.T) {
		ada := loginAccount(t, addr, "ada")
		ada.join("go", nil)
		ada.send(comms.SendMessage{Room: "go", ID: "a7", Content: "day 7", Again: true, Seen: 6})
		ada.expectError(comms.CodeBadRange)
		ada.send(comms.SendMessage{Room: "go", ID: "a32", Content: "day 32", Again: true, Seen: 6})
		if m := ada.message(); m.Seq != 32 {
			t.Errorf("a repeat of what is there: %+v", m)
		}
		ada.send(comms.SendMessage{Room: "go", ID: "new", Content: "new", Again: true, Seen: 30})
		if m := ada.message(); m.Seq <= 41 {
			t.Errorf("a repeat of what was never stored: %+v", m)
		}
	})
	t.Run("a search ends there", func(t *testing.T) {
		page, _ := login(t, addr, "eve").ask(comms.SearchRoom{Room: "go", Text: "day 7", Limit: 9}).(comms.SearchPage)
		if len(page.Records) != 0 || page.From != 1 {
			t.Errorf("got %+v", page)
		}
	})
}

func TestRetentionDeletesTheNewestMessage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err == nil {
		err = store.SetVersion(t.Context(), roomlog.VersionCuts)
	}
	if err != nil {
		t.Fatal(err)
	}
	server := serverOn(t, store, withUptime(2*time.Hour), func(s *Server) { s.timing.eraseQuiet = time.Millisecond })
	addr := server.opts.Listener.Addr().String()
	operator, bob := loginOperator(t, addr), login(t, addr, "bob")
	if code := operator.setFact(comms.FactKeeps, "200"); code != "" {
		t.Fatal(code)
	}
	bob.join("go", nil)
	for _, text := range []string{"secret-000001-x", "secret-000002-x"} { // The second shows that numbering continues.
		bob.send(comms.SendMessage{Room: "go", ID: comms.NewSessionID(), Content: text})
		posted, deletion := bob.message(), bob.message()
		if fact, _ := deletion.Fields.Fact(); fact != comms.DeletionOf(posted.Seq) || deletion.User != comms.NoticeUser {
			t.Fatalf("after #%d, got %+v; want its deletion by px", posted.Seq, deletion)
		}
		await(t, "only the deletion to remain", func() bool {
			page := operator.history(comms.History{Room: "go", From: 1, Limit: 9})
			return len(page.Records) == 1 && page.Records[0].Seq == deletion.Seq
		})
		awaitErased(t, dir, text)
	}
}

// TestRetentionWaitsAfterStartup checks that nothing is removed by a shard that has just started, because its clock
// may still be wrong.
func TestRetentionWaitsAfterStartup(t *testing.T) {
	t.Parallel()
	log := fortyDayLog(t)
	server := serverOn(t, log)
	operator := loginOperator(t, server.opts.Listener.Addr().String())
	if code := operator.setFact(comms.FactKeeps, strconv.FormatInt(aDay.Milliseconds(), 10)); code != "" {
		t.Fatal(code)
	}
	p := server.findPartition(membership.Partition("go"))
	for looked := false; !looked; time.Sleep(time.Millisecond) {
		p.mu.Lock()
		looked = p.retention.next.After(time.Now()) && !p.retention.running
		p.mu.Unlock()
	}
	if _, info, err := log.Head(t.Context(), p.id, "go"); info.First != 0 || err != nil {
		t.Errorf("removed up to #%d, %v", info.First, err)
	}
	isOld := func(r *roomlog.Record) bool { return r.Seq != 5 } // as if later records had been dated by a wrong clock
	if first, err := p.findFirstRetained(t.Context(), "go", 1, 41, isOld); first != 5 || err != nil {
		t.Errorf("the room would begin with #%d, %v; want #5", first, err)
	}
}

// TestSystemMessagesDoNotValidateClock checks that system messages are no evidence of a correct clock: a wrong clock
// causes them too, by expiring bans.
func TestSystemMessagesDoNotValidateClock(t *testing.T) {
	t.Parallel()
	for user, want := range map[string]bool{"ada": true, comms.NoticeUser: false} {
		log, now := memlog.NewStore().Open(), time.Now()
		own, err := log.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Name: "s0", Boot: "b0"})
		if err == nil {
			err = log.Append(t.Context(), 0, own.Epoch, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}, {Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: user, Time: now.UnixMilli()}})
		}
		s := &Server{opts: Options{Log: log}}
		s.clock.observe(now, time.Hour)
		if lately, lookErr := s.hasRecentActivity(t.Context()); lately != want || err != nil || lookErr != nil {
			t.Errorf("after a record by %s: %v, %v, %v", user, lately, err, lookErr)
		}
	}
}
