package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// This scenario shows which costs grow with the years.

const (
	// scanTime is the wait after the indexing. Meanwhile, the shards scan their newly opened partitions as they do every
	// hour, and NATS drops its caches, which last two minutes.
	scanTime = 130 * time.Second
	// erasureTime allows for the idle minute after which a shard erases deleted text, and for the pace of erasure.
	erasureTime = 100 * time.Second
	// hostFlushTime allows the host of a virtual machine to write what the guest has already synced.
	hostFlushTime  = 40 * time.Second
	bystanderRooms = 16
	bystanderPause = 500 * time.Millisecond
)

func ageFlags() []cli.Flag {
	return []cli.Flag{
		&cli.IntSliceFlag{Name: "messages", Value: cli.NewIntSlice(100_000, 1_000_000), Usage: "store `N` messages; may be repeated"},
		&cli.StringSliceFlag{
			Name: "storage", Value: cli.NewStringSlice(string(onMachines), string(onSQLite)), Usage: "`NAME` of a storage; may be repeated",
		},
		&cli.StringSliceFlag{Name: "step", Usage: "after the start, measure only the step `NAME`; may be repeated"},
		historyCacheFlag(),
	}
}

func historyCacheFlag() cli.Flag {
	return &cli.StringFlag{Name: "cache", Value: filepath.Join(os.TempDir(), "yardstick-age"), Usage: "keep the generated histories in `DIR`"}
}

// measureAge measures each step on each storage and size, and relates the larger histories to the first.
func measureAge(b *bench, f *metrics) error {
	for _, name := range b.StringSlice("storage") {
		if storage(name) != onSQLite && storage(name) != onMachines {
			return fmt.Errorf("unknown storage %q: use %s or %s", name, onMachines, onSQLite)
		}
		var first metrics
		for _, messages := range b.IntSlice("messages") {
			run := ageRun{bench: b, ctx: b.Context.Context, messages: messages}
			run.cluster = &agedCluster{storage: storage(name), px: b.px, dir: filepath.Join(b.dir, "aged"), logTo: b.logTo}
			err := run.measure()
			run.addOwnCPU()
			for i, m := range run.results {
				f.add(fmt.Sprintf("%s %d: %s", name, messages, m.name), m.values[0])
				if i < len(first) && first[i].values[0] > 0 {
					f.add(fmt.Sprintf("%s %d / first: %s", name, messages, m.name), m.values[0]/first[i].values[0])
				}
			}
			if err != nil {
				f.print()
				return err
			}
			if first == nil {
				first = run.results
			}
		}
	}
	return nil
}

// ageRun measures one storage with one history.
type ageRun struct {
	*bench
	ctx        context.Context
	messages   int
	cluster    *agedCluster
	user       *client.Session
	commandCPU time.Duration // of the current step's px command
	spent      []spentCPU
	results    metrics

	mu    sync.Mutex
	waits []float64 // in milliseconds: how long the bystanders' messages took during the current step
}

// ageStep is an action that is repeated on different rooms.
type ageStep struct {
	name   string
	times  int
	action func(n int) error
}

func (r *ageRun) steps() []ageStep {
	wait := func(d time.Duration) func(int) error { return func(int) error { return ctxtime.Sleep(r.ctx, d) } }
	command := func(args ...string) func(int) error {
		return func(int) (err error) {
			r.commandCPU, err = r.cluster.run(r.ctx, args...)
			return err
		}
	}
	return []ageStep{
		{"indexing", 1, func(int) error { return awaitIndex(r.ctx, r.user) }},
		{"scans", 1, wait(scanTime)},
		{"idle", 1, wait(4 * r.Duration("duration"))},
		{"ban", quietRooms, func(n int) error {
			return r.user.SetFact(r.ctx, quietRoom(n), comms.Fact{Key: comms.FactRole + leaver, Value: comms.RoleBanned})
		}},
		{"opening", quietRooms, func(n int) error { return openQuietRoom(r.ctx, r.user, quietConversation(n)) }},
		{"sign-in", quietRooms, r.signIn},
		{"reaction", quietRooms, func(n int) error { return r.user.React(r.ctx, quietRoom(n), 2, "🎉") }},
		{"search", quietRooms, func(int) error {
			_, err := (&companyRun{ctx: r.ctx}).search(r.user, companyRare, []string{quietRoom(0), busyRoom(0)})
			return err
		}},
		{"directory", 1, func(int) error { // The same scan of all rooms counts their members.
			_, err := r.user.Rooms(r.ctx, comms.ListRooms{Usage: true})
			return err
		}},
		{"erasure", 1, r.erase},
		{"export", 1, command("export", filepath.Join(r.cluster.dir, "export.jsonl"))},
		{"join", 1, r.join}, // precedes the deletion, whose erasure continues for minutes
		{"user-deletion", 1, command("user", "delete", leaver, "--yes", "--router", machineAddr(0))},
		{"crash", 1, func(int) error {
			r.cluster.servers[1].Kill()
			r.cluster.servers = slices.Delete(r.cluster.servers, 1, 2)
			return awaitIndex(r.ctx, r.user)
		}},
	}
}

