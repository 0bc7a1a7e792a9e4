package unread

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"positivity-exchange/comms"
)

// record is a record of the modelled room.
type record struct {
	isNews, isForUser bool
	isSeen            bool // displayed on any client, dismissed or removed
	isHeld            bool // displayed only here, and the user has not acted since it arrived
	isAwaited         bool // the user has not acted since it arrived
}

// world is a room's log, and a tracker that follows it.
type world struct {
	Tracker
	rng *rand.Rand
	log []record // log[0] is unused
}

func (w *world) head() uint64 { return uint64(len(w.log) - 1) }

// anySeq returns the number of a record, or 0.
func (w *world) anySeq() uint64 { return w.rng.Uint64N(w.head() + 1) }

// act records an action of the user.
func (w *world) act() {
	for seq := range w.log {
		w.log[seq].isHeld, w.log[seq].isAwaited = false, false
	}
	w.Acknowledge(func(uint64) bool { return true })
}

// screen returns some consecutive records, and marks them as seen in the model.
func (w *world) screen(isHere bool) (seqs []uint64) {
	first := 1 + w.rng.Uint64N(w.head())
	for seq := first; seq <= min(first+3, w.head()); seq++ {
		rec := &w.log[seq]
		rec.isHeld = isHere && (rec.isHeld || rec.isAwaited && !rec.isSeen)
		seqs, rec.isSeen = append(seqs, seq), true
	}
	return seqs
}

func (w *world) store() record {
	rec := record{isNews: w.rng.IntN(4) > 0, isForUser: w.rng.IntN(3) == 0}
	w.log = append(w.log, rec)
	return rec
}

// answer returns what the shard knows about the records up to last.
func (w *world) answer(last uint64) comms.RoomUnread {
	found := comms.RoomUnread{To: last, Head: w.head()}
	for seq := uint64(1); seq <= last; seq++ {
		if w.log[seq].isNews {
			found.News = found.News.Union(comms.Span{seq, seq})
		}
		if w.log[seq].isForUser {
			found.Items = append(found.Items, comms.UnreadItem{Seq: seq, Message: seq})
		}
	}
	return found
}

// settle completes all checks.
func (w *world) settle() {
	w.EndCheck(w.answer(w.head()))
	for w.CanCheck() {
		w.BeginCheck()
		w.EndCheck(w.answer(w.head()))
	}
}

// transition is an event, applied to both the model and the tracker.
type transition struct {
	name  string
	apply func(w *world)
}

func transitions() []transition {
	arrive := transition{"arrive", func(w *world) {
		rec := w.store()
		w.log[w.head()].isAwaited = true
		w.AwaitUser(w.head())
		w.Arrive(comms.Position{Seq: w.head()}, rec.isNews, w.rng.IntN(3) == 0)
		switch {
		case rec.isForUser && rec.isNews:
			w.AddItem(comms.UnreadItem{Seq: w.head(), Message: w.head()})
		case rec.isForUser: // a reply in a thread
			w.Uncheck(comms.Span{w.head(), w.head()})
		}
	}}
	return []transition{
		arrive, arrive, arrive,
		{"miss", func(w *world) {
			w.store()
			w.store()
			w.Miss(1, w.head())
		}},
		{"display", func(w *world) { w.Display(w.screen(true)) }},
		{"display in a thread", func(w *world) { w.DisplayInThread(w.screen(true)) }},
		{"act", (*world).act},
		{"jump to the end", func(w *world) { w.ReadTo(w.head()) }},
		{"begin a check", func(w *world) {
			if w.CanCheck() {
				w.BeginCheck()
			}
		}},
		{"end a check early", func(w *world) { w.EndCheck(w.answer(w.anySeq())) }},
		{"recheck", func(w *world) { w.RecheckEdited([]uint64{w.anySeq()}) }},
		{"read elsewhere", func(w *world) {
			seqs := w.screen(false)
			w.Merge(comms.Mark{Read: slices.Max(seqs), Unseen: comms.Spans{}.Add(1, seqs[0]-1)})
		}},
		{"dismiss", func(w *world) {
			w.act()
			last := w.anySeq()
			for seq := range last + 1 {
				w.log[seq].isSeen = true
			}
			w.Dismiss(last)
		}},
		{"mark as unread", func(w *world) {
			w.act()
			read := min(w.anySeq(), w.Read())
			for seq := read + 1; seq <= w.head(); seq++ {
				w.log[seq].isSeen = false
			}
			w.MarkUnread(comms.Mark{Read: read, Unseen: w.Mark().Unseen.Within(comms.Span{1, read})})
			w.Miss(1, w.head())
			w.EndUnreadMark()
		}},
		{"delete", func(w *world) {
			seq := w.anySeq()
			w.log[seq] = record{}
			w.Remove(seq, seq)
		}},
		{"lose", func(w *world) {
			w.log = w.log[:max(2, len(w.log)-2)]
			w.LoseAfter(w.head())
		}},
		{"restart", func(w *world) {
			w.act()
			seenAhead := w.SeenAhead()
			w.Tracker = Restore(w.Saved())
			w.See(seenAhead)
			w.Miss(1, w.head())
		}},
	}
}

