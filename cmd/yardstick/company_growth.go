package main

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// With --growth, the company scenario shows whether a cost follows the work asked for. It measures everyday actions in a
// company of a usual size, and again with ten times as much of one thing at a time.

const (
	mainRoom    = "room-0"
	quietLobby  = "room-1"
	longThread  = 10 // the root of the main room's long thread
	rootAuthor  = "user0"
	mentions    = 20 // messages of the main room that mention the measured users, and contain companyRare
	repetitions = 4  // of each action, each time by another user

	// afterTime is how long the servers are measured after an action's result has arrived.
	afterTime = 150 * time.Millisecond
	// minCPU is the smallest cost, in milliseconds, that stands out from the variation of the idle CPU time.
	minCPU = 3
)

// dimension is something of which a company can have more.
type dimension string

// growthSize has the amount of each dimension.
type growthSize map[dimension]int

func usualSize() growthSize {
	return growthSize{"messages": 10_000, "replies": 300, "unread": 300, "members": 30, "rooms": 30, "tabs": 25}
}

// growthCost is what all servers together have used for an action.
type growthCost struct {
	action        string
	cpu, memoryMB float64 // CPU time in milliseconds, and peak resident memory
}

// measureCompanyGrowth prints the costs at the usual size, and the factors by which each dimension multiplies them.
func measureCompanyGrowth(b *bench) error {
	dimensions := []dimension{"messages", "replies", "unread", "members", "rooms", "tabs"}
	if only := b.String("dimension"); only != "" {
		dimensions = []dimension{dimension(only)}
	}
	var results [][]growthCost
	for _, grown := range append([]dimension{""}, dimensions...) {
		run := growthRun{bench: b, ctx: b.Context.Context, size: usualSize()}
		run.size[grown] *= 10
		costs, err := run.measure()
		if err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(grown, "usual size"), err)
		}
		results = append(results, costs)
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "CPU time / peak memory\tusual, ms / MB")
	for _, grown := range dimensions {
		fmt.Fprintf(table, "\t%s x10", grown)
	}
	for i, usual := range results[0] {
		fmt.Fprintf(table, "\n%s\t%.1f / %.0f", usual.action, usual.cpu, usual.memoryMB)
		for _, costs := range results[1:] {
			fmt.Fprintf(table, "\t%.1f / %.1f", costs[i].cpu/usual.cpu, costs[i].memoryMB/usual.memoryMB)
		}
	}
	fmt.Fprintln(table)
	return table.Flush()
}

// growthRun measures one size.
type growthRun struct {
	*bench
	ctx       context.Context
	size      growthSize
	cluster   runningTarget
	webURL    string
	pids      []int // of all servers
	idleCores float64
	cpu       metrics
	memory    metrics
}

func (r *growthRun) measure() (costs []growthCost, err error) {
	store := filepath.Join(r.dir, "growth")
	defer os.RemoveAll(store)
	if err := r.fill(store); err != nil {
		return nil, err
	}
	if r.cluster, err = r.pxCluster(1, store).start(r.ctx); err != nil {
		return nil, err
	}
	defer r.cluster.stop()
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	web, err := startServer(r.ctx, r.logTo, r.px,
		"web", "--data", r.cluster.data, "--router", r.cluster.addr, "--listen", addr, "--limit-exempt", "127.0.0.0/8")
	if err != nil {
		return nil, err
	}
	defer web.stop()
	r.webURL, r.pids = "http://"+addr, slices.Concat(r.cluster.pids, r.cluster.others, []int{web.pid()})
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	if err := r.populate(ctx); err != nil {
		return nil, err
	}
	if err := r.measureIdle(); err != nil {
		return nil, err
	}
	for n := range repetitions {
		for _, use := range []func(int) error{r.useTerminal, r.usePage, r.useBotAPI, r.useShell} {
			if err := use(n); err != nil {
				return nil, err
			}
		}
	}
	for i, m := range r.cpu { // The servers' periodic work only ever adds to a measurement.
		costs = append(costs, growthCost{m.name, max(slices.Min(m.values), minCPU), slices.Max(r.memory[i].values)})
	}
	return costs, nil
}

func (r *growthRun) rooms() (rooms []string) {
	for n := range r.size["rooms"] {
		rooms = append(rooms, fmt.Sprint("room-", n))
	}
	return rooms
}

// stored returns the number of the main room's last generated message.
func (r *growthRun) stored() uint64 { return uint64(r.size["messages"] + r.size["replies"]) }

// marker returns the word by which a client's output shows a message.
func marker(seq uint64) string { return fmt.Sprintf("n%dx", seq) }

