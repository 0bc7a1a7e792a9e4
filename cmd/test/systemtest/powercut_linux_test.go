package systemtest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// observer follows a room from its start and posts to it. It remembers every record that it has seen, including those
// lost in a power cut.
type observer struct {
	session *client.Session
	room    string

	mu     sync.Mutex
	seen   map[uint64]comms.Record // by sequence, without lost records
	last   uint64
	lost   map[uint64]comms.Record // records that client.Cut reported as lost
	cuts   []uint64                // sequences of the records before each loss
	acked  int                     // number of its own stored messages
	errors []string                // errors seen
}

func newObserver(t testing.TB, c *powerCutCluster, room, user string) *observer {
	t.Helper()
	w := &observer{session: connectTo(t, user, c.router), room: room, seen: map[uint64]comms.Record{}, lost: map[uint64]comms.Record{}}
	go func() {
		for e := range w.session.Events() {
			w.handle(e)
		}
	}()
	if err := w.session.Join(t.Context(), room, &comms.Position{}); err != nil {
		t.Fatalf("#%s: %v", room, err)
	}
	return w
}

func (w *observer) handle(e client.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch e := e.(type) {
	case client.Message:
		if e.Seq != w.last+1 {
			w.errors = append(w.errors, fmt.Sprintf("%d follows %d", e.Seq, w.last))
		}
		w.last = e.Seq
		w.seen[e.Seq] = e.Record
		if e.Mine {
			w.acked++
		}
	case client.Cut:
		if e.At >= w.last {
			w.errors = append(w.errors, fmt.Sprintf("history_cut at %d after %d", e.At, w.last))
		}
		w.cuts = append(w.cuts, e.At)
		for ; w.last > e.At; w.last-- {
			w.lost[w.last] = w.seen[w.last]
			delete(w.seen, w.last)
		}
	case client.Left:
		w.errors = append(w.errors, "the room is left")
	case client.SendFailed:
		w.errors = append(w.errors, fmt.Sprintf("%s refused for good: %v", e.ID, e.Err))
	}
}

// write posts with a few messages in flight until stop is closed.
func (w *observer) write(t testing.TB, stop <-chan struct{}) {
	for n := 0; ; {
		select {
		case <-stop:
			return
		case <-time.After(2 * time.Millisecond):
		}
		if len(w.session.Unacknowledged()) < 8 {
			n++
			if _, err := w.session.Post(w.room, fmt.Sprintf("%d %s", n, strings.Repeat("x", n%300))); err != nil {
				t.Error(err)
				return
			}
		}
	}
}

// awaitHead waits until the room has been read up to head.
func (w *observer) awaitHead(t testing.TB, head uint64) {
	t.Helper()
	await(t, "end of #"+w.room, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.last == head
	})
}

