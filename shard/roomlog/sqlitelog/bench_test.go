package sqlitelog

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"runtime"
	"testing"

	"positivity-exchange/comms"
	people "positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// fillRoom opens a log and fills a room in partition 0 with n records of the given kind, each of which sets a fact.
func fillRoom(b *testing.B, room string, kind roomlog.Kind, n int, fact func(i int) comms.Fact) *Log {
	b.Helper()
	l, err := Open(b.TempDir(), Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { l.Close() })
	if _, err := l.Acquire(b.Context(), 0, roomlog.Owner{}, roomlog.Owner{Boot: "b"}); err != nil {
		b.Fatal(err)
	}
	batch := []roomlog.Record{{Room: room, Kind: roomlog.KindCreated}}
	for i := range n {
		batch = append(batch, roomlog.Record{Room: room, Seq: uint64(i) + 1, Kind: kind, User: "ada", ID: fmt.Sprint(i), Content: roomlog.SetContent("sets a fact", fact(i))})
		if len(batch) >= 1000 || i == n-1 {
			if err := l.Append(b.Context(), 0, 1, batch); err != nil {
				b.Fatal(err)
			}
			batch = batch[:0]
		}
	}
	return l
}

// BenchmarkHeadWithFacts measures loading a room with 1,000 facts, including opening its file.
func BenchmarkHeadWithFacts(b *testing.B) {
	l := fillRoom(b, "go", roomlog.KindSet, 1000, func(i int) comms.Fact {
		return comms.Fact{Key: fmt.Sprintf("role.a-person-with-a-long-name-%04d", i), Value: comms.RoleBanned}
	})
	for b.Loop() {
		l.CloseIdle(0)
		if _, info, err := l.Head(b.Context(), 0, "go"); err != nil || len(info.Facts) != 1000 {
			b.Fatalf("%d facts, %v", len(info.Facts), err)
		}
	}
}

// BenchmarkReadAccounts measures the time and memory that a starting node needs to load 100,000 accounts.
func BenchmarkReadAccounts(b *testing.B) {
	l := fillRoom(b, people.Room, roomlog.KindName, 100_000, func(i int) comms.Fact {
		seed := sha256.Sum256(fmt.Append(nil, i))
		return comms.Fact{Key: fmt.Sprint("person-", i), Value: comms.PublicKey(ed25519.NewKeyFromSeed(seed[:]))}
	})
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before, d := heap(), people.New()
	for b.Loop() {
		d = people.New()
		if err := query.ReadAccounts(b.Context(), l, 0, d); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(heap()-before)/(1<<20), "MiB")
	if all := d.All(); len(all) < 90_000 { // a few names are lookalikes of others
		b.Errorf("%d names", len(all))
	}
}
