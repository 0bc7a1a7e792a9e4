package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// reactionRecord returns the record of a reaction.
func reactionRecord(user string, to comms.Reaction, seq uint64) client.Message {
	m := textMessage("go", user, "reacted", seq)
	m.Fields, m.Own = to.Fact().Fields(), true
	return m
}

// formatReactions returns a message's reactions as one sorted line.
func formatReactions(fields comms.Fields) string {
	var all []string
	for _, one := range fields.Reactions() {
		all = append(all, one.Emoji+" "+strings.Join(slices.Sorted(slices.Values(one.Users)), " "))
	}
	slices.Sort(all)
	return strings.Join(all, "  ")
}

// reactedRoom models the server's copy of a room with reactions.
type reactedRoom struct{ records []comms.Record }

func (r *reactedRoom) add(m client.Message) client.Message {
	m.Seq = uint64(len(r.records) + 1)
	if fact, _ := m.Fields.Fact(); fact.Key != "" {
		to, _ := fact.Reaction()
		if message, changes := r.records[to.Seq-1].WithReaction(to, m.User, m.Own, m.Seq); changes {
			r.records[to.Seq-1] = message
		}
	}
	r.records = append(r.records, m.Record)
	return m
}

// page returns the current state of a range of records. A brief page omits reactions to messages in the same page.
func (r *reactedRoom) page(from, to int, brief bool) comms.HistoryPage {
	page, skipped := comms.HistoryPage{Room: "go", Head: uint64(len(r.records))}, uint64(0)
	for i, rec := range r.records[from:to] {
		fact, _ := rec.Fields.Fact()
		if about, reacts := fact.Reaction(); brief && reacts && about.Seq > uint64(from) && i < to-from-1 {
			skipped++
			continue
		}
		rec.Skipped, skipped = skipped, 0
		page.Records = append(page.Records, rec)
	}
	return page
}

// The client may go offline and load what it missed in any order, and pages may be in flight while users keep
// reacting.
func TestReactionsConvergeInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		room, s := &reactedRoom{}, stateInRoom("go")
		var late []comms.HistoryPage // pages in flight
		for range 5 {
			s = s.Apply(room.add(textMessage("go", "bob", "lunch?", 0)))
		}
		away := false
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			switch rapid.IntRange(0, 9).Draw(t, "step") {
			case 0:
				away = !away
			case 1:
				from := rapid.IntRange(0, len(room.records)-1).Draw(t, "from")
				late = append(late, room.page(from, rapid.IntRange(from+1, len(room.records)).Draw(t, "to"), rapid.Bool().Draw(t, "brief")))
			case 2:
				if len(late) > 0 {
					i := rapid.IntRange(0, len(late)-1).Draw(t, "page")
					s, late = s.WithHistory("go", late[i]), slices.Delete(late, i, i+1)
				}
			default:
				to := comms.Reaction{Seq: rapid.Uint64Range(1, 5).Draw(t, "message"), Emoji: rapid.SampledFrom([]string{"👍", "👀"}).Draw(t, "emoji"), Back: rapid.Bool().Draw(t, "back")}
				if m := room.add(reactionRecord(rapid.SampledFrom([]string{"ada", "bob"}).Draw(t, "user"), to, 0)); !away {
					s = s.Apply(m)
				}
			}
		}
		for _, page := range late {
			s = s.WithHistory("go", page)
		}
		s = s.Update("go", func(r *Room) { r.Last = uint64(len(room.records)) })
		for {
			from, to, hole := s.Current().Hole()
			if !hole {
				break
			}
			s = s.WithHistory("go", room.page(int(max(from, to-min(to-1, 2))-1), int(to), true))
		}
		for seq := range uint64(5) {
			l := s.Current().Lines[s.Current().index(seq+1)]
			if got, want := formatReactions(l.Fields), formatReactions(room.records[seq].Fields); got != want {
				t.Fatalf("message %d has %q, want %q", seq+1, got, want)
			}
		}
	})
}

func TestReactionsAreNotUnread(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", "lunch?", 1)).Open("tea")
	unread := s.Room("go").Unread()
	s = s.Apply(reactionRecord("bob", comms.Reaction{Seq: 1, Emoji: "👍"}, 2))
	s = s.WithHistory("go", comms.HistoryPage{Room: "go", Head: 3, Records: []comms.Record{reactionRecord("eve", comms.Reaction{Seq: 1, Emoji: "👍"}, 3).Record}})
	r := s.Room("go")
	if r.Unread() != unread || r.Mentions() != 0 {
		t.Errorf("%d unread, %d before", r.Unread(), unread)
	}
	for i := range r.Lines {
		if _, shown := r.Shown(i); shown != (i == 0) {
			t.Errorf("line %d is shown: %v", i+1, shown)
		}
	}
}

// Records that a brief page omits do not count as unread, even if the records around them were already loaded.
func TestBriefPageLeavesNoGap(t *testing.T) {
	room := &reactedRoom{}
	for range 3 {
		room.add(textMessage("go", "bob", "lunch?", 0))
		room.add(reactionRecord("eve", comms.Reaction{Seq: uint64(len(room.records)), Emoji: "👍"}, 0))
	}
	s := stateInRoom("go").Open("tea").Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 0, Epoch: 1}})
	s = s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 6, Epoch: 1}})
	for _, page := range []comms.HistoryPage{room.page(4, 6, true), room.page(2, 5, true), room.page(0, 3, true)} {
		s = s.WithHistory("go", page)
	}
	r := s.Room("go")
	if from, to, hole := r.Hole(); hole || r.Unread() != 3 {
		t.Errorf("missing are %d to %d, unread %d", from, to, r.Unread())
	}
	for i := range r.Lines {
		if from, to, gap := r.Gap(i); gap {
			t.Errorf("above line %d, %d to %d are missing", r.Lines[i].Seq, from, to)
		}
	}
	if r.Scroll = 2; r.Below(s.Personal) != 1 {
		t.Errorf("%d messages are below", r.Below(s.Personal))
	}
}

func TestReactionsMarkGuestNames(t *testing.T) {
	s := stateInRoom("go").WithAccounts("eve")
	s.Personal.facts = map[string]comms.Fact{"ignore.sue": {Key: "ignore.sue", Value: "yes"}}
	l := Line{Record: comms.Record{Kind: comms.KindMessage, Fields: `"reactions":{"👍":["bob?","eve?","sue"],"👀":["sue?"]}`}}
	if got := fmt.Sprint(s.Reactions(l)); got != "[{👍 [bob eve?]}]" {
		t.Errorf("got %s", got)
	}
}
