package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

// searchPage returns a shard's response to q after scanning at most look records.
func searchPage(log []comms.Record, q comms.SearchRoom, look int) (page comms.SearchPage) {
	page.From = 1
	for _, rec := range slices.Backward(log) {
		if q.Before > 0 && rec.Seq >= q.Before {
			continue
		}
		page.From, page.Time = rec.Seq, rec.Time
		if wordsearch.NewFilter(q.Text, q.Words).Matches(rec) {
			page.Records = append(page.Records, rec)
		}
		if look--; look == 0 || len(page.Records) == q.Limit {
			break
		}
	}
	return page
}

// shardPage is searchPage for a shard that also serves the rooms in q.Also for which serves is true. All rooms are
// searched back to the same time, so some pages have no progress.
func shardPage(logs map[string][]comms.Record, q comms.SearchRoom, look int, serves func(string) bool) comms.SearchPage {
	page := searchPage(logs[q.Room], q, look)
	cursors, _ := q.Also.Split()
	for _, c := range cursors {
		if !serves(c.Room) {
			continue
		}
		also := comms.SearchPage{Room: c.Room, From: cmp.Or(c.Before, uint64(len(logs[c.Room])+1)), Time: page.Time}
		for _, rec := range slices.Backward(logs[c.Room][:also.From-1]) {
			if rec.Time < page.Time {
				break
			}
			also.From = rec.Seq
			if wordsearch.NewFilter(q.Text, q.Words).Matches(rec) {
				also.Records = append(also.Records, rec)
			}
		}
		page.Also = append(page.Also, also)
	}
	return page
}

// Matches are in time order, whatever is loaded and however many records a shard scans per page. Final results never
// move.
func TestSearchFindsAllMatchesAcrossRooms(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, logs, want := State{User: "ada", Highlight: []string{"ops"}, Now: noon}, map[string][]comms.Record{}, []string(nil)
		forUser := rapid.Bool().Draw(t, "mentions")
		var all []Match
		at := noon.UnixMilli()
		for i := range rapid.IntRange(0, 60).Draw(t, "messages") {
			room := fmt.Sprint("room-", rapid.IntRange(0, 3).Draw(t, "room"))
			at += int64(rapid.IntRange(1, 9).Draw(t, "later"))
			text := rapid.SampledFrom([]string{"lunch", "Lunch, ada?", "ops: look", "ada, ops", "ada", "tea"}).Draw(t, "text")
			rec := comms.Record{Kind: comms.KindMessage, Seq: uint64(len(logs[room]) + 1), User: "bob", Time: at, ID: fmt.Sprint(i), Content: text}
			logs[room] = append(logs[room], rec)
			if isWanted := comms.NewFinder("lunch").In(text); !forUser && isWanted || forUser && s.Reader().IsMentionedIn(text) {
				all = append(all, Match{Room: room, Record: rec})
			}
		}
		for name, log := range logs {
			s = s.Apply(client.Joined{Room: name, Head: comms.Position{Seq: uint64(len(log))}})
			if from := rapid.IntRange(0, len(log)).Draw(t, "loaded from"); from < len(log) {
				to := rapid.IntRange(from+1, len(log)).Draw(t, "to")
				s = s.WithHistory(name, comms.HistoryPage{Records: log[from:to], Head: uint64(len(log))})
			}
		}
		slices.SortFunc(all, func(a, b Match) int { return cmp.Compare(b.Time, a.Time) })
		q := Query{Text: "lunch"}
		if forUser {
			q = Query{ForUser: true}
		}
		search := s.Find(q, s.InRooms())
		shards := byte(rapid.IntRange(1, 4).Draw(t, "shards"))
		shardOf := func(room string) byte { return room[len(room)-1] % shards }
		for part := search.Next(); part != nil; part = search.Next() {
			final := slices.Clone(search.Found[:search.Final()])
			if !search.TakeLoaded(part, s.Room(part.Room), 2) {
				serves := func(room string) bool { return shardOf(room) == shardOf(part.Room) }
				search.Take(part, shardPage(logs, search.Request(part, 2, 0), rapid.IntRange(1, 5).Draw(t, "looked at"), serves))
			}
			for i, m := range final {
				if got := search.Found[i]; got.Room != m.Room || got.Seq != m.Seq {
					t.Fatalf("match %d was #%d of %s, and is #%d of %s", i, m.Seq, m.Room, got.Seq, got.Room)
				}
			}
		}
		var got []string
		for _, m := range search.Found {
			got = append(got, m.ID)
		}
		for _, m := range all {
			want = append(want, m.ID)
		}
		if !slices.Equal(got, want) || search.Final() != len(want) || search.Back() != 0 {
			t.Fatalf("found %v, want %v", got, want)
		}
	})
}

