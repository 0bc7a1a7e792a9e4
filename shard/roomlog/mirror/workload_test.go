package mirror

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

const partitions = 3

// workload makes random writes of every kind that shards make. It is not safe for concurrent use.
type workload struct {
	t     *testing.T
	rng   *rand.Rand
	log   roomlog.Log
	boot  string
	rooms [partitions][]string // rooms that are not closed
	count int                  // makes names and texts unique
}

func (w *workload) must(err error) {
	if err != nil {
		w.t.Errorf("workload: %v", err)
	}
}

func (w *workload) text() string {
	w.count++
	return fmt.Sprint("text ", w.count, strings.Repeat(" <é>", w.rng.IntN(4)))
}

// step makes one random change.
func (w *workload) step() {
	ctx, p := context.Background(), w.rng.IntN(partitions)
	owner, err := w.log.Owner(ctx, p)
	w.must(err)
	if owner.Boot != w.boot || owner.Released || w.rng.IntN(25) == 0 {
		owner, err = w.log.Acquire(ctx, p, owner, roomlog.Owner{Epoch: owner.Epoch + uint64(w.rng.IntN(3)), Name: "s1", Boot: w.boot})
		w.must(err)
	}
	switch n := w.rng.IntN(40); {
	case n == 0:
		w.must(w.log.Release(ctx, p, owner.Epoch, roomlog.Release{}))
	case n == 1:
		w.must(w.log.Erase(ctx, p, owner.Epoch))
	case len(w.rooms[p]) == 0 || n < 5 && len(w.rooms[p]) < 4:
		w.count++
		name := fmt.Sprintf([]string{"room-%d", "room-%d", "@ada%d"}[w.rng.IntN(3)], w.count)
		w.rooms[p] = append(w.rooms[p], name)
		w.must(w.log.Append(ctx, p, owner.Epoch, []roomlog.Record{{Room: name, Kind: roomlog.KindCreated, User: "ada", Own: true, Time: 7, Content: w.text()}}))
	default:
		w.changeRoom(ctx, p, owner.Epoch, w.rng.IntN(len(w.rooms[p])))
	}
}

func (w *workload) changeRoom(ctx context.Context, p int, epoch uint64, index int) {
	name := w.rooms[p][index]
	head, info, err := w.log.Head(ctx, p, name)
	w.must(err)
	var batch []roomlog.Record
	add := func(kind roomlog.Kind, content string) {
		head.Seq++
		batch = append(batch, roomlog.Record{Room: name, Seq: head.Seq, Kind: kind, User: "bob", Own: w.rng.IntN(2) == 0, ID: fmt.Sprint("id", w.count), Time: int64(w.count), Content: content})
	}
	set := func(fact comms.Fact) { add(roomlog.KindSet, roomlog.SetContent("sets", fact)) }
	old, err := w.log.Read(ctx, p, name, 1+w.rng.Uint64N(head.Seq+1), 1, 1)
	w.must(err)
	switch n := w.rng.IntN(100); {
	case n < 10 && len(old) > 0 && old[0].IsMessage() && !old[0].IsDeleted():
		set(comms.DeletionOf(old[0].Seq))
		batch = append(batch, old[0].WithText(w.text()))
	case n < 20 && len(old) > 0 && old[0].IsMessage() && !old[0].IsDeleted():
		set(comms.Fact{Key: fmt.Sprintf("%s%d+👍", comms.FactMessage, old[0].Seq)})
		reacted, _ := old[0].WithReaction(comms.Reaction{Seq: old[0].Seq, Emoji: "👍"}, fmt.Sprint("user", w.rng.IntN(9)), true, head.Seq)
		batch = append(batch, reacted)
	case n < 30 && len(old) > 0: // Saved client state and accounts replace records of any kind, and do not name them.
		add(roomlog.KindMessage, w.text())
		batch = append(batch, old[0].WithText(""))
	case n < 33:
		creation, err := w.log.Creation(ctx, p, name)
		w.must(err)
		set(comms.Fact{Key: comms.FactMade})
		batch = append(batch, creation.WithText(""))
	case n < 40:
		add(roomlog.KindTopic, w.text())
	case n < 48:
		pick := func(values ...string) string { return values[w.rng.IntN(len(values))] }
		add(roomlog.KindSet, roomlog.RoleChange{User: pick("a", "b"), Role: pick("", "owner", "banned"), Status: pick("", "x"), Until: pick("", "9")}.Content("changes a role"))
	case n < 56:
		w.must(w.log.Cut(ctx, p, epoch, name, info.First+w.rng.Uint64N(2*(head.Seq-info.First)+1)))
		batch = append(batch, roomlog.TopicAuthorNote(&roomlog.Record{Room: name, Seq: head.Seq, Content: w.text()}))
	case n < 58:
		set(comms.Fact{Key: comms.FactClosed, Value: "yes"})
		w.rooms[p] = append(w.rooms[p][:index], w.rooms[p][index+1:]...)
	default:
		for range []int{1, 1, 1, 5, 5, 150}[w.rng.IntN(6)] {
			add(roomlog.KindMessage, w.text())
		}
	}
	w.must(w.log.Append(ctx, p, epoch, batch))
}
