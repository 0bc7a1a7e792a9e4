package systemtest

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// storeCompany stores a private server in which each account is in #general and 19 other rooms, of which there is one
// for every five accounts. It returns the key of the account ada.
func storeCompany(b *testing.B, dir string, size int) ed25519.PrivateKey {
	key, shard, router := newKey(b), startShard(b, dir, "s1"), startRouter(b, dir)
	connectWithKey(b, "ada", key, router.addr("client")).Close()
	if out, errs, status := px("access", "private", "--yes", "--data", dir, "--router", router.addr("client")); status != 0 {
		b.Fatal(out, errs)
	}
	for _, node := range []*process{router, shard} {
		node.signal(syscall.SIGTERM)
		<-node.exited
	}
	now := time.Now().UnixMilli()
	var entries []roomlog.Record
	byPartition := map[int][]roomlog.Record{}
	addRoom := func(name string, facts ...comms.Fact) {
		records := []roomlog.Record{{Room: name, Kind: roomlog.KindCreated, Time: now}}
		for i, fact := range facts {
			records = append(records, roomlog.Record{
				Room: name, Seq: uint64(i + 1), Kind: roomlog.KindSet, User: "ada", ID: fmt.Sprint("f", i), Time: now, Content: roomlog.SetContent("set", fact),
			})
		}
		byPartition[membership.Partition(name)] = append(byPartition[membership.Partition(name)], records...)
	}
	for i := range size {
		entry := comms.Fact{Key: fmt.Sprint("user-", i+1, "x"), Value: fmt.Sprintf("%043d device:1700000000000:web since:1700000000000", i)}
		entries = append(entries, roomlog.Record{
			Room: accounts.Room, Kind: roomlog.KindName, User: "r1", ID: fmt.Sprint("entry", i), Time: now, Content: roomlog.SetContent("changed", entry),
		})
		facts := []comms.Fact{roomlist.Entry{Room: "general", IsListed: true}.Fact(), {Key: comms.FactVisit, Value: strings.Repeat("x", 2000)}}
		for n := range 19 {
			facts = append(facts, roomlist.Entry{Room: fmt.Sprint("room-", (i+n)%(size/5)), IsListed: true}.Fact())
		}
		addRoom(comms.PersonalRoom(entry.Key), facts...)
	}
	for i := range size / 5 {
		addRoom(fmt.Sprint("room-", i), comms.Fact{Key: comms.FactTitle, Value: fmt.Sprint("Team ", i)})
	}
	appendOffline(b, dir, entries...)
	log, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer log.Close()
	for partition, records := range byPartition {
		before, err := log.Owner(b.Context(), partition)
		if err != nil {
			b.Fatal(err)
		}
		owner, err := log.Acquire(b.Context(), partition, before, roomlog.Owner{Name: "filler", Boot: "filler"})
		if err == nil {
			err = errors.Join(log.Append(b.Context(), partition, owner.Epoch, records), log.Release(b.Context(), partition, owner.Epoch, roomlog.Release{}))
		}
		if err != nil {
			b.Fatal(err)
		}
		log.CloseIdle(partition)
	}
	return key
}

// serveCompany starts machines, of which the first has the data directory dir, and returns their addresses.
func serveCompany(b *testing.B, dir string, machines int) (addrs []string) {
	for range machines {
		addrs = append(addrs, freeAddr(b))
	}
	for i, addr := range addrs {
		args := []string{"up", "--no-client", "--http", "off", "--rate-limit", "off", "--data", dir, "--listen", addr, "--gossip", "127.0.0.1:0"}
		if machines > 1 {
			args = append(args[:6], "--data", dir, "--machine", addr, "--peers", strings.Join(addrs, ","))
		}
		if i > 0 {
			args[7] = b.TempDir()
			args = append(args, "--secret-file", filepath.Join(dir, "secret"))
		}
		if _, _, err := spawn(b, exec.Command(pxBinary(), args...)); err != nil {
			b.Fatal(err)
		}
	}
	await(b, "the replicas", func() bool {
		out, _, _ := px("machine", "list", "--data", dir)
		counts := regexp.MustCompile(`(\d+) of (\d+) streams have 3 current replicas`).FindStringSubmatch(out)
		return machines == 1 || (counts != nil && counts[1] == counts[2])
	})
	return addrs
}

// sendWhile sends a message every 10 ms, and returns their latencies.
func sendWhile(b *testing.B, s *client.Session, work func()) (latencies []time.Duration) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()
	for {
		select {
		case <-done:
			return latencies
		case <-time.After(10 * time.Millisecond):
		}
		began := time.Now()
		if _, err := s.Send(b.Context(), "general", "hello"); err != nil {
			b.Error(err)
		}
		latencies = append(latencies, time.Since(began))
	}
}

func p99Of(latencies []time.Duration) float64 {
	slices.Sort(latencies)
	return float64(latencies[len(latencies)*99/100])
}

// BenchmarkRoomMembers reports how long the first and a cached list of members take, and a room's p99 latency as a
// multiple of the usual one. It measures that for the five seconds from the start of the scan, and for the whole minute
// of the scan's lifetime, in which a client asks for both lists every second.
func BenchmarkRoomMembers(b *testing.B) {
	for _, machines := range []int{1, 3} {
		for _, size := range []int{500, 5000} {
			b.Run(fmt.Sprintf("machines=%d/accounts=%d", machines, size), func(b *testing.B) {
				dir := b.TempDir()
				key := storeCompany(b, dir, size)
				addrs := serveCompany(b, dir, machines)
				sender, asker := connectWithKey(b, "ada", key, addrs[0]), connectWithKey(b, "ada", key, addrs[0])
				drainEvents(sender)
				postAll(b, sender, "general", "hello")
				timeOf := func(request func() error) float64 {
					began := time.Now()
					if err := request(); err != nil {
						b.Error(err)
					}
					return float64(time.Since(began).Microseconds()) / 1000
				}
				listMembers := func() error {
					list, err := asker.People(b.Context(), comms.ListPeople{In: "general"})
					if err == nil && list.Size != size {
						err = fmt.Errorf("#general has %d members, want %d", list.Size, size)
					}
					return err
				}
				listRooms := func() error {
					_, err := query.Rooms(b.Context(), query.WithUsage(asker.Rooms), "")
					return err
				}
				sendWhile(b, sender, func() { sleep(b.Context(), 3*time.Second) })
				usual := sendWhile(b, sender, func() { sleep(b.Context(), 15*time.Second) })
				began := time.Now()
				scanning := sendWhile(b, sender, func() {
					b.ReportMetric(timeOf(listMembers), "first-ms")
					sleep(b.Context(), 5*time.Second-time.Since(began))
				})
				cached := sendWhile(b, sender, func() {
					for time.Since(began) < 59*time.Second {
						b.ReportMetric(timeOf(listMembers), "cached-ms")
						b.ReportMetric(timeOf(listRooms), "directory-ms")
						sleep(b.Context(), time.Second)
					}
				})
				b.ReportMetric(p99Of(usual)/1e6, "usual-p99-ms")
				b.ReportMetric(p99Of(scanning)/p99Of(usual), "x-p99-scan")
				b.ReportMetric(p99Of(slices.Concat(scanning, cached))/p99Of(usual), "x-p99-minute")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}