func TestSearchSkipsAndRetriesUnavailableRoom(t *testing.T) {
	s := stateInRoom("tea").Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 9}})
	search := s.Find(Query{Text: "x"}, []string{"go", "tea"})
	search.Fail("go", "no answer")
	if rooms, why := search.Failed(); !slices.Equal(rooms, []string{"go"}) || why != "no answer" || search.Next() == nil || search.Next().Room != "tea" {
		t.Errorf("failed are %v (%s), next is %+v", rooms, why, search.Next())
	}
	search.Take(search.Next(), comms.SearchPage{From: 1})
	if search.Next() != nil {
		t.Errorf("next is %+v", search.Next())
	}
	search.TryAgain("")
	if next := search.Next(); next == nil || next.Room != "go" {
		t.Errorf("then next is %+v", next)
	}
}

// The results from a room are removed when the room is forgotten.
func TestSearchResultsFollowEditsAndDeletions(t *testing.T) {
	s := stateInRoom("tea").Apply(textMessage("tea", "bob", "lunch", 1)).Apply(textMessage("tea", "bob", "lunch again", 2)).Apply(textMessage("go", "bob", "lunch", 1))
	search := s.Find(Query{Text: "lunch"}, []string{"go", "tea"})
	for part := search.Next(); part != nil; part = search.Next() {
		search.TakeLoaded(part, s.Room(part.Room), 9)
	}
	search.Change("tea", comms.Record{Fields: comms.ChangeOf(1, "dinner").Fields()})
	search.Change("tea", comms.Record{Fields: comms.DeletionOf(2).Fields()})
	var texts []string
	for _, m := range search.Found {
		texts = append(texts, m.Room+": "+m.Content)
	}
	slices.Sort(texts)
	if want := []string{"go: lunch", "tea: " + comms.DeletedWords, "tea: dinner"}; !slices.Equal(texts, want) {
		t.Errorf("found %q, want %q", texts, want)
	}
	if search.Forget("tea"); len(search.Found) != 1 || search.Found[0].Room != "go" {
		t.Errorf("without the room %+v", search.Found)
	}
}

func TestSearchIgnoresLateResponseForForgottenRoom(t *testing.T) {
	search := stateInRoom("tea").Find(Query{Text: "lunch"}, []string{"go", "tea"})
	asked := search.parts[0]
	search.Forget("go")
	if search.Take(asked, comms.SearchPage{From: 1, Records: []comms.Record{textMessage("go", "bob", "lunch", 1).Record}}); len(search.Found) != 0 {
		t.Errorf("found %+v", search.Found)
	}
}

func TestSearchRequestNamesTheOtherOpenRooms(t *testing.T) {
	s := State{User: "ada", Highlight: []string{"ada"}}
	search := s.Find(Query{ForUser: true}, []string{"go", "begun", "done", "failed", "old", "new", "left"})
	first := search.Next()
	search.Take(first, comms.SearchPage{From: 9, Time: noon.UnixMilli(), Also: []comms.SearchPage{
		{Room: "begun", From: 7, Time: noon.UnixMilli()},
		{Room: "done", From: 1},
		{Room: "old", From: 5, Time: noon.UnixMilli() - 1},
		{Room: "unknown", From: 3},
	}})
	search.Fail("failed", "no answer")
	search.Forget("left")
	if got, want := search.Request(first, 10, noon.UnixMilli()).Also, comms.SearchCursors("begun:7 new:0"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSearchCoversABoundedNumberOfOtherPublicRooms(t *testing.T) {
	s := stateInRoom("tea")
	listed := []comms.Room{{Name: "tea"}, {Name: "board~aaaaaaaa"}, {Name: "Bad Name"}}
	for i := range maxOtherRooms + 1 {
		listed = append(listed, comms.Room{Name: fmt.Sprint("room-", i)})
	}
	search := s.Find(Query{Text: "lunch in:*"}, nil)
	s.AddPublicRooms(search, listed)
	if !search.Public || !search.Bounded || len(search.Rooms) != 1+maxOtherRooms || search.Rooms[1] != "room-0" {
		t.Errorf("public: %v, bounded: %v, %d rooms", search.Public, search.Bounded, len(search.Rooms))
	}
}

func TestFiltersNameConversationsGroupsAndSeveralAuthors(t *testing.T) {
	const group = "group~aaaaaaaa"
	st := State{User: "ada"}
	for _, room := range []string{"go", "ada+bob", "board~k3f9q2x7", group} {
		st = st.Apply(client.Joined{Room: room})
	}
	st = st.WithMembers(group, []string{"ada", "bob", "cy"})
	for typed, want := range map[string]string{
		"in:@bob": "ada+bob", "in:#board": "board~k3f9q2x7", "in:#" + group: group, `in:"cy, bob"`: group, "in:@bob,@cy": group,
		"in:bob,dan": "a problem", "in:go in:@dan": "go ada+dan", `from:"No One" from:bob`: "a problem",
	} {
		search := st.Find(Query{Text: typed + " x"}, nil)
		got := strings.Join(search.Rooms, " ")
		if search.Query.Problem != "" {
			got = "a problem"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", typed, got, want)
		}
	}
	if got, err := st.ResolveAuthor("from:me from:bob"); got != "from:ada from:bob" || err != nil {
		t.Errorf("ResolveAuthor returned %q, %v", got, err)
	}
}
