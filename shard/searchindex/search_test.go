package searchindex

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
	"positivity-exchange/shard/roomlog"
)

const firstTime = 1_700_000_000_000

// model is a log whose rooms are slices, with an index that it keeps current as a shard does.
type model struct {
	rooms     map[string][]roomlog.Record
	targets   map[string]uint64 // of the replies, deleted or not, by ID
	now       int64
	index     *Index
	partition *Partition
	reads     int
	afterRead func() // may be nil
}

func newModel(opts Options) *model {
	m := &model{rooms: map[string][]roomlog.Record{}, targets: map[string]uint64{}, now: firstTime}
	m.index = New(m, opts)
	m.partition = m.index.Partition(0)
	return m
}

// Read returns short pages, as a log may.
func (m *model) Read(_ context.Context, _ int, room string, from uint64, limit, _ int) (page []roomlog.Record, _ error) {
	for _, r := range m.rooms[room] {
		if r.Seq >= from && len(page) < min(limit, 100) {
			page = append(page, r)
		}
	}
	m.reads++
	if m.afterRead != nil {
		m.afterRead()
	}
	return page, nil
}

func (m *model) room(name string) Room {
	room := Room{Partition: m.partition, Name: name, First: 1}
	if records := m.rooms[name]; len(records) > 0 {
		room.First, room.Last = records[0].Seq, records[len(records)-1].Seq
	}
	return room
}

// post appends a message, which is a reply unless target is 0.
func (m *model) post(room, user, text string, target uint64) {
	m.now++
	r := roomlog.Record{Room: room, Seq: m.room(room).Last + 1, Epoch: 3, Kind: roomlog.KindMessage, User: user, Time: m.now}
	r.ID, r.Own, r.Content = fmt.Sprint("id", m.now), m.now%2 == 0, text
	if target != 0 {
		to := comms.Answer{User: "ada", Seq: target}
		r.Kind, r.Content = roomlog.KindAnswer, comms.JoinContent(to.Content(text), to.Fields())
	}
	m.rooms[room], m.targets[r.ID] = append(m.rooms[room], r), target
}

// edit changes the text of the room's i-th record. An empty text deletes it.
func (m *model) edit(room string, i int, text string) {
	r := &m.rooms[room][i]
	seq, target := r.Seq, r.Target()
	if r.Kind == roomlog.KindSet || r.IsDeleted() {
		return
	}
	*r = r.WithText(text)
	m.partition.DropRecord(room, seq)
	if text == "" && target != 0 {
		m.post(room, "ada", "", 0)
		deletion := &m.rooms[room][len(m.rooms[room])-1]
		fields := comms.DeletionOf(seq).Fields().WithDeletedReplies(map[uint64]uint64{seq: target})
		deletion.Kind, deletion.Content = roomlog.KindSet, comms.JoinContent("deleted", fields)
	}
}

func asClient(r roomlog.Record) comms.Record {
	record := comms.Record{Seq: r.Seq, User: r.User, Time: r.Time, Content: r.Content}
	if r.Kind > roomlog.KindTopic {
		record.Content, record.Fields, _ = comms.SplitContent(r.Content)
	}
	return record
}

// scan returns the matches in all rooms, newest first, without the index.
func (m *model) scan(q Query) (matches []roomlog.Record) {
	filter := wordsearch.NewFilter(q.Text, q.Words)
	for _, records := range m.rooms {
		for _, r := range records {
			if !r.IsDeleted() && r.Kind != roomlog.KindSet && filter.Matches(asClient(r)) {
				matches = append(matches, r)
			}
		}
	}
	slices.SortFunc(matches, newestFirst)
	return matches
}

func newestFirst(a, b roomlog.Record) int { return int(b.Time - a.Time) }

