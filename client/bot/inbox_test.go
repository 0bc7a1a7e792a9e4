package bot

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode"

	"positivity-exchange/comms"
)

func TestRecordIsAcknowledgedOnlyAfterItsLastEvent(t *testing.T) {
	for failsAt, want := range map[uint64]uint64{1: 0, 2: 0, 3: 9} {
		in := &inbox{opts: InboxOptions{All: true}, rooms: map[string]*place{"ops": {}}}
		in.handle = func(e Event) error {
			if e.Seq == failsAt {
				return errors.New("the connection has ended")
			}
			return nil
		}
		events := []Event{{Message: Message{Seq: 1}}, {Message: Message{Seq: 2}}}
		in.deliver("ops", comms.Position{Seq: 9}, events...) //nolint:errcheck // the handler's error
		if got := in.rooms["ops"].done.Seq; got != want {
			t.Errorf("after a failure at event %d: got position %d, want %d", failsAt, got, want)
		}
	}
}

func TestLoopGuard(t *testing.T) {
	// A lower-case letter is a message by that bot, an upper-case one its reply, and a dot a person's message.
	for pattern, want := range map[string]string{
		"ab":                           "ab",
		"AB":                           "AB",
		"aB":                           "B", // The jobs of a bot that reads nothing keep arriving.
		"a":                            "",
		"AABB":                         "AB",
		strings.Repeat("AB", 10) + ".": "",
	} {
		var g loopGuard
		suppressed := map[rune]bool{}
		for _, c := range strings.Repeat(pattern, 30) {
			rec := comms.Record{Kind: comms.KindMessage, User: strings.ToLower(string(c)), Content: "x"}
			if unicode.IsUpper(c) {
				rec.Content, rec.Fields = comms.Answer{User: "a", Seq: 1}.Content("x"), comms.Answer{Seq: 1}.Fields()
			}
			if c != '.' {
				rec.Fields = rec.Fields.WithBot()
			}
			g.observe(rec)
			if g.withholds(Message{Bot: rec.Fields.Bot(), Thread: rec.Object("r").Answers}) {
				suppressed[c] = true
			}
		}
		if got := string(slices.Sorted(maps.Keys(suppressed))); got != want {
			t.Errorf("%s: suppresses %q, want %q", pattern, got, want)
		}
	}
}

func TestReplyThatIsEditedDuringTheQueryIsNotMissed(t *testing.T) {
	results := []comms.RoomUnread{{To: 6, Head: 7}, {To: 8, Head: 8, Items: []comms.UnreadItem{{Seq: 7, Reason: comms.ReasonThread}}}}
	unread := func(context.Context, comms.ListUnread) (list comms.UnreadList, err error) {
		list.Rooms, results = results[:1], results[1:]
		return list, nil
	}
	if got, err := new(storedReasons).of(t.Context(), unread, "ops", 7); got != comms.ReasonThread {
		t.Errorf("got %q, %v; want %q", got, err, comms.ReasonThread)
	}
}

func TestBotsThatAnswerWithATextAndAFileStopWithin25Messages(t *testing.T) {
	for _, thread := range []uint64{0, 1} {
		var g loopGuard
		log := []comms.Record{{User: "a", Content: "x"}}
		for i := 0; i < len(log) && i < 100; i++ {
			rec := log[i]
			rec.Kind = comms.KindMessage
			if thread != 0 {
				to := comms.Answer{User: "a", Seq: thread}
				rec.Content, rec.Fields = to.Content(rec.Content), comms.Fields(strings.Trim(string(rec.Fields+","+to.Fields()), ","))
			}
			rec.Fields = rec.Fields.WithBot()
			g.observe(rec)
			isAddressed := thread != 0 || log[i].Fields == "" // A file mentions no user.
			if isAddressed && !g.withholds(Message{Bot: true, Thread: thread}) {
				other, file := map[string]string{"a": "b", "b": "a"}[rec.User], comms.File{Name: "x", Size: 1, SHA256: strings.Repeat("0", 64)}
				log = append(log, comms.Record{User: other, Content: "x"}, comms.Record{User: other, Content: "x", Fields: file.Fields()})
			}
		}
		if len(log) > 25 {
			t.Errorf("thread %d: got %d messages, want at most 25", thread, len(log))
		}
	}
}

func TestFindWithoutALimitFindsNothing(t *testing.T) {
	if found, err := new(Bot).Find(t.Context(), []string{"ops"}, "word", 0); found != nil || err != nil {
		t.Errorf("got %v, %v; want nothing", found, err)
	}
}

func TestBotsStopHearingEachOtherAfterTwentyTurns(t *testing.T) {
	for thread := range uint64(2) {
		var g loopGuard
		for turn := 1; turn <= 21; turn++ {
			rec := comms.Record{Kind: comms.KindMessage, User: []string{"a", "b"}[turn%2], Content: "x"}
			if thread != 0 {
				rec.Content, rec.Fields = comms.Answer{User: "a", Seq: thread}.Content("x"), comms.Answer{Seq: thread}.Fields()
			}
			rec.Fields = rec.Fields.WithBot()
			g.observe(rec)
			if got := g.withholds(Message{Bot: true, Thread: thread}); got != (turn > 20) {
				t.Errorf("thread %d, turn %d: withheld is %t", thread, turn, got)
			}
		}
	}
}

func TestBacklogOfRepliesNeedsOneRequestPerPage(t *testing.T) {
	const pageSize, head = 1000, 2500
	requests := 0
	unread := func(_ context.Context, q comms.ListUnread) (comms.UnreadList, error) {
		requests++
		first := q.Rooms[0].Ranges.First()
		found := comms.RoomUnread{To: min(first+pageSize-1, head), Head: head}
		found.Items = []comms.UnreadItem{{Seq: first + 1, Reason: comms.ReasonThread}}
		return comms.UnreadList{Rooms: []comms.RoomUnread{found}}, nil
	}
	var reasons storedReasons
	var addressed []uint64
	for seq := uint64(1); seq <= head; seq++ {
		if reason, _ := reasons.of(t.Context(), unread, "ops", seq); reason != "" {
			addressed = append(addressed, seq)
		}
	}
	if want := []uint64{2, 1002, 2002}; requests != 3 || !slices.Equal(addressed, want) {
		t.Errorf("got %v in %d requests, want %v in 3", addressed, requests, want)
	}
}