// fill stores the history. In the main room, every tenth message begins a thread, and the others are replies in the long
// thread until that is complete. After it, three of the ten reply to the preceding root.
func (r *growthRun) fill(dir string) error {
	words, err := newCompany("tiny")
	if err != nil {
		return err
	}
	random := rand.New(rand.NewPCG(r.Uint64("seed"), 0))
	zipf := rand.NewZipf(random, 1.001, 1, uint64(len(words.vocabulary)-1))
	start := time.Now().Add(-365 * 24 * time.Hour)
	return fillRooms(r.ctx, dir, r.rooms(), func(room string) (int, func(int) roomlog.Record) {
		count, longReplies := 50, 0
		if room == mainRoom {
			count, longReplies = int(r.stored()), r.size["replies"]
		}
		return count, func(seq int) roomlog.Record {
			rec := roomlog.Record{Kind: roomlog.KindMessage, User: rootAuthor, Content: marker(uint64(seq))}
			rec.Time = start.Add(time.Since(start) / time.Duration(count) * time.Duration(seq)).UnixMilli()
			for range 1 + random.IntN(20) {
				rec.Content += " " + words.vocabulary[zipf.Uint64()]
			}
			if room == mainRoom && seq%(r.size["messages"]/mentions) == 100 {
				rec.Content += " " + companyRare + " @" + strings.Join(measuredUsers(), " @")
			}
			to := comms.Answer{User: rootAuthor, Seq: uint64(seq - seq%10)}
			switch {
			case seq%10 == 0 || seq < longThread:
				return rec
			case longReplies > 0:
				to.Seq = longThread
				longReplies--
			case seq%10 > 3:
				rec.User = fmt.Sprint("user", random.IntN(50))
				return rec
			}
			rec.User = fmt.Sprint("user", random.IntN(50))
			rec.Kind, rec.Content = roomlog.KindAnswer, comms.JoinContent(to.Content(rec.Content), to.Fields().WithInThread())
			return rec
		}
	})
}

// measuredUsers returns an account for each repetition in each interface that keeps read positions.
func measuredUsers() (users []string) {
	for n := range repetitions {
		users = append(users, fmt.Sprint("terminal", n), fmt.Sprint("page", n), fmt.Sprint("bot", n))
	}
	return users
}

// populate registers the members, indexes the history, and opens the tabs, which stay open until ctx ends.
func (r *growthRun) populate(ctx context.Context) error {
	for n := range r.size["members"] {
		member, err := r.register(fmt.Sprint("member", n), []string{mainRoom})
		if err != nil {
			return err
		}
		if n == 0 {
			_, err = (&companyRun{ctx: r.ctx}).search(member, absentWord, r.rooms())
		}
		if err := errors.Join(err, member.Close()); err != nil {
			return err
		}
	}
	for n := range r.size["tabs"] {
		tab, err := openPage(ctx, r.webURL, fmt.Sprint("reader", n), mainRoom)
		if err != nil {
			return err
		}
		if err := tab.await(marker(r.stored())); err != nil {
			return err
		}
	}
	return nil
}

func keyOf(user string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(user))
	return ed25519.NewKeyFromSeed(seed[:])
}

// register creates an account that is a member of rooms.
func (r *growthRun) register(user string, rooms []string) (*client.Session, error) {
	opts := client.Options{Routers: []string{r.cluster.addr}, User: user, Key: keyOf(user), Claim: true, EventBuffer: -1}
	s, err := client.Connect(r.ctx, opts)
	if err != nil {
		return nil, err
	}
	if err := r.listRooms(s, rooms); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// listRooms adds rooms to an account's list. The newest messages of the main room are unread, and five in each other room.
func (r *growthRun) listRooms(s *client.Session, rooms []string) error {
	personal := comms.PersonalRoom(s.User())
	if err := s.Join(r.ctx, personal, nil); err != nil {
		return err
	}
	for i, room := range rooms {
		entry := roomlist.Entry{Room: room, IsListed: true, Place: i + 1, After: 45}
		if room == mainRoom {
			entry.After = r.stored() - uint64(r.size["unread"])
		}
		if err := s.SetFact(r.ctx, personal, entry.Fact()); err != nil {
			return err
		}
	}
	return nil
}

// growthStep is an everyday action. It fails unless its result has arrived.
type growthStep struct {
	name string
	run  func() error
}

// record measures the steps of one interface.
func (r *growthRun) record(through string, steps []growthStep) error {
	for _, step := range steps {
		name := through + ": " + step.name
		used, took, err := r.usageDuring(step.run)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		r.cpu.add(name, ms(used.CPU)-r.idleCores*ms(took))
		r.memory.add(name, float64(used.PeakMemory)/1e6)
	}
	return nil
}

// measureIdle finds the CPU time that the servers always use, once the tabs have done their work after signing in.
func (r *growthRun) measureIdle() error {
	r.idleCores = math.Inf(1)
	for range 2 * r.Duration("duration") / afterTime {
		used, took, err := r.usageDuring(func() error { return nil })
		if err != nil {
			return err
		}
		r.idleCores = min(r.idleCores, ms(used.CPU)/ms(took))
	}
	return nil
}

// usageDuring returns the CPU time and the peak memory of all servers during an action and afterTime.
func (r *growthRun) usageDuring(action func() error) (used stress.Activity, took time.Duration, err error) {
	before, beforeErr := r.activity()
	began := time.Now()
	if err := cmp.Or(beforeErr, action(), ctxtime.Sleep(r.ctx, afterTime)); err != nil {
		return used, 0, err
	}
	used, err = r.activity()
	used.CPU -= before.CPU
	return used, time.Since(began), err
}

func (r *growthRun) activity() (total stress.Activity, err error) {
	for _, pid := range r.pids {
		activity, err := stress.ActivityOf(pid)
		if err != nil {
			return total, err
		}
		total.CPU += activity.CPU
		total.PeakMemory += activity.PeakMemory
	}
	return total, nil
}