// searchAll pages through a search of all rooms as a client does, and checks what each page promises.
func (m *model) searchAll(t rapid.TB, q Query, limits Limits) (all []roomlog.Record) {
	var rooms []Room
	for _, name := range slices.Sorted(maps.Keys(m.rooms)) {
		rooms = append(rooms, m.room(name))
	}
	bounds := map[string]int64{}
	for len(rooms) > 0 {
		results, err := Search(context.Background(), rooms, q, limits)
		if err != nil {
			t.Fatal(err)
		}
		var page []roomlog.Record
		var rest []Room
		hasProgress := false
		for i, found := range results {
			room := rooms[i]
			if found == nil {
				rest = append(rest, room)
				continue
			}
			if bound, ok := bounds[room.Name]; ok && len(found.Records) > 0 && found.Records[0].Time > bound {
				t.Fatalf("found %+v after a page that ended at the time %d", found.Records[0], bound)
			}
			page, bounds[room.Name] = append(page, found.Records...), found.Time
			hasProgress = hasProgress || found.From <= room.Last || found.From == 1
			if room.Last = found.From - 1; found.From > 1 && found.Time >= q.Words.Since {
				rest = append(rest, room)
			}
		}
		if len(page) > limits.Records || !hasProgress {
			t.Fatalf("a page has %d matches, and progress is %v", len(page), hasProgress)
		}
		slices.SortFunc(page, newestFirst)
		all, rooms = append(all, page...), rest
	}
	return all
}

// threads returns the replies by root, without the index.
func (m *model) threads(room string) (threads map[uint64][]uint64, rootOf map[uint64]uint64) {
	threads, rootOf = map[uint64][]uint64{}, map[uint64]uint64{}
	for _, r := range m.rooms[room] {
		target := m.targets[r.ID]
		if target == 0 {
			continue
		}
		root := cmp.Or(rootOf[target], target)
		rootOf[r.Seq] = root
		if !r.IsDeleted() {
			threads[root] = append(threads[root], r.Seq)
		}
	}
	return threads, rootOf
}

var fragments = []string{
	"deploy", "Deployment", "dépl", "invoice", "the", "a", "議事", "録", "*", "_", " ", " ", " ", ".", "c++", "ß", "İ", "42",
	"https://example.org/x", "한글", "quokkafigtree",
}

func drawText(t *rapid.T, most int) string {
	return strings.Join(rapid.SliceOfN(rapid.SampledFrom(fragments), 1, most).Draw(t, "text"), "")
}

func drawQuery(t *rapid.T, now int64) Query {
	q := Query{Text: drawText(t, 2)}
	switch rapid.IntRange(0, 6).Draw(t, "kind") {
	case 1, 2:
		q.Words.Terms = drawText(t, 3)
	case 3:
		q.Words = comms.WordQuery{Terms: `"` + drawText(t, 3) + `"`, Author: "bob"}
	case 4:
		q.Words = comms.WordQuery{Link: true, Since: now - 90, Until: now - 20}
	case 5:
		q.Words = comms.WordQuery{Terms: drawText(t, 1), Literal: drawText(t, 2)}
	case 6:
		q.Words.Author = "cy"
	}
	return q
}