// violation returns the first invariant that does not hold, or "".
func (w *world) violation() string {
	for _, set := range []comms.Spans{w.unseen, w.before, w.seenAhead, w.unchecked, w.checking} {
		if !slices.Equal(set, set.Union().Within(comms.Span{1, w.counted})) {
			return fmt.Sprint(set, " is not normalized, or has uncounted records")
		}
	}
	if w.read > w.counted {
		return "the read position is after the counted records"
	}
	settled := *w
	settled.settle()
	stored := w.Mark().Seen().Union(w.SeenAhead()...)
	for seq := uint64(1); seq <= w.head(); seq++ {
		rec, has := w.log[seq], func(set comms.Spans) bool { return set.Overlaps(seq, seq) }
		switch {
		case rec.isForUser && !rec.isSeen && has(stored):
			return fmt.Sprintf("#%d is for the user and unseen, but stored as seen", seq)
		case rec.isForUser && rec.isHeld && has(stored):
			return fmt.Sprintf("#%d is stored as seen before the user has acted", seq)
		case rec.isForUser && rec.isSeen && !w.AwaitsUser() && !has(stored):
			return fmt.Sprintf("#%d was seen and the user has acted, but it is not stored as seen", seq)
		case rec.isSeen && (rec.isNews && has(w.unseen) || has(w.itemSeqs(anyItem))):
			return fmt.Sprintf("#%d was seen, but is marked", seq)
		case has(settled.itemSeqs(anyItem)) != (rec.isForUser && !rec.isSeen):
			return fmt.Sprintf("after all checks, the items are wrong about #%d, which is %+v", seq, rec)
		case has(settled.unseen) != (rec.isNews && !rec.isSeen):
			return fmt.Sprintf("after all checks, the count is wrong about #%d, which is %+v", seq, rec)
		}
	}
	return ""
}

// TestInvariantsHoldAfterEveryTransition keeps its rooms below the limits at which ranges are merged.
func TestInvariantsHoldAfterEveryTransition(t *testing.T) {
	all := transitions()
	for seed := range uint64(300) {
		w := &world{rng: rand.New(rand.NewPCG(seed, 0)), log: make([]record, 2)}
		w.Miss(1, 1)
		var history []string
		for range 60 {
			next, snapshot := all[w.rng.IntN(len(all))], w.Tracker
			before := fmt.Sprint(snapshot)
			next.apply(w)
			history = append(history, next.name)
			if got := fmt.Sprint(snapshot); got != before {
				t.Fatalf("seed %d: %q changes a copy from %s to %s", seed, next.name, before, got)
			}
			if problem := w.violation(); problem != "" {
				t.Fatalf("seed %d: %s\nafter %q\nfrom %+v\nto   %+v", seed, problem, history, snapshot, w.Tracker)
			}
		}
	}
}

// TestFullListOfItemsIsRechecked covers unfollowing a thread with more replies than the list holds.
func TestFullListOfItemsIsRechecked(t *testing.T) {
	w := &world{log: slices.Repeat([]record{{isForUser: true}}, 1+2*MaxItems)}
	w.Miss(1, w.head())
	w.settle()
	if got := len(w.Items()); got != MaxItems {
		t.Fatalf("got %d items, want %d", got, MaxItems)
	}
	clear(w.log)
	w.Recheck()
	w.settle()
	if got := len(w.Items()); got != 0 {
		t.Errorf("got %d items after the rule has changed, want 0", got)
	}
}

func TestUnreadMarkReplacesAnOlderSavedPosition(t *testing.T) {
	tracker, mark := Restore(Saved{Mark: comms.Mark{Read: 9, Unseen: comms.Spans{{2, 5}}}}), comms.Mark{Read: 7}
	tracker.MarkUnread(mark)
	if got := tracker.Mark(); got.String() != mark.String() {
		t.Errorf("got the position %v, want %v", got, mark)
	}
}

func TestHeldRecordThatLeftTheScreenStaysUnseen(t *testing.T) {
	var tracker Tracker
	tracker.AwaitUser(1)
	for seq := uint64(1); seq <= 2; seq++ {
		tracker.Arrive(comms.Position{Seq: seq}, true, true)
		tracker.AddItem(comms.UnreadItem{Seq: seq, Message: seq})
		tracker.Display([]uint64{seq})
	}
	confirmed := tracker
	tracker.Acknowledge(func(seq uint64) bool { return seq == 2 })
	rolledBack := tracker
	rolledBack.RollBack(confirmed)
	for name, mark := range map[string]comms.Mark{"now": tracker.Mark(), "as a remote device has confirmed": rolledBack.Mark()} {
		if want := (comms.Spans{{1, 1}}); !slices.Equal(mark.Unseen, want) {
			t.Errorf("%s: %v is unseen, want %v", name, mark.Unseen, want)
		}
	}
}