// cutUnderLoad has users post to several rooms, one of them newly created, cuts the power, and lets them continue. It
// returns the observers by room.
func cutUnderLoad(t *testing.T, c *powerCutCluster, talkFor time.Duration) map[string][]*observer {
	t.Helper()
	rooms := []string{"general", "go", "rust", "music", "tea", "made"}
	if _, errs, code := px("create", "--router", c.router, "made"); code != 0 && !strings.Contains(errs, "exists") {
		t.Fatal(errs)
	}
	all := map[string][]*observer{}
	stop := make(chan struct{})
	var writing sync.WaitGroup
	for _, room := range rooms {
		for i := range 2 {
			w := newObserver(t, c, room, fmt.Sprintf("%s%d", room[:2], i))
			all[room] = append(all[room], w)
			writing.Go(func() { w.write(t, stop) })
		}
	}
	sleep(t.Context(), talkFor)
	c.powerCycle()
	lost := time.Now()
	for _, room := range rooms {
		sender := connectTo(t, "later", c.router)
		drainEvents(sender)
		if err := sender.Join(t.Context(), room, nil); err != nil {
			t.Fatalf("#%s: %v", room, err)
		}
		if _, err := sender.Send(t.Context(), room, "after the cut"); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("all rooms are written again %s after all was started again", time.Since(lost))
	sleep(t.Context(), time.Second)
	close(stop)
	writing.Wait()
	for _, room := range rooms {
		for _, w := range all[room] {
			await(t, "acknowledgement of all in #"+room, func() bool { return len(w.session.Unacknowledged()) == 0 })
		}
	}
	return all
}

// checkObservers compares what the observers saw with the room's current history, and returns how many seen records
// were lost.
func checkObservers(t *testing.T, c *powerCutCluster, room string, all []*observer) (lost int) {
	t.Helper()
	final := readHistory(t, connectTo(t, "", c.router), room)
	ids := map[string]bool{}
	for i, r := range final {
		if r.Seq != uint64(i+1) {
			t.Fatalf("#%s: record %d has sequence %d", room, i+1, r.Seq)
		}
		if i > 0 && r.Epoch < final[i-1].Epoch {
			t.Errorf("#%s: epoch %d follows %d at %d", room, r.Epoch, final[i-1].Epoch, r.Seq)
		}
		if who := r.User + " " + r.ID; ids[who] {
			t.Errorf("#%s: %s is there twice", room, who)
		} else {
			ids[who] = true
		}
	}
	for i, w := range all {
		w.awaitHead(t, uint64(len(final)))
		w.mu.Lock()
		for _, wrong := range w.errors {
			t.Errorf("#%s, observer %d: %s", room, i, wrong)
		}
		for seq, saw := range w.seen {
			if final[seq-1] != saw {
				t.Errorf("#%s, observer %d: saw %+v at %d, the history has %+v", room, i, saw, seq, final[seq-1])
			}
		}
		for seq, saw := range w.lost {
			// A record that was reported as lost must not still exist.
			if seq <= uint64(len(final)) && final[seq-1] == saw {
				t.Errorf("#%s, observer %d: %d was reported as lost but exists", room, i, seq)
			}
		}
		lost = max(lost, len(w.lost))
		w.mu.Unlock()
	}
	return lost
}

// TestLongPowerCutWithSyncFull cuts the power twice under load. With --sync full, no acknowledged or delivered message
// may be lost.
func TestLongPowerCutWithSyncFull(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := newPowerCutCluster(t, "full")
	for range 2 {
		seen := 0
		for room, witnesses := range cutUnderLoad(t, c, 1500*time.Millisecond) {
			if lost := checkObservers(t, c, room, witnesses); lost > 0 {
				t.Errorf("#%s: %d records lost", room, lost)
			}
			for _, w := range witnesses {
				seen += w.acked
				w.session.Close()
			}
		}
		t.Logf("%d acknowledged, none lost", seen)
		if seen == 0 {
			t.Error("a run without messages shows nothing")
		}
	}
	t.Logf("%d epochs issued, none twice", c.checkEpochs())
}

// TestLongPowerCutWithoutSync cuts the power under load while appends are not synced. Only the end of each room may be
// lost, and every client that saw it is notified.
func TestLongPowerCutWithoutSync(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := newPowerCutCluster(t, "normal")
	lost, seen := 0, 0
	for round := 0; lost == 0 && round < 4; round++ {
		for room, witnesses := range cutUnderLoad(t, c, 1500*time.Millisecond) {
			lost += checkObservers(t, c, room, witnesses)
			for _, w := range witnesses {
				seen += w.acked
				if len(w.lost) > 0 && len(w.cuts) != 1 {
					t.Errorf("#%s: %d cuts were reported, want 1", room, len(w.cuts))
				}
				w.session.Close()
			}
		}
	}
	t.Logf("%d acknowledged, %d lost at the ends of their rooms, %d epochs issued, none twice", seen, lost, c.checkEpochs())
	if lost == 0 {
		t.Error("nothing was lost: a run without a loss shows nothing")
	}
}

// TestLongPowerCutOfAJetStreamServer cuts the power of the NATS server only. With sync_interval: always, which --sync
// full requires, no acknowledged or delivered message is lost.
func TestLongPowerCutOfAJetStreamServer(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newDisk(t)
	dir := filepath.Join(d.dir, "nats")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	server := natstest.Start(t, natstest.Config{Dir: dir, SyncAlways: true})
	a := newNATSCluster(t, server.URL())
	c := &powerCutCluster{disk: d, powerCycle: func() {
		server.Kill()
		d.cut()
		server.Start(t)
	}}
	for _, name := range []string{"s1", "s2"} {
		c.all = append(c.all, a.start("shard", "--name", name, "--sync", "full", "--nats-monitor", server.MonitorURL()))
	}
	c.router = a.router()
	seen := 0
	for room, witnesses := range cutUnderLoad(t, c, 1500*time.Millisecond) {
		if lost := checkObservers(t, c, room, witnesses); lost > 0 {
			t.Errorf("#%s: %d records lost", room, lost)
		}
		for _, w := range witnesses {
			seen += w.acked
			w.session.Close()
		}
	}
	t.Logf("%d acknowledged, none lost; %d epochs issued, none twice", seen, c.checkEpochs())
	if seen == 0 {
		t.Error("a run without messages shows nothing")
	}
}

// TestPowerCutAfterAnExport checks that a finished export is durable under its final name.
func TestPowerCutAfterAnExport(t *testing.T) {
	t.Parallel()
	c := newPowerCutCluster(t, "full")
	if _, errs, code := px("send", "--router", c.router, "--room", "general", "kept"); code != 0 {
		t.Fatal(errs)
	}
	file := filepath.Join(c.disk.dir, "rooms.jsonl")
	_, errs, code := px("export", "--data", filepath.Join(c.disk.dir, "data"), file)
	if code != 0 {
		t.Fatal(errs)
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	c.cutPower()
	if got, err := os.ReadFile(file); err != nil || string(got) != string(want) {
		t.Errorf("of %d exported bytes the power cut left %d, %v", len(want), len(got), err)
	}
}

// TestPowerCutSeenInATerminal shows two users messages that are then lost. One client stays open. The other exits
// during the outage with those messages in its cache, and returns after new ones were sent. Both must mark the loss,
// and show only stored messages.
func TestPowerCutSeenInATerminal(t *testing.T) {
	t.Parallel()
	c := newPowerCutCluster(t, "normal")
	open := func(term *terminal) *pane {
		return term.client("px", 80, 30, "--router", c.router, "--user", "bob", "--room", "general")
	}
	stays, goes := open(newTerminal(t)), newTerminal(t)
	stays.seeText("no messages yet") // before eve's arrival is announced
	away := goes.client("px", 80, 30, "--router", c.router, "--user", "eve", "--room", "general")
	for _, w := range []*pane{stays, away} {
		w.seeText("2 here")
	}
	s := connectTo(t, "ada", c.router)
	drainEvents(s)
	if err := s.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	send := func(texts ...string) {
		for _, text := range texts {
			if _, err := s.Send(t.Context(), "general", text); err != nil {
				t.Fatal(err)
			}
		}
	}
	send("kept")
	await(t, "checkpoint", func() bool { return checkpointed(t, filepath.Join(c.disk.dir, "data"), "kept") })
	c.snapshot()
	send("lost", "lost too")
	for _, w := range []*pane{stays, away} {
		w.seeText("lost too")
	}
	c.cutPower()
	away.end(syscall.SIGTERM)
	c.start()
	send("later", "later too", "later as well")
	away = goes.client("px", 80, 30, "--router", c.router, "--user", "eve", "--room", "general")
	for _, w := range []*pane{stays, away} {
		screen := w.see("break", func(screen string) bool {
			return strings.Contains(screen, "lost in storage") && strings.Contains(screen, "later as well")
		})
		if strings.Contains(screen, "lost too") || !strings.Contains(screen, "kept") {
			t.Errorf("the screen shows what the store has not, or not what it has:\n%s", screen)
		}
	}
}

// checkpointed reports whether text is in a partition's main database file, which means that it was synced.
func checkpointed(t *testing.T, data, text string) bool {
	files, err := filepath.Glob(filepath.Join(data, "partitions", "*.db"))
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(files, func(file string) bool {
		b, err := os.ReadFile(file)
		return err == nil && bytes.Contains(b, []byte(text))
	})
}
