package state

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms"
)

func TestReplyCountsMatchAnIndependentCount(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		s, rootOf, seq := stateInRoom("go"), map[uint64]uint64{}, uint64(0)
		add := func(m client.Message) {
			seq++
			s = s.Apply(m)
		}
		var messages []uint64
		isDeleted := map[uint64]bool{}
		for range 150 {
			if len(messages) == 0 || random.IntN(5) == 0 {
				add(textMessage("go", "bob", "bob #1: not a reply", seq+1))
				messages = append(messages, seq)
				continue
			}
			target := messages[random.IntN(len(messages))]
			to := comms.Answer{User: "bob", Seq: target}
			switch random.IntN(6) {
			case 0:
				deletion := changeRecord("bob", comms.DeletionOf(target), seq+1)
				deletion.Fields = deletion.Fields.WithDeletedReplies(map[uint64]uint64{target: rootOf[target]})
				add(deletion)
				isDeleted[target] = true
			case 1:
				add(changeRecord("bob", comms.ChangeOf(target, "edited"), seq+1))
			case 2:
				add(reactionRecord("bob", comms.Reaction{Seq: target, Emoji: "👍"}, seq+1))
			case 3: // a long reply, each of whose parts claims to be one
				messages, rootOf[seq+1] = append(messages, seq+1), target
				id := fmt.Sprint("long", seq)
				for number := range 2 {
					part := replyMessage("eve", "a part", seq+1, to)
					part.ID = comms.Part{Of: id, Number: number + 1, Count: 2}.ID()
					add(part)
				}
			default:
				add(replyMessage("bob", "yes", seq+1, to))
				messages, rootOf[seq] = append(messages, seq), target
			}
		}
		want := map[uint64]int{}
		for reply, root := range rootOf {
			for rootOf[root] != 0 {
				root = rootOf[root]
			}
			if !isDeleted[reply] {
				want[root]++
			}
		}
		for _, root := range messages {
			if got := s.CountReplies(s.Current(), root); got != (ReplyCount{Known: want[root]}) {
				t.Fatalf("seed %d: message %d has %+v, want %d replies", seed, root, got, want[root])
			}
		}
	}
}