func (r *ageRun) measure() (err error) {
	defer os.RemoveAll(r.cluster.dir)
	if err := r.cluster.restore(r.ctx, r.String("cache"), r.messages); err != nil {
		return err
	}
	if err := ctxtime.Sleep(r.ctx, hostFlushTime); err != nil {
		return err
	}
	defer r.cluster.stop()
	if err := r.record(ageStep{"start", 1, func(int) error { return r.cluster.start(r.ctx) }}); err != nil {
		return err
	}
	if r.user, err = r.cluster.signIn(r.ctx, companyUser); err != nil {
		return err
	}
	defer r.user.Close()
	var chatting sync.WaitGroup
	defer chatting.Wait()
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	if err := r.startBystanders(ctx, &chatting); err != nil {
		return err
	}
	for _, step := range r.steps() {
		if wanted := r.StringSlice("step"); len(wanted) > 0 && !slices.Contains(wanted, step.name) {
			continue
		}
		if err := r.record(step); err != nil {
			return err
		}
		if step.name == "erasure" {
			if err := r.checkErased(); err != nil {
				return err
			}
		}
	}
	return nil
}

// startBystanders chats until ctx ends. It avoids the quiet rooms' partitions, which must be idle for erasure.
func (r *ageRun) startBystanders(ctx context.Context, chatting *sync.WaitGroup) error {
	rooms := roomPerPartition()
	for n := range quietRooms {
		rooms[membership.Partition(quietRoom(n))] = ""
	}
	for n, room := range slices.DeleteFunc(rooms, func(room string) bool { return room == "" })[:bystanderRooms] {
		s, err := r.cluster.signIn(ctx, fmt.Sprint("bystander", n))
		if err != nil {
			return err
		}
		if err := cmp.Or(s.Create(ctx, room, ""), s.Join(ctx, room, nil)); err != nil {
			return errors.Join(err, s.Close())
		}
		chatting.Go(func() {
			defer s.Close()
			for ctxtime.Sleep(ctx, bystanderPause+time.Duration(7*n)*time.Millisecond) == nil {
				began := time.Now()
				s.Send(ctx, room, "hello") //nolint:errcheck // the session retries until ctx ends
				r.mu.Lock()
				r.waits = append(r.waits, ms(time.Since(began)))
				r.mu.Unlock()
			}
		})
	}
	return nil
}

// takeWaits returns the bystanders' waits since the last call, in ascending order. There is at least one.
func (r *ageRun) takeWaits() []float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	waits := append(r.waits, 0)
	r.waits = nil
	slices.Sort(waits)
	return waits
}

