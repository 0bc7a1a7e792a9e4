package systemtest

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// lastBeforeVersion4 is the commit of release 0.3.0, the last without storage version 4.
const lastBeforeVersion4 = "ff2c34e2"

// TestLongFrozenOlderShardCannotWriteAfterVersion4 upgrades the storage while an older release owns a room and
// is frozen.
func TestLongFrozenOlderShardCannotWriteAfterVersion4(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	previous := released.Px(t, lastBeforeVersion4)
	ctx := testContext(t)
	url := natstest.URLs(natstest.StartCluster(t, 3))
	log, err := jetstreamlog.Open(jetstreamlog.Options{
		URL: url, Cluster: "px", Partitions: membership.Partitions,
		TimeoutFactor: natstest.TimeoutFactor,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	a := newNATSCluster(t, url)
	startOld := func() (*process, error) {
		return launch(t, exec.Command(previous, "shard", "--name", "old", "--data", t.TempDir(), "--secret-file", a.secret,
			"--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--log", url))
	}
	old, err := startOld()
	if err != nil {
		t.Fatal(err)
	}
	a.join = []string{old.addr("gossip")}
	router := a.router()
	var sent []string
	send := func() {
		sent = append(sent, fmt.Sprint("message ", len(sent)+1))
		sendMessages(t, router, "go", sent[len(sent)-1])
	}
	send()
	// Make the shard appear to run on another machine, where only its heartbeat shows whether it is alive.
	entries, err := log.Entries(ctx)
	if err != nil {
		t.Fatal(err)
	}
	remote := entries[slices.IndexFunc(entries, roomlog.Entry.PredatesVersion4)].Process
	remote.OS = roomlog.OSProcess{}
	if err := log.Register(ctx, remote); err != nil {
		t.Fatal(err)
	}
	if err := roomlog.RequireVersion(ctx, log, roomlog.Version4); err == nil {
		t.Fatal("the storage was upgraded while an older shard was running")
	}

	old.signal(syscall.SIGSTOP)
	awaitState(t, old, 'T')
	if err := roomlog.RequireVersion(ctx, log, roomlog.Version4); err != nil {
		t.Fatal(err)
	}
	a.start("shard", "--name", "new")
	send()
	old.signal(syscall.SIGCONT)
	send()
	select {
	case <-old.exited:
	case <-ctx.Done():
		t.Fatal("the older shard is still running")
	}
	send()
	if got := storedTexts(t, router, "go", len(sent)); !slices.Equal(got, sent) {
		t.Errorf("the room has %q, want %q", got, sent)
	}
	if again, err := startOld(); err == nil || !strings.Contains(again.log(), "run a newer px") {
		t.Errorf("the older shard's restart: %v\n%s", err, again.log())
	}
}

// BenchmarkUpReady compares the median time until px up is ready with that of release 0.3.0. The two take turns,
// each time with a new data directory.
func BenchmarkUpReady(b *testing.B) {
	binaries := []string{pxBinary(), released.Px(b, lastBeforeVersion4)}
	took := make([][]time.Duration, len(binaries))
	for b.Loop() {
		for i, binary := range binaries {
			cmd := exec.Command(binary, "up", "--no-client", "--data", b.TempDir(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
			start := time.Now()
			p, err := launch(b, cmd)
			if err != nil {
				b.Fatal(err)
			}
			took[i] = append(took[i], time.Since(start))
			p.kill()
		}
	}
	current, previous := checker.Percentile(took[0], 0.5), checker.Percentile(took[1], 0.5)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(current.Milliseconds()), "ms")
	b.ReportMetric(float64(previous.Milliseconds()), "previous-ms")
	b.ReportMetric(float64(current)/float64(previous), "ratio")
}
