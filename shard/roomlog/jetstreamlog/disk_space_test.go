package jetstreamlog

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

func TestWritesAreRejectedBeforeDisksAreFull(t *testing.T) {
	const mb, gb = 1 << 20, 1 << 30
	roomy, full, unknown := disk{Free: gb, Size: 2 * gb}, disk{Free: 100 * mb, Size: 2 * gb}, disk{}
	message := []roomlog.Record{{Kind: roomlog.KindMessage}}
	for name, c := range map[string]struct {
		disks                      disks
		messages, imports, uploads bool // accepted
	}{
		"external servers":        {nil, true, true, true},
		"sizes unknown":           {disks{unknown, unknown, unknown}, true, true, true},
		"enough space":            {disks{roomy, roomy, roomy}, true, true, true},
		"one down":                {disks{roomy, roomy}, true, true, true},
		"one full":                {disks{roomy, full, roomy}, true, false, false},
		"one full, one down":      {disks{roomy, full}, false, false, false},
		"two full":                {disks{full, full, roomy}, false, false, false},
		"two of five full":        {disks{full, full, roomy, roomy, roomy}, false, false, false},
		"a large disk at 99.9%":   {disks{{Free: gb, Size: 1000 * gb}}, true, true, true},
		"a tiny disk at 85%":      {disks{{Free: 12 * mb, Size: 80 * mb}}, false, false, false},
		"space for only one copy": {disks{{Free: 31 * mb, Size: 80 * mb}}, true, true, false},
		"space for two copies":    {disks{{Free: 36 * mb, Size: 80 * mb}}, true, true, true},
	} {
		if err := c.disks.checkAppend(message, false); (err == nil) != c.messages {
			t.Errorf("%s: a message got %v", name, err)
		}
		if err := c.disks.checkAppend(message, true); (err == nil) != c.imports {
			t.Errorf("%s: an import got %v", name, err)
		}
		if err := c.disks.checkFile(10 * mb); (err == nil) != c.uploads {
			t.Errorf("%s: an upload got %v", name, err)
		}
		for _, kind := range []roomlog.Kind{roomlog.KindCreated, roomlog.KindSet, roomlog.KindName, roomlog.KindChanged} {
			if err := c.disks.checkAppend([]roomlog.Record{{Kind: kind}}, false); err != nil {
				t.Errorf("%s: a record of kind %d got %v", name, kind, err)
			}
		}
	}
}

// dialedServer stands for an embedded server, but runs in its own process.
type dialedServer struct{ *natstest.Server }

func (s dialedServer) InProcessConn() (net.Conn, error) {
	return net.Dial("tcp", strings.TrimPrefix(s.URL(), "nats://"))
}

func TestLogFollowsTheDisksOfOtherMachines(t *testing.T) {
	t.Parallel()
	const size = 1 << 30
	server := dialedServer{natstest.Start(t, natstest.Config{})}
	ctx, cancel := context.WithCancel(t.Context())
	var reporting sync.WaitGroup
	defer reporting.Wait()
	defer cancel()
	var free [3]atomic.Uint64
	for i, name := range []string{"m1", "m2", "m3"} {
		free[i].Store(size)
		reporting.Go(func() {
			measure := func() (uint64, uint64) { return free[i].Load(), size }
			if err := ReportDisk(ctx, server, name, measure, func() Layout { return Layout{} }); err != nil {
				t.Error(err)
			}
		})
	}
	l, err := Open(Options{URL: server.URL(), Cluster: "px", Partitions: 1, Embedded: &Embedded{Local: server}})
	mustSucceed(t, err)
	defer l.Close()
	_, err = l.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	mustSucceed(t, err)
	mustSucceed(t, l.Append(ctx, 0, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}, record("go", 1)}))
	awaitFull := func(want string) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; {
			if all := l.measureDisks(ctx); len(all) == 3 && all.lacking(0).machines() == want {
				return
			}
			if time.Now().After(deadline) {
				t.Fatalf("the disks are %+v, want full ones on %q", l.disks.current(), want)
			}
		}
	}

	free[2].Store(1000)
	awaitFull("m3")
	mustSucceed(t, l.Append(ctx, 0, 1, []roomlog.Record{record("go", 2)}))
	if usage, err := l.Files().Usage(ctx); err != nil || usage.DiskFree != 1000 {
		t.Errorf("usage = %+v, %v; want the disk of m3", usage, err)
	}
	key := filestore.KeyOf("go", "ada", "1", "")
	err = l.Files().Put(ctx, key, 5, strings.NewReader("hello"))
	if refusal, ok := errors.AsType[*comms.Error](err); !ok || !strings.Contains(refusal.Message, "machine m3") {
		t.Errorf("an upload got %v, want an error that names m3", err)
	}

	free[1].Store(1000)
	awaitFull("m2, m3")
	if err := l.Append(ctx, 0, 1, []roomlog.Record{record("go", 3)}); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("a message got %v, want ErrRefused", err)
	}
	if h := l.Inspect(ctx); !h.Stuck || len(h.Faults) < 2 || h.Faults[0].Kind != comms.FaultStoreFull ||
		!strings.HasPrefix(h.Faults[0].What, "the disk of machine m2 is full") {
		t.Errorf("health = %+v, want the two full disks", h)
	}
	deleted := record("go", 1).WithText("")
	deleted.Epoch = 1
	mustSucceed(t, l.Append(ctx, 0, 1, []roomlog.Record{{Room: "go", Seq: 3, Kind: roomlog.KindSet}, deleted}))
	if page, err := l.Read(ctx, 0, "go", 1, 10, 1<<20); err != nil || len(page) != 3 || !page[0].IsDeleted() {
		t.Errorf("read %+v, %v; want three records, the first deleted", page, err)
	}

	free[1].Store(size)
	free[2].Store(size)
	awaitFull("")
	mustSucceed(t, l.Append(ctx, 0, 1, []roomlog.Record{record("go", 4)}))
	mustSucceed(t, l.Files().Put(ctx, key, 5, strings.NewReader("hello")))
}

func TestDiskReserveOfFiveMachinesFollowsTheReplicas(t *testing.T) {
	for _, test := range []struct {
		voters, full, down int
		rejects            bool
	}{
		{3, 1, 0, false}, {3, 2, 0, true}, {3, 1, 1, true},
		{5, 2, 0, false}, {5, 1, 1, false}, {5, 0, 2, false}, {5, 3, 0, true}, {5, 2, 1, true}, {5, 1, 2, true},
	} {
		layout := threeOfFive()[0].Layout
		layout.Voters = test.voters
		var all disks
		for _, name := range []string{"a", "b", "c", "d", "e"}[test.down:] {
			all = append(all, disk{Machine: name, Free: 1 << 30, Size: 2 << 30, Layout: layout})
		}
		for i := range test.full {
			all[i].Free = 0
		}
		if got := all.rejectMessages(); got != test.rejects {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}
