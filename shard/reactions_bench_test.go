package shard

import (
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// storedRoom returns a log with the given number of messages in #go. If reacted is set, each has one reaction.
func storedRoom(b *testing.B, messages int, reacted bool) roomlog.Log {
	b.Helper()
	log, err := sqlitelog.Open(b.TempDir(), sqlitelog.Options{})
	if err != nil {
		b.Fatal(err)
	}
	partition := membership.Partition("go")
	own, err := log.Acquire(b.Context(), partition, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		b.Fatal(err)
	}
	records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
	for seq := uint64(1); messages > 0; messages-- {
		m := roomlog.Record{Room: "go", Seq: seq, Kind: roomlog.KindMessage, User: "ada", ID: comms.NewSessionID(), Time: 1, Content: "a message of the usual length, with some words in it"}
		seq++
		if reacted {
			to := comms.Reaction{Seq: m.Seq, Emoji: "👍"}
			m, _ = m.WithReaction(to, "bob", true, seq)
			records = append(records, m, roomlog.Record{Room: "go", Seq: seq, Kind: roomlog.KindSet, User: "bob", ID: comms.NewSessionID(), Time: 1, Content: roomlog.SetContent("reacted 👍 to ada's message", to.Fact())})
			seq++
		} else {
			records = append(records, m)
		}
		if len(records) >= 1000 || messages == 1 {
			if err := log.Append(b.Context(), partition, own.Epoch, records); err != nil {
				b.Fatal(err)
			}
			records = records[:0]
		}
	}
	if err := log.Release(b.Context(), partition, own.Epoch, roomlog.Release{}); err != nil {
		b.Fatal(err)
	}
	return log
}

// BenchmarkHistoryWithReactions measures reading the newest page, 1,000 messages and the whole history of a room with
// 100,000 messages, with and without a reaction to each.
func BenchmarkHistoryWithReactions(b *testing.B) {
	for name, reacted := range map[string]bool{"messages": false, "reactions": true} {
		addr := serveOn(b, storedRoom(b, 100_000, reacted))
		nc, _ := enterRoom(b, addr, "carol")
		conn := comms.NewClientConn(nc)
		read := func(limit, messages int) {
			for before, said := uint64(comms.MaxSeq), 0; said < messages && before > 1; {
				if err := conn.WriteLines(comms.AppendCommand(nil, comms.History{Room: "go", Before: before, Limit: limit, Brief: true})); err != nil {
					b.Fatal(err)
				}
				page := nextPage(b, conn)
				for _, r := range page.Records {
					if !r.Fields.ChangesMessages() {
						said++
					}
				}
				before = page.Records[0].Seq
			}
		}
		for what, messages := range map[string]int{"page": 1, "1000": 1000, "all": 100_000} {
			b.Run(name+"/"+what, func(b *testing.B) {
				for b.Loop() {
					read(min(comms.MaxPage, max(100, messages/2)), messages)
				}
			})
		}
	}
}

// nextPage skips events until a history page arrives.
func nextPage(b *testing.B, conn *comms.Conn) comms.HistoryPage {
	b.Helper()
	for {
		e, err := conn.ReadEvent()
		if err != nil {
			b.Fatal(err)
		}
		if page, is := e.(comms.HistoryPage); is {
			return page
		}
	}
}
