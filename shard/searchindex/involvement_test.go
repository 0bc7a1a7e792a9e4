package searchindex

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/shard/roomlog"
)

// reply appends a reply that stays in its thread, and names the author of its target.
func (m *model) reply(user, text string, to comms.Answer) {
	m.post("go", user, text, to.Seq)
	m.rooms["go"][len(m.rooms["go"])-1].Content = comms.JoinContent(to.Content(text), to.Fields().WithInThread())
}

// follow applies the attention rule to every message of every thread, without the index. It returns the replies that
// address the reader through their thread, and the followed threads by their newest reply, newest first.
func (m *model) follow(reader attention.Reader, choices map[uint64]comms.ThreadChoice) (items []uint64, followed []string) {
	records := map[uint64]comms.Record{}
	for _, r := range m.rooms["go"] {
		rec := asClient(r)
		rec.Kind = comms.KindMessage
		records[r.Seq] = rec
	}
	threads, _ := m.threads("go")
	byNewest := func(a, b uint64) int { return cmp.Compare(slices.Max(threads[b]), slices.Max(threads[a])) }
	for _, root := range slices.SortedFunc(maps.Keys(threads), byNewest) {
		following := reader.Following(choices[root])
		following.Add(records[root])
		var heeded []uint64
		for _, seq := range threads[root] {
			rec := records[seq]
			to, _, _ := rec.Answer()
			isAddressed := following.Add(rec) || to.User == reader.User && to.Seq != root
			if isAddressed && reader.DependsOnThread(rec, 0) && reader.Reason(rec, false) == "" {
				items = append(items, seq)
			}
			if !slices.Contains(reader.Ignored, rec.User) {
				heeded = append(heeded, seq)
			}
		}
		if following.IsOn() && len(heeded) > 0 {
			followed = append(followed, fmt.Sprint(root, len(heeded), slices.Max(heeded)))
		}
	}
	slices.Sort(items)
	return items, followed
}

func (m *model) checkFollowing(t *rapid.T, reader attention.Reader, choices map[uint64]comms.ThreadChoice, from uint64) {
	wantItems, wantFollowed := m.follow(reader, choices)
	wantItems = slices.DeleteFunc(wantItems, func(seq uint64) bool { return seq < from })
	deadline := time.Now().Add(time.Hour)
	asked := comms.UnreadQuery{Ranges: comms.Spans{{from, comms.MaxSeq}}, Threads: slices.Collect(maps.Values(choices))}
	found, err := m.room("go").Unread(context.Background(), UnreadQuery{
		UnreadQuery: asked, Reader: reader, MaxItems: 1000, Deadline: deadline,
	})
	var items []uint64
	for _, item := range found.Items {
		if item.Reason == comms.ReasonThread {
			items = append(items, item.Seq)
		}
	}
	if err != nil || !slices.Equal(items, wantItems) {
		t.Fatalf("got the items %v, %v; want %v", items, err, wantItems)
	}
	var followed []string
	for q := (FollowedQuery{Reader: reader, Choices: choices, Limit: 2, Deadline: deadline}); q.Before != 1; {
		page, err := m.room("go").Followed(context.Background(), q)
		if err != nil {
			t.Fatal(err)
		}
		for _, thread := range page.Followed {
			followed = append(followed, fmt.Sprint(thread.Root.Seq, thread.Replies, thread.Newest.Seq))
		}
		q.Before = page.From
	}
	if !slices.Equal(followed, wantFollowed) {
		t.Fatalf("got the followed threads %q, want %q", followed, wantFollowed)
	}
}

