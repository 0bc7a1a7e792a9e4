package systemtest

import (
	"fmt"
	"math"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
)

// BenchmarkProfileMemory reports how much resident memory a shard and a router need for the profiles of 100,000
// accounts. Each profile has a picture, and a name of a typical length or of the largest.
// With -benchtime 1x, the profiles add 11 MB to a shard and 7 MB to a router, or 23 and 20 MB with the longest names.
func BenchmarkProfileMemory(b *testing.B) {
	for b.Loop() {
		shard, router := memoryWithAccounts(b, "")
		b.ReportMetric(shard, "MB-shard-without")
		b.ReportMetric(router, "MB-router-without")
		for size, name := range map[string]string{"typical": "José@García@López", "largest": strings.Repeat("é", 64)} {
			largerShard, largerRouter := memoryWithAccounts(b, name)
			b.ReportMetric(largerShard-shard, "MB-shard-"+size)
			b.ReportMetric(largerRouter-router, "MB-router-"+size)
		}
	}
}

// memoryWithAccounts returns the resident megabytes of idle nodes that have loaded 100,000 accounts. The accounts have
// profiles unless name, which is in its stored form, is empty.
func memoryWithAccounts(b *testing.B, name string) (shardMB, routerMB float64) {
	const count = 100_000
	dir := b.TempDir()
	shard, router := startShard(b, dir, "s1"), startRouter(b, dir)
	stop := func() {
		for _, node := range []*process{router, shard} {
			node.signal(syscall.SIGTERM)
			<-node.exited
		}
	}
	connectWithKey(b, "ada", newKey(b), router.addr("client")).Close() // creates the room of the accounts
	stop()

	records := make([]roomlog.Record, count)
	for i := range records {
		entry := comms.Fact{Key: fmt.Sprint("user-", i+1, "x"), Value: fmt.Sprintf("%043d device:1700000000000:web-linux since:1700000000000", i)}
		if name != "" {
			entry.Value += fmt.Sprintf(" profile:20000:2:10:%032x:%s", i, name)
		}
		records[i] = roomlog.Record{
			Room: accounts.Room, Kind: roomlog.KindName, User: "r1", ID: fmt.Sprint("entry", i), Time: time.Now().UnixMilli(),
			Content: roomlog.SetContent("changed "+entry.Key, entry),
		}
	}
	appendOffline(b, dir, records...)

	shard, router = startShard(b, dir, "s1"), startRouter(b, dir)
	defer stop()
	s := connectWithKey(b, "bob", newKey(b), router.addr("client")) // The shard has loaded the accounts to register bob.
	defer s.Close()
	list, err := s.People(b.Context(), comms.ListPeople{Users: []string{fmt.Sprint("user-", count, "x")}})
	if err != nil || len(list.People) != 1 || list.People[0].Name != strings.ReplaceAll(name, "@", " ") {
		b.Fatalf("the last account is %+v: %v", list.People, err)
	}
	// An idle node returns its free memory within seconds.
	shardMB, routerMB = math.Inf(1), math.Inf(1)
	for range 15 {
		sleep(b.Context(), time.Second)
		const mbPerMiB = 1.048576
		shardMB, routerMB = min(shardMB, residentMiB(b, shard)*mbPerMiB), min(routerMB, residentMiB(b, router)*mbPerMiB)
	}
	return shardMB, routerMB
}
