package roomlogtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// WorkloadPartitions is the number of partitions that a Workload uses.
const WorkloadPartitions = 3

// Workload makes random writes of every kind that shards make, for tests that compare two views of a log. It is not safe
// for concurrent use.
type Workload struct {
	T    *testing.T
	Rand *rand.Rand
	Log  roomlog.Log
	Boot string // the writer acquires each partition that another boot ID holds

	rooms [WorkloadPartitions][]string // rooms that are not closed
	count int                          // makes names and texts unique
}

func (w *Workload) must(err error) {
	if err != nil {
		w.T.Errorf("workload: %v", err)
	}
}

func (w *Workload) text() string {
	w.count++
	return fmt.Sprint("text ", w.count, strings.Repeat(" <é>", w.Rand.IntN(4)))
}

// Reload reads the rooms again, after the log has lost writes.
func (w *Workload) Reload() {
	for p := range w.rooms {
		w.rooms[p] = nil
		for room, err := range roomlog.EachRoom(context.Background(), w.Log, p, "") {
			w.must(err)
			if !room.IsClosed() {
				w.rooms[p] = append(w.rooms[p], room.Name)
			}
		}
	}
}

// Step makes one random change.
func (w *Workload) Step() {
	ctx, p := context.Background(), w.Rand.IntN(WorkloadPartitions)
	owner, err := w.Log.Owner(ctx, p)
	w.must(err)
	if owner.Boot != w.Boot || owner.Released || w.Rand.IntN(25) == 0 {
		owner, err = w.Log.Acquire(ctx, p, owner, roomlog.Owner{Epoch: owner.Epoch + uint64(w.Rand.IntN(3)), Name: "s1", Boot: w.Boot})
		w.must(err)
	}
	switch n := w.Rand.IntN(40); {
	case n == 0:
		w.must(w.Log.Release(ctx, p, owner.Epoch, roomlog.Release{}))
	case n == 1:
		w.must(w.Log.Erase(ctx, p, owner.Epoch))
	case len(w.rooms[p]) == 0 || n < 5 && len(w.rooms[p]) < 4:
		w.count++
		name := fmt.Sprintf([]string{"room-%d", "room-%d", "@ada%d"}[w.Rand.IntN(3)], w.count)
		w.rooms[p] = append(w.rooms[p], name)
		creation := roomlog.Record{Room: name, Kind: roomlog.KindCreated, User: "ada", Own: true, Time: 7, Content: w.text()}
		w.must(w.Log.Append(ctx, p, owner.Epoch, []roomlog.Record{creation}))
	default:
		w.changeRoom(ctx, p, owner.Epoch, w.Rand.IntN(len(w.rooms[p])))
	}
}

func (w *Workload) changeRoom(ctx context.Context, p int, epoch uint64, index int) {
	name := w.rooms[p][index]
	head, info, err := w.Log.Head(ctx, p, name)
	w.must(err)
	var batch []roomlog.Record
	add := func(kind roomlog.Kind, content string) {
		head.Seq++
		batch = append(batch, roomlog.Record{
			Room: name, Seq: head.Seq, Kind: kind, User: "bob", Own: w.Rand.IntN(2) == 0,
			ID: fmt.Sprint("id", w.count), Time: int64(w.count), Content: content,
		})
	}
	set := func(fact comms.Fact) { add(roomlog.KindSet, roomlog.SetContent("sets", fact)) }
	old, err := w.Log.Read(ctx, p, name, 1+w.Rand.Uint64N(head.Seq+1), 1, 1)
	w.must(err)
	switch n := w.Rand.IntN(100); {
	case n < 10 && len(old) > 0 && old[0].IsMessage() && !old[0].IsDeleted():
		set(comms.DeletionOf(old[0].Seq))
		batch = append(batch, old[0].WithText(w.text()))
	case n < 20 && len(old) > 0 && old[0].IsMessage() && !old[0].IsDeleted():
		set(comms.Fact{Key: fmt.Sprintf("%s%d+👍", comms.FactMessage, old[0].Seq)})
		reacted, _ := old[0].WithReaction(comms.Reaction{Seq: old[0].Seq, Emoji: "👍"}, fmt.Sprint("user", w.Rand.IntN(9)), true, head.Seq)
		batch = append(batch, reacted)
	case n < 30 && len(old) > 0: // Saved client state and accounts replace records of any kind, and do not name them.
		add(roomlog.KindMessage, w.text())
		batch = append(batch, old[0].WithText(""))
	case n < 33:
		creation, err := w.Log.Creation(ctx, p, name)
		w.must(err)
		set(comms.Fact{Key: comms.FactMade})
		batch = append(batch, creation.WithText(""))
	case n < 40:
		add(roomlog.KindTopic, w.text())
	case n < 48:
		pick := func(values ...string) string { return values[w.Rand.IntN(len(values))] }
		change := roomlog.RoleChange{
			User: pick("a", "b"), Role: pick("", "owner", "banned"), Status: pick("", "x"), Until: pick("", "9"),
		}
		add(roomlog.KindSet, change.Content("changes a role"))
	case n < 56:
		w.must(w.Log.Cut(ctx, p, epoch, name, info.First+w.Rand.Uint64N(2*(head.Seq-info.First)+1)))
		batch = append(batch, roomlog.TopicAuthorNote(&roomlog.Record{Room: name, Seq: head.Seq, Content: w.text()}))
	case n < 58:
		set(comms.Fact{Key: comms.FactClosed, Value: "yes"})
		w.rooms[p] = append(w.rooms[p][:index], w.rooms[p][index+1:]...)
	default:
		for range []int{1, 1, 1, 5, 5, 150}[w.Rand.IntN(6)] {
			add(roomlog.KindMessage, w.text())
		}
	}
	w.must(w.Log.Append(ctx, p, epoch, batch))
}