// The tables of threads must not be observable, whether they are kept or exceed their limit.
func TestFollowingEqualsAScan(t *testing.T) {
	users := rapid.SampledFrom([]string{"ada", "bob", "eve", "will"})
	texts := rapid.SampledFrom([]string{"ok", "ok", "@ada", "Ada: hi", "ask ada", "`@ada`", "@bobさん", "it will do", "@eve-"})
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(rapid.SampledFrom([]Options{{}, {MaxMemory: 6000}}).Draw(t, "options"))
		defer m.index.Close()
		m.post("go", "eve", "hello", 0)
		var messages []int // indexes into the room, without the filler
		choices := map[uint64]comms.ThreadChoice{}
		drawMessage := func(t *rapid.T) int { return rapid.SampledFrom(append(messages, 0)).Draw(t, "message") }
		t.Repeat(map[string]func(*rapid.T){
			"post": func(t *rapid.T) {
				for range rapid.SampledFrom([]int{0, 40, 300}).Draw(t, "filler") {
					m.post("go", "ada", "filler", 0)
				}
				messages = append(messages, len(m.rooms["go"]))
				m.post("go", users.Draw(t, "user"), texts.Draw(t, "text"), 0)
			},
			"reply": func(t *rapid.T) {
				target := m.rooms["go"][drawMessage(t)]
				for range rapid.IntRange(1, 3).Draw(t, "replies") {
					messages = append(messages, len(m.rooms["go"]))
					m.reply(users.Draw(t, "user"), texts.Draw(t, "text"), comms.Answer{User: target.User, Seq: target.Seq})
				}
			},
			"edit":   func(t *rapid.T) { m.edit("go", drawMessage(t), texts.Draw(t, "text")) },
			"delete": func(t *rapid.T) { m.edit("go", drawMessage(t), "") },
			"choose": func(t *rapid.T) {
				root := m.rooms["go"][drawMessage(t)].Seq
				choices[root] = comms.ThreadChoice{Root: root, After: m.room("go").Last, Follows: rapid.Bool().Draw(t, "follows")}
			},
			"ask": func(t *rapid.T) {
				reader := attention.Reader{User: users.Draw(t, "reader"), IsPrivateServer: rapid.Bool().Draw(t, "private")}
				reader.Ignored = rapid.SliceOfN(users, 0, 1).Draw(t, "ignored")
				m.checkFollowing(t, reader, choices, m.rooms["go"][drawMessage(t)].Seq)
			},
		})
	})
}

// Without a copy of the text, every block that an operation examines is a read from the log.
func TestReplyReadsNeitherItsThreadNorLaterRecords(t *testing.T) {
	m := newModel(Options{})
	t.Cleanup(m.index.Close)
	m.post("go", "ada", "the checklist", 0)
	root := comms.Answer{User: "ada", Seq: 1}
	for range 3000 {
		m.reply("bob", "done", root)
	}
	unreadForAda(t, m, m.room("go").Last)
	for _, user := range []string{"ada", "kim"} {
		m.edit("go", 1500, "done at last")
		m.reply("bob", "one more", root)
		m.reads = 0
		last := m.room("go").Last
		found, err := m.room("go").Unread(t.Context(), UnreadQuery{
			UnreadQuery: comms.UnreadQuery{Ranges: comms.Spans{{last, last}}},
			Reader:      attention.Reader{User: user}, MaxItems: 1, Deadline: time.Now().Add(time.Hour),
		})
		if err != nil || (len(found.Items) == 1) != (user == "ada") {
			t.Errorf("%s: got %+v, %v; want an item only for ada", user, found.Items, err)
		}
		if m.reads > 5 {
			t.Errorf("%s: got %d reads, want at most 5", user, m.reads)
		}
	}
}

func TestReplyToAReplyWhoseDeletionIsStoredLater(t *testing.T) {
	m := newModel(Options{})
	t.Cleanup(m.index.Close)
	m.post("go", "ada", "a question", 0)
	m.post("go", "bob", "an answer", 1)
	m.post("go", "eve", "thanks", 2)
	beforeDeletion := m.room("go")
	m.edit("go", 1, "")
	deletion := m.rooms["go"][3]
	m.rooms["go"] = m.rooms["go"][:3]
	if _, _, err := beforeDeletion.Thread(t.Context(), 3, 0, unhurried()); err != nil {
		t.Fatal(err)
	}
	m.rooms["go"] = slices.Concat(m.rooms["go"], []roomlog.Record{deletion})
	if root, _, err := m.room("go").Thread(t.Context(), 3, 0, unhurried()); root != 1 {
		t.Errorf("got the root %d, %v; want 1", root, err)
	}
}