// The index must not be observable, whether it has a copy of the text, has none, or is full.
func TestResultsEqualAScan(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(rapid.SampledFrom([]Options{{Dir: dir}, {}, {Dir: dir, MaxMemory: 600}}).Draw(t, "options"))
		defer m.index.Close()
		names := []string{"go", "tea", "zoo"}
		for _, name := range names {
			m.post(name, "cy", "hello", 0)
		}
		drawRecord := func(t *rapid.T) (room string, i int) {
			room = rapid.SampledFrom(names).Draw(t, "room")
			return room, rapid.IntRange(0, len(m.rooms[room])-1).Draw(t, "record")
		}
		drawDeadline := func(t *rapid.T) time.Time {
			return time.Now().Add(rapid.SampledFrom([]time.Duration{time.Hour, -time.Hour}).Draw(t, "time"))
		}
		t.Repeat(map[string]func(*rapid.T){
			"post": func(t *rapid.T) {
				room, i := drawRecord(t)
				for range rapid.SampledFrom([]int{0, 3, 40, 150}).Draw(t, "filler") {
					m.post(room, "ada", "filler", 0)
				}
				m.post(room, "bob", drawText(t, 6), 0)
				m.post(room, "ada", "x"+drawText(t, 6), m.rooms[room][i].Seq)
				m.post(room, "cy", "yes", m.room(room).Last)
			},
			"edit": func(t *rapid.T) {
				room, i := drawRecord(t)
				m.edit(room, i, rapid.SampledFrom([]string{"", "x" + drawText(t, 4)}).Draw(t, "new"))
			},
			"delete a reply": func(t *rapid.T) {
				room, _ := drawRecord(t)
				m.edit(room, max(len(m.rooms[room])-2, 0), "")
			},
			"expire": func(t *rapid.T) {
				room, i := drawRecord(t)
				m.rooms[room] = m.rooms[room][i/3:]
				m.partition.DropBefore(room, m.room(room).First)
			},
			"move": func(*rapid.T) {
				m.partition.Close()
				m.partition = m.index.Partition(0)
			},
			"search": func(t *rapid.T) {
				q := drawQuery(t, m.now)
				limits := Limits{rapid.SampledFrom([]int{1, 7, 500}).Draw(t, "limit"), 1 << 20, drawDeadline(t)}
				got := m.searchAll(t, q, limits)
				if limits.Deadline.Before(time.Now()) { // Otherwise the pages must already be in order.
					slices.SortFunc(got, newestFirst)
				}
				if want := m.scan(q); !slices.Equal(got, want) {
					t.Fatalf("%+v:\n got %v\nwant %v", q, got, want)
				}
			},
			"threads": func(t *rapid.T) {
				room, i := drawRecord(t)
				m.checkThreads(t, room, m.rooms[room][i].Seq, drawDeadline(t))
			},
		})
		m.partition.Close()
		if m.index.Memory() != 0 {
			t.Fatalf("an empty index has %d bytes", m.index.Memory())
		}
	})
}

// checkThreads checks the thread of the record seq, and the threads that begin at it or soon after.
func (m *model) checkThreads(t *rapid.T, room string, seq uint64, deadline time.Time) {
	threads, rootOf := m.threads(room)
	wantRoot, isReply := rootOf[seq]
	if !isReply {
		wantRoot = seq
	}
	var replies []uint64
	for before := uint64(0); before != 1; {
		root, found, err := m.room(room).Thread(context.Background(), seq, before, Limits{3, 1 << 20, deadline})
		if errors.Is(err, ErrIndexing) {
			continue
		}
		if err != nil || root != wantRoot {
			t.Fatalf("the root of %d is %d, %v; want %d", seq, root, err, wantRoot)
		}
		for _, r := range found.Records {
			replies = slices.Insert(replies, 0, r.Seq)
		}
		before = found.From
	}
	if !slices.Equal(replies, threads[wantRoot]) {
		t.Fatalf("the thread of %d has %v, want %v", seq, replies, threads[wantRoot])
	}
	got, err := m.room(room).Threads(context.Background(), seq, seq+50, time.Now().Add(time.Hour))
	maps.DeleteFunc(threads, func(root uint64, _ []uint64) bool { return root < seq || root > seq+50 })
	if err != nil || !maps.EqualFunc(got, threads, slices.Equal) {
		t.Fatalf("the threads from %d are %v, %v; want %v", seq, got, err, threads)
	}
}

func TestSearchLooksPastARecordFromAnUnsetClock(t *testing.T) {
	m := newModel(Options{})
	m.post("go", "ada", "spam", 0)
	m.post("go", "ada", "other", 0)
	m.rooms["go"][1].Time = 9
	found, err := Search(t.Context(), []Room{m.room("go")}, Query{Text: "spam", Since: firstTime}, unhurried())
	if err != nil || len(found[0].Records) != 1 {
		t.Errorf("found %+v, %v; want the first record", found[0], err)
	}
}

func unhurried() Limits { return Limits{500, 1 << 20, time.Now().Add(time.Hour)} }
