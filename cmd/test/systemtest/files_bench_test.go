package systemtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// fileBench is a cluster of one shard and one router, in whose room fileBenchRoom users share files of the largest size.
type fileBench struct {
	*testing.B
	storage       app.Config
	shard, router *process
	content       []byte
	users         int
}

// fileBenchRoom is the room of the latency profile of px stress.
const fileBenchRoom = "stress-0"

// onEachFileStore runs a benchmark on SQLite, on SQLite with relayed clients, and on three NATS servers that sync every
// write.
func onEachFileStore(b *testing.B, run func(*fileBench)) {
	for _, setup := range []string{"SQLite", "SQLiteRelayed", "JetStreamOfThree"} {
		b.Run(setup, func(b *testing.B) {
			b.Setenv("PX_RATE_LIMIT", "1000000")
			b.Setenv("PX_FILE_SPACE", "10GB")
			f := &fileBench{B: b, storage: app.Config{Data: b.TempDir()}}
			listen := freeAddr(b)
			switch setup {
			case "SQLiteRelayed":
				b.Setenv("PX_PUBLIC", listen)
			case "JetStreamOfThree":
				servers := natstest.StartCluster(b, 3)
				for _, s := range servers {
					s.Kill()
					s.Config.SyncAlways = true
					s.Start(b)
				}
				f.storage.Log = natstest.URLs(servers)
				b.Setenv("PX_STORE", f.storage.Log)
			}
			f.shard = startShard(b, f.storage.Data, "s1")
			f.router = start(b, "router", "--data", f.storage.Data, "--listen", listen, "--http", "off", "--gossip", "127.0.0.1:0")
			if err := connectTo(b, "", listen).Create(b.Context(), fileBenchRoom, ""); err != nil {
				b.Fatal(err)
			}
			_, f.content = randomFile(b, "a.bin", comms.MaxFileSize)
			run(f)
			b.ReportMetric(0, "ns/op")
		})
	}
}

// newUser returns a new account's session in the room. An account can upload ten of the files per day.
func (f *fileBench) newUser() *client.Session {
	f.users++
	s := connectWithKey(f, fmt.Sprint("user", f.users), newKey(f), f.router.addr("client"))
	if err := s.Join(f.Context(), fileBenchRoom, nil); err != nil {
		f.Fatal(err)
	}
	return s
}

func (f *fileBench) upload(ctx context.Context, s *client.Session) (client.Pending, error) {
	return s.Upload(ctx, client.Upload{Room: fileBenchRoom, Name: "a.bin", Content: bytes.NewReader(f.content)})
}

// messageP99 returns the 99th percentile of the delivery time at 200 messages a second.
func (f *fileBench) messageP99() time.Duration {
	out, errs, code := px("stress", "latency", "--router", f.router.addr("client"), "--warmup", "1s", "--duration", "6s", "--json")
	var r stress.Result
	if err := json.Unmarshal([]byte(out), &r); err != nil || code != 0 {
		f.Fatalf("exit code %d, %v: %s", code, err, errs)
	}
	return time.Duration(r.Latency.P99) * time.Microsecond
}

// BenchmarkMessagesDuringUploads compares the median p99 of messages without uploads and with one upload a second. Run
// it with -benchtime 5x.
func BenchmarkMessagesDuringUploads(b *testing.B) {
	onEachFileStore(b, func(f *fileBench) {
		var quiet, busy []time.Duration
		for f.Loop() {
			quiet = append(quiet, f.messageP99())
			s := f.newUser()
			if err := s.Leave(f.Context(), fileBenchRoom); err != nil {
				f.Fatal(err)
			}
			ctx, stop := context.WithCancel(f.Context())
			var uploads sync.WaitGroup
			uploads.Go(func() {
				for ; ctx.Err() == nil; sleep(ctx, time.Second) {
					uploads.Go(func() {
						if _, err := f.upload(ctx, s); err != nil && ctx.Err() == nil {
							f.Error(err)
						}
					})
				}
			})
			busy = append(busy, f.messageP99())
			stop()
			uploads.Wait()
			s.Close()
		}
		f.reportMedian(quiet, "p99-ms")
		f.reportMedian(busy, "p99-during-uploads-ms")
	})
}