// record measures a step. Its time is the median of the repetitions. CPU time and bytes are the totals of all servers.
func (r *ageRun) record(step ageStep) error {
	before := map[int]stress.Activity{}
	for _, p := range r.cluster.servers {
		before[p.pid()], _ = stress.ActivityOf(p.pid()) // The second call reports a missing process.
	}
	r.takeWaits()
	r.commandCPU = 0
	var took []float64
	stepBegan := time.Now()
	for n := range step.times {
		began := time.Now()
		err := step.action(n)
		took = append(took, ms(time.Since(began)))
		if err := cmp.Or(err, ctxtime.Sleep(r.ctx, bystanderPause)); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	total := stress.Activity{CPU: r.commandCPU}
	for _, p := range r.cluster.servers {
		after, err := stress.ActivityOf(p.pid())
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		total.CPU += after.CPU - before[p.pid()].CPU
		total.BytesRead += after.BytesRead - before[p.pid()].BytesRead
		total.BytesWritten += after.BytesWritten - before[p.pid()].BytesWritten
		total.PeakMemory = max(total.PeakMemory, after.PeakMemory)
	}
	r.spent = append(r.spent, spentCPU{step.name, total.CPU.Seconds(), time.Since(stepBegan).Seconds()})
	_, median, _ := minMedianMax(took)
	waits := r.takeWaits()
	r.results.add(step.name+", ms", median)
	r.results.add(step.name+", CPU s", total.CPU.Seconds())
	r.results.add(step.name+", MB read", float64(total.BytesRead)/1e6)
	r.results.add(step.name+", MB written", float64(total.BytesWritten)/1e6)
	r.results.add(step.name+", peak MB of a server", float64(total.PeakMemory)/1e6)
	r.results.add(step.name+", bystanders' p99 ms", waits[len(waits)*99/100])
	return nil
}

// spentCPU is the CPU time and the duration of a step, in seconds.
type spentCPU struct {
	step      string
	cpu, wall float64
}

// addOwnCPU adds each step's CPU time without the share of the bystanders, which the step "idle" has measured.
func (r *ageRun) addOwnCPU() {
	i := slices.IndexFunc(r.spent, func(s spentCPU) bool { return s.step == "idle" })
	if i < 0 {
		return
	}
	for _, s := range r.spent[1:] { // The start has no bystanders.
		r.results.add(s.step+", own CPU s", s.cpu-s.wall*r.spent[i].cpu/r.spent[i].wall)
	}
}

// awaitIndex waits until the shards have indexed all their partitions.
func awaitIndex(ctx context.Context, user *client.Session) error {
	// A shard also reports no work while it lists its partitions, so that must hold several times in a row.
	for wait, finished := indexingBegun, 0; finished < 5; wait = time.Second {
		if err := ctxtime.Sleep(ctx, wait); err != nil {
			return err
		}
		report, err := user.Status(ctx)
		if err != nil {
			return err
		}
		finished++
		for _, m := range report.Members {
			if m.Unindexed > 0 {
				finished = 0
			}
		}
	}
	return nil
}

// openQuietRoom joins a room of the aged history, and loads its newest page.
func openQuietRoom(ctx context.Context, user *client.Session, room string) error {
	if err := user.Join(ctx, room, nil); err != nil {
		return err
	}
	page, err := user.History(ctx, comms.History{Room: room, Before: comms.MaxSeq, Limit: 50})
	if err == nil && len(page.Records) != 50 {
		err = fmt.Errorf("the page has %d records instead of 50", len(page.Records))
	}
	return err
}

// signIn signs a user in who has not read the newer half of each quiet room.
func (r *ageRun) signIn(n int) error {
	s, err := r.cluster.signIn(r.ctx, fmt.Sprint("user", n))
	if err != nil {
		return err
	}
	defer s.Close()
	for i := range quietRooms {
		query := comms.UnreadQuery{Room: quietRoom(i), Ranges: comms.Spans{{agedRounds / 2, agedRounds}}}
		if _, err := s.Unread(r.ctx, comms.ListUnread{Room: query.Room, Rooms: []comms.UnreadQuery{query}}); err != nil {
			return err
		}
	}
	return nil
}

// erase deletes the oldest message of each quiet room, and gives the shards time to erase them.
func (r *ageRun) erase(int) error {
	for n := range quietRooms {
		if err := r.user.Delete(r.ctx, quietRoom(n), 2); err != nil {
			return err
		}
	}
	return ctxtime.Sleep(r.ctx, erasureTime)
}

// checkErased is separate from erase, because its own reads must not be measured.
func (r *ageRun) checkErased() error {
	log, err := app.OpenLog(r.cluster.config(0))
	if err != nil {
		return err
	}
	defer log.Close()
	var left float64
	for n := range quietRooms {
		has, err := log.HasUnerased(r.ctx, membership.Partition(quietRoom(n)))
		if err != nil {
			return err
		}
		if has {
			left++
		}
	}
	r.results.add("erasure, rooms left", left)
	return nil
}

// join adds a fourth shard.
func (r *ageRun) join(int) error {
	shard, err := r.cluster.startServer(r.ctx, replicas)
	if err != nil {
		return err
	}
	r.cluster.servers = append(r.cluster.servers, shard)
	return awaitIndex(r.ctx, r.user)
}

// roomPerPartition returns one room name for each partition.
func roomPerPartition() []string {
	rooms := make([]string, membership.Partitions)
	for i, left := 0, len(rooms); left > 0; i++ {
		name := fmt.Sprintf("filled-%d", i)
		if p := membership.Partition(name); rooms[p] == "" {
			rooms[p] = name
			left--
		}
	}
	return rooms
}