func TestThreadAcrossAGap(t *testing.T) {
	const far = 5000
	to := comms.Answer{User: "bob", Seq: 2}
	root := textMessage("go", "bob", "lunch?", 2).Record
	reply := func(seq uint64) comms.Record { return replyMessage("eve", fmt.Sprint("reply ", seq), seq, to).Record }
	s := stateInRoom("go").WithHistory("go", comms.HistoryPage{Head: far, Records: []comms.Record{reply(far)}})
	s = s.WithHistory("go", comms.HistoryPage{Head: far, Records: []comms.Record{root, reply(3)}}).OpenThread(2)
	check := func(want string) {
		t.Helper()
		got := s.CountReplies(s.Current(), 2).String()
		for _, l := range s.ThreadLines(s.Current()) {
			got += "; " + l.Text()
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	check("2+ replies; lunch?; reply 3; reply 5000")
	if seqs, _ := s.Current().MissingReplies(2); seqs[1] != far-1 {
		t.Errorf("missing are %v, want the records up to %d", seqs, far-1)
	}
	s = s.WithReplies("go", root, []comms.Record{reply(900), reply(3)}, far-1)
	check("3 replies; lunch?; reply 3; reply 900; reply 5000")
	for seq := range uint64(2 * maxAnswered) { // Quotes do not displace the open thread.
		s = s.WithOriginal("go", comms.Record{Seq: 1000 + seq})
	}
	s = s.Apply(changeRecord("eve", comms.ChangeOf(900, "edited"), far+1))
	check("3 replies; lunch?; reply 3; edited; reply 5000")
	s = s.Apply(changeRecord("eve", comms.DeletionOf(900), far+2)).Apply(changeRecord("bob", comms.DeletionOf(2), far+3))
	check("2 replies; the first message was deleted; reply 3; reply 5000")
	s = s.Apply(client.Cut{Room: "go", At: far - 1, Removed: true})
	check("1 reply; the first message is no longer stored; reply 5000")
	if got, ok := s.ThreadAddress(s.Current()); !ok || got != to {
		t.Errorf("a reply goes to %+v, want %+v", got, to)
	}
}

func TestReplyToAReplyAnswersTheRoot(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", "lunch?", 1))
	for i, user := range []string{"eve", "bob", s.User} {
		s = s.Apply(replyMessage(user, "yes", uint64(i+2), comms.Answer{User: "forged", Seq: 1}))
	}
	for _, c := range []struct {
		to         comms.Answer
		text, want string
	}{
		{comms.Answer{User: "bob", Seq: 1}, "ok", "bob #1: ok"},
		{comms.Answer{User: "eve", Seq: 2}, "ok", "bob #1: @eve ok"},
		{comms.Answer{User: "eve", Seq: 2}, "ok @eve", "bob #1: ok @eve"},
		{comms.Answer{User: "eve", Seq: 2}, "/me nods", "bob #1: /me nods @eve"},
		{comms.Answer{User: "eve", Seq: 2}, "```\nx\n```", "bob #1: @eve\n```\nx\n```"},
		{comms.Answer{User: "bob", Seq: 3}, "ok", "bob #1: ok"},
		{comms.Answer{User: s.User, Seq: 4}, "ok", "bob #1: ok"},
		{comms.Answer{User: "eve", Seq: 99}, "ok", "eve #99: ok"},
	} {
		if got := s.InReplyTo(client.Pending{Room: "go", Content: c.text}, c.to); got.Content != c.want {
			t.Errorf("%q to %+v: got %q, want %q", c.text, c.to, got.Content, c.want)
		}
	}
}

func TestRoomAndThreadsKeepTheirOwnDrafts(t *testing.T) {
	write := func(s State, text string) State {
		return s.Edit(func(in lineedit.Input) lineedit.Input { return in.Set(text) })
	}
	s := stateInRoom("go").Apply(textMessage("go", "bob", "lunch?", 1)).Apply(textMessage("go", "bob", "tea?", 2))
	s = write(write(write(s, "room").OpenThread(1), "first").OpenThread(2), "second")
	restored := State{User: s.User}.Restore(s.Save()).Open("go")
	for name, s := range map[string]State{"running": s, "restored": restored} {
		got := []string{}
		for _, place := range []State{s.CloseThread(), s.OpenThread(1), s.OpenThread(2)} {
			got = append(got, place.Current().Draft.String())
		}
		if want := []string{"room", "first", "second"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestListedThreadsCompleteTheCounts(t *testing.T) {
	const far = 5000
	reply := func(seq, target uint64) client.Message {
		return replyMessage("eve", "yes", seq, comms.Answer{User: "bob", Seq: target})
	}
	s := stateInRoom("go").WithHistory("go", comms.HistoryPage{Head: far, Records: []comms.Record{reply(far, 900).Record}})
	old := []comms.Record{textMessage("go", "bob", "lunch?", 2).Record, reply(3, 2).Record}
	s = s.WithHistory("go", comms.HistoryPage{Head: far, Records: old})
	check := func(want string, wantsRequest bool) comms.ListThreads {
		t.Helper()
		q, isNeeded := s.Current().NeededThreads(s.Current().Lines)
		if got := s.CountReplies(s.Current(), 2).String(); got != want || isNeeded != wantsRequest {
			t.Errorf("got %q and request %v, want %q and %v", got, isNeeded, want, wantsRequest)
		}
		return q
	}
	list := func(q comms.ListThreads, head uint64, thread comms.Thread) {
		s = s.WithThreads(q, comms.ThreadList{To: q.To, Head: head, Threads: []comms.Thread{thread}})
	}
	list(check("1+ replies", true), far, comms.Thread{Root: 2, Replies: []uint64{3, 900, 901, far}})
	check("4 replies", false)
	s = s.Apply(reply(far+1, 901))
	check("5 replies", false)
	s = s.Apply(changeRecord("eve", comms.DeletionOf(901), far+2))
	list(check("5+ replies", true), far+2, comms.Thread{Root: 2, Replies: []uint64{900, far}, Older: 1})
	check("3 replies", false)
}

func TestReplyToALaterPartJoinsTheThread(t *testing.T) {
	s := stateInRoom("go")
	for number := 1; number <= 2; number++ {
		part := textMessage("go", "bob", "a part", uint64(number))
		part.ID = comms.Part{Of: "long", Number: number, Count: 2}.ID()
		s = s.Apply(part)
	}
	s = s.Apply(replyMessage("bot", "ok", 3, comms.Answer{User: "bob", Seq: 2})).OpenThread(3)
	if r := s.Current(); r.Thread.Root != 1 || s.CountReplies(r, 1).Known != 1 {
		t.Errorf("the thread begins at %d, and message 1 has %v", r.Thread.Root, s.CountReplies(r, 1))
	}
}
