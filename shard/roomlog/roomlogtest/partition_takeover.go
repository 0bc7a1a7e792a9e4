package roomlogtest

import (
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
)

// takeOver makes this process the partition's owner. If victim blocks that by being suspended inside a transaction,
// it is killed, and forced is true.
func takeOver(t *testing.T, l roomlog.Log, partition int, victim *writerProcess) (owner roomlog.Owner, forced bool) {
	t.Helper()
	ctx := t.Context()
	for deadline := time.Now().Add(time.Minute); ; {
		from, err := l.Owner(ctx, partition)
		if err == nil {
			owner, err = l.Acquire(ctx, partition, from, roomlog.Owner{Name: "successor", Boot: "successor"})
		}
		if err == nil {
			return owner, forced
		}
		var blocked *roomlog.BlockedError
		if errors.As(err, &blocked) && blocked.OS.PID != 0 { // 0 means that the holder is unknown on this attempt
			if blocked.OS.PID != victim.cmd.Process.Pid {
				t.Fatalf("blocking process is %d, want %d", blocked.OS.PID, victim.cmd.Process.Pid)
			}
			// If the victim was merely slow, it has released the lock by now, and End fails.
			endErr := l.(roomlog.Forcer).End(ctx, blocked)
			forced = forced || endErr == nil
			err = errors.Join(err, endErr)
		}
		if time.Now().After(deadline) {
			t.Fatalf("take-over: %v", err)
		}
	}
}