func (f *fileBench) reportMedian(times []time.Duration, unit string) {
	f.ReportMetric(checker.Percentile(times, 0.5).Seconds()*1000, unit)
}

// BenchmarkErasureWithFiles compares the median time to erase an edited message's old text before and after 500 MB of
// files were shared in its room. SQLite blocks the partition's writes for that time. Run it with -benchtime 1x.
func BenchmarkErasureWithFiles(b *testing.B) {
	onEachFileStore(b, func(f *fileBench) {
		fillRoom(f, f.router.addr("client"), fileBenchRoom, 1000)
		f.reportMedian(f.timeErasures(), "ms")
		for range 5 {
			s := f.newUser()
			for range 10 {
				shareFile(f, s, fileBenchRoom, f.content)
			}
			s.Close()
		}
		f.reportMedian(f.timeErasures(), "ms-with-files")
	})
}

// timeErasures repeatedly edits a message, and erases the old text in place of the shard, which would wait a minute.
func (f *fileBench) timeErasures() (times []time.Duration) {
	ctx, partition := f.Context(), membership.Partition(fileBenchRoom)
	must := func(err error) {
		if err != nil {
			f.Fatal(err)
		}
	}
	log, err := app.OpenLog(f.storage)
	must(err)
	defer log.Close()
	for range 7 {
		s := f.newUser()
		id, err := s.Post(fileBenchRoom, "old text")
		must(err)
		m := awaitEvent(f, s, func(m client.Message) bool { return m.ID == id })
		must(s.Edit(ctx, fileBenchRoom, m.Seq, "new text"))
		s.Close()
		f.shard.kill()
		owner, err := log.Owner(ctx, partition)
		must(err)
		owner, err = log.Acquire(ctx, partition, owner, roomlog.Owner{Name: "bench", Boot: membership.NewBoot()})
		must(err)
		began := time.Now()
		must(log.Erase(ctx, partition, owner.Epoch))
		times = append(times, time.Since(began))
		must(log.Release(ctx, partition, owner.Epoch, roomlog.Release{}))
		f.shard = startShard(f, f.storage.Data, "s1")
	}
	return times
}

// BenchmarkRouterMemoryDuringTransfers reports how much the router's resident memory grows during 20 concurrent uploads
// and then 20 concurrent downloads. Run it with -benchtime 1x.
func BenchmarkRouterMemoryDuringTransfers(b *testing.B) {
	onEachFileStore(b, func(f *fileBench) {
		var users []*client.Session
		for range 20 {
			users = append(users, f.newUser())
		}
		seq := shareFile(f, users[0], fileBenchRoom, f.content).Seq
		before := residentMiB(f, f.router)
		growth := func(transfer func(*client.Session) error) (most float64) {
			ctx, finish := context.WithCancel(f.Context())
			var transfers sync.WaitGroup
			for _, s := range users {
				transfers.Go(func() {
					if err := transfer(s); err != nil {
						f.Error(err)
					}
				})
			}
			go func() {
				transfers.Wait()
				finish()
			}()
			for ; ctx.Err() == nil; sleep(ctx, 10*time.Millisecond) {
				most = max(most, residentMiB(f, f.router)-before)
			}
			return most
		}
		f.ReportMetric(growth(func(s *client.Session) error {
			_, err := f.upload(f.Context(), s)
			return err
		}), "MB-for-uploads")
		f.ReportMetric(growth(func(s *client.Session) error {
			_, err := s.Download(f.Context(), fileBenchRoom, seq, io.Discard, nil)
			return err
		}), "MB-for-downloads")
	})
}