// appendAfterTakeOver appends to the partition's room as its new owner. It retries refusals, because the former owner
// may be slow inside a transaction.
func appendAfterTakeOver(t *testing.T, l roomlog.Log, partition int, owner roomlog.Owner, seq uint64) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; {
		err := l.Append(t.Context(), partition, owner.Epoch, []roomlog.Record{message("go", seq, owner.Boot)})
		if err == nil {
			return
		}
		if !errors.Is(err, roomlog.ErrRefused) || time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// testTakeovers takes partitions from real processes and checks the log's guarantees: no acknowledged record is lost,
// nothing from a former owner is stored after its successor's first append, surviving former owners detect the
// takeover, and only the process that blocks a takeover is killed.
func testTakeovers(t *testing.T, impl Implementation) {
	share, long := max(1, impl.Share), impl.long
	if !long {
		share *= 10
	}
	least, after := 2, uint64(100) // minimum takeovers per failure mode, and appends after each takeover
	if share >= 20 {
		least, after = 1, 20
	}
	failing := "" // test binary with failpoints; building it takes longer than the tests
	if long {
		failing = buildWithFailpoints(t)
	}
	spec := impl.Fresh(t)
	l, ctx := open(t, impl, spec), t.Context()
	const partition, other = 0, 1
	for _, p := range []int{partition, other} {
		owner, err := l.Acquire(ctx, p, roomlog.Owner{}, roomlog.Owner{Name: "first", Boot: "first"})
		if err != nil {
			t.Fatal(err)
		}
		if err := l.Append(ctx, p, owner.Epoch, []roomlog.Record{creation("go", "")}); err != nil {
			t.Fatal(err)
		}
	}
	// A bystander appends to another partition meanwhile, and must not be disturbed.
	bystander := startWriter(t, os.Args[0], spec, other, 1, "", map[uint64]string{}, paceEnv+"=2ms")
	bystanderRead := make(chan struct{})
	go func() { defer close(bystanderRead); bystander.read(t, math.MaxInt) }()

	rng := rand.New(rand.NewPCG(1, 2))
	acked := map[uint64]string{}
	last := map[string]uint64{} // by boot ID, the highest sequence that a former owner can have written
	type mode struct {
		name, failpoint, binary string
		count                   int
		then                    syscall.Signal // signal sent to the writer after some appends; 0 for none
		mustForce               bool
	}
	modes := []mode{
		{name: "appending", binary: os.Args[0], count: 100},
		{name: "stopped", binary: os.Args[0], count: 30, then: syscall.SIGSTOP},
		{name: "killed", binary: os.Args[0], count: 30, then: syscall.SIGKILL},
		{name: "stopped inside an append", binary: failing, failpoint: "roomlog.append.inTx=stop*", count: 10, mustForce: true},
		{name: "stopped inside its acquire", binary: failing, failpoint: "roomlog.acquire.inTx=stop", count: 10, mustForce: true},
		{name: "stopped before an append", binary: failing, failpoint: "roomlog.append.beforeBegin=stop*", count: 10},
		{name: "killed between commit and acknowledgement", binary: failing, failpoint: "roomlog.append.afterCommit=kill*", count: 10},
		{name: "stopped inside a heartbeat", binary: failing, failpoint: "roomlog.beat.inWrite=stop*2", count: 10},
	}
	if !long {
		modes = slices.DeleteFunc(modes, func(m mode) bool { return m.failpoint != "" })
	}
	var all struct{ takeOvers, refused, forced, unknown int }
	for _, m := range modes {
		m.mustForce = m.mustForce && impl.Locks
		refused, forced := 0, 0
		var took []time.Duration
		count := max(least, m.count/share)
		for range count {
			failpoint := m.failpoint
			if strings.HasSuffix(failpoint, "*") {
				failpoint += strconv.Itoa(1 + rng.IntN(40))
			}
			w := startWriter(t, m.binary, spec, partition, 1+rng.IntN(64), failpoint, acked)
			switch {
			case m.failpoint != "":
				w.awaitStop(t)
			default:
				w.read(t, 1+rng.IntN(50))
				w.signal(m.then)
			}
			start := time.Now()
			owner, force := takeOver(t, l, partition, w)
			took = append(took, time.Since(start))
			head, _, err := l.Head(ctx, partition, "go")
			if err != nil {
				t.Fatal(err)
			}
			for i := uint64(1); i <= after; i++ {
				appendAfterTakeOver(t, l, partition, owner, head.Seq+i)
			}
			last[w.boot] = head.Seq
			w.signal(syscall.SIGCONT)
			w.read(t, math.MaxInt)
			w.cmd.Wait() //nolint:errcheck // how the writer ended is checked below
			all.unknown += w.unknown
			status := w.cmd.ProcessState.Sys().(syscall.WaitStatus)
			killed := status.Signaled() && status.Signal() == syscall.SIGKILL
			wanted := strings.Contains(m.failpoint, "kill") || m.then == syscall.SIGKILL
			switch {
			case force:
				forced++
				if !killed {
					t.Errorf("%s: the blocking process survived being killed", m.name)
				}
			case killed && !wanted:
				t.Errorf("%s: a process was killed that did not block the takeover", m.name)
			case w.fenced:
				refused++
			case !wanted:
				t.Errorf("%s: a surviving former owner did not detect the takeover", m.name)
			}
		}
		mayForce := impl.Locks && !strings.Contains(m.name, "heartbeat")
		inside := strings.Contains(m.name, "inside") && !impl.Locks // a writer suspended in mid-append resumes and must be fenced
		if m.mustForce && forced != count || forced != 0 && !mayForce || (inside || strings.Contains(m.name, "before")) && refused != count {
			t.Errorf("%s: %d take-overs, %d ended by force, %d appends refused", m.name, count, forced, refused)
		}
		all.takeOvers, all.refused, all.forced = all.takeOvers+count, all.refused+refused, all.forced+forced
		slices.Sort(took)
		t.Logf("%s: %d take-overs (p50 %s, max %s), %d ended by force, %d deposed owners refused", m.name, count, took[len(took)/2].Round(time.Microsecond), took[len(took)-1].Round(time.Microsecond), forced, refused)
	}
	if status := bystander.cmd.ProcessState; status != nil {
		t.Errorf("the bystander has ended: %v", status)
	}
	takeOver(t, l, other, bystander)
	<-bystanderRead
	if bystander.cmd.Wait() != nil || !bystander.fenced {
		t.Errorf("the bystander ended with %v", bystander.cmd.ProcessState)
	}
	lost, duplicated := checkHistory(t, l, partition, acked, last)
	t.Logf("in all: %d take-overs, %d appends of deposed owners refused, %d processes ended by force, %d outcomes of appends unknown, %d acknowledged records lost, %d doubled",
		all.takeOvers, all.refused, all.forced, all.unknown, lost, duplicated)
}

// checkHistory reads all records and compares them with what was acknowledged. last gives, by boot ID, the highest
// sequence that a former owner can have written.
func checkHistory(t *testing.T, l roomlog.Log, partition int, acked map[uint64]string, last map[string]uint64) (lost, duplicated int) {
	t.Helper()
	seen := map[string]bool{} // message IDs, which include the sequence
	var next, epoch uint64 = 1, 0
	for {
		records, err := l.Read(t.Context(), partition, "go", next, 10_000, 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		if len(records) == 0 {
			break
		}
		for _, r := range records {
			if r.Seq != next || r.Epoch < epoch {
				t.Fatalf("sequence %d of epoch %d follows %d of epoch %d", r.Seq, r.Epoch, next-1, epoch)
			}
			if boot, ok := acked[r.Seq]; ok && boot != r.Content {
				t.Errorf("sequence %d was acknowledged to %s and is %s's", r.Seq, boot, r.Content)
				lost++
			}
			if seen[r.ID] {
				t.Errorf("sequence %d: %s is there twice", r.Seq, r.ID)
				duplicated++
			}
			seen[r.ID] = true
			if end, ok := last[r.Content]; ok && r.Seq > end {
				t.Errorf("sequence %d of former owner %s follows its successor's first, %d", r.Seq, r.Content, end+1)
			}
			delete(acked, r.Seq)
			next, epoch = r.Seq+1, r.Epoch
		}
	}
	if len(acked) > 0 {
		t.Errorf("%d acknowledged records are missing", len(acked))
	}
	lost += len(acked)
	t.Logf("%d records", next-1)
	return lost, duplicated
}
