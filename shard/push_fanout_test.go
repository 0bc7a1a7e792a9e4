package shard

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// post stores a message in #go, and returns its sequence number.
func (rig *pushRig) post(user string, m comms.SendMessage) uint64 {
	rig.t.Helper()
	author := loginAccount(rig.t, rig.addr, user)
	author.join("go", nil)
	m.Room, m.ID = "go", comms.NewSessionID()
	author.send(m)
	return author.message().Seq
}

func threadReply(user string, seq uint64, text string) comms.SendMessage {
	return comms.SendMessage{Content: comms.Answer{User: user, Seq: seq}.Content(text), Answers: seq, InThread: true}
}

func TestPushFollowsTheAttentionRule(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		root, text string // the author of the first message, and the text of ada's next one
		shown      string // "thread" or "room" for a reply; "" for another message
		key, value string // a setting of bob, in which ROOT stands for the first message
		want       string // the reason of the push request, or "" for none
	}{
		"mention":              {root: "cy", text: "@bob look", want: comms.ReasonMention},
		"name in code":         {root: "cy", text: "`@bob`"},
		"reply in the room":    {root: "bob", text: "yes", shown: "room", want: comms.ReasonReply},
		"own thread":           {root: "bob", text: "yes", shown: "thread", want: comms.ReasonThread},
		"unfollowed":           {root: "bob", text: "yes", shown: "thread", key: "follow.go.ROOT", value: "no:ROOT"},
		"unfollowed, mention":  {root: "bob", text: "@bob", shown: "thread", key: "follow.go.ROOT", value: "no:ROOT", want: comms.ReasonMention},
		"followed":             {root: "cy", text: "yes", shown: "thread", key: "follow.go.ROOT", value: "yes:ROOT", want: comms.ReasonThread},
		"other thread, all":    {root: "cy", text: "yes", shown: "thread", key: "notify.go", value: "all"},
		"own thread, left":     {root: "bob", text: "yes", shown: "thread", key: "joined.go", value: "left"},
		"@channel":             {root: "cy", text: "@channel lunch", want: comms.ReasonEveryone},
		"@channel, muted":      {root: "cy", text: "@channel lunch", key: "notify.go", value: "none"},
		"@channel, left":       {root: "cy", text: "@channel lunch", key: "joined.go", value: "left"},
		"@channel, ignored":    {root: "cy", text: "@channel lunch", key: "ignore.ada", value: "yes"},
		"@channel and mention": {root: "cy", text: "@channel @bob", want: comms.ReasonMention},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig := newPushRig(t)
			bob, personal := loginAccount(t, rig.addr, "bob"), comms.PersonalRoom("bob")
			rig.must(loginOperator(t, rig.addr), comms.SetFact{Room: "go", Key: "role.ada", Value: comms.RoleMember})
			rig.must(loginOperator(t, rig.addr), comms.SetFact{Room: "tea", Key: "role.cy", Value: comms.RoleMember})
			rig.must(bob, comms.SetFact{Room: personal, Key: "joined.go", Value: "1:0"})
			rig.must(bob, comms.SetFact{Room: personal, Key: "joined.tea", Value: "2:0"})
			rig.must(bob, comms.SetFact{Room: personal, Key: comms.FactRead, Value: "go:1"})
			root := rig.post(c.root, comms.SendMessage{Content: "question"})
			if c.key != "" {
				fill := strings.NewReplacer("ROOT", comms.Mark{Read: root}.String()).Replace
				rig.must(bob, comms.SetFact{Room: personal, Key: fill(c.key), Value: fill(c.value)})
			}
			m := comms.SendMessage{Content: c.text, Everyone: true}
			if c.shown != "" {
				m = threadReply(c.root, root, c.text)
				m.InThread = c.shown == "thread"
			}
			rig.post("ada", m)
			if c.want != "" {
				if got := awaitPush(t, rig.calls); got.Reason != c.want {
					t.Errorf("got %+v, want the reason %q", got, c.want)
				}
			}

			// The shard fans out messages in order, so any further request for ada's message precedes this one.
			cy := loginAccount(t, rig.addr, "cy")
			cy.join("tea", nil)
			cy.send(comms.SendMessage{Room: "tea", ID: "end", Content: "@everyone end", Everyone: true})
			if got := awaitPush(t, rig.calls); got.By != "cy" {
				t.Errorf("unexpected request %+v", got)
			}
			rig.flush()
			want := "cy in #tea: @everyone end"
			if c.want != "" {
				want = "ada in #go: " + c.text + "\n" + want
			}
			if got := awaitPush(t, rig.notifications); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestNoPushForAReplyThatWasSeen(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	bob, personal := loginAccount(t, rig.addr, "bob"), comms.PersonalRoom("bob")
	rig.must(bob, comms.SetFact{Room: personal, Key: "joined.go", Value: "1:0"})
	root := rig.post("cy", comms.SendMessage{Content: "@bob question"})
	awaitPush(t, rig.calls)
	reply := rig.post("ada", threadReply("cy", root, "answer"))
	call := awaitPush(t, rig.calls)
	for _, step := range []struct {
		key  string
		mark comms.Mark
		want int
	}{
		{comms.FactRead, comms.Mark{Read: reply, Unseen: comms.Spans{{reply, reply}}}, 1},
		{comms.FactSeen, comms.Mark{Read: reply, Unseen: comms.Spans{{1, root}}}, 0},
	} {
		rig.must(bob, comms.SetFact{Room: personal, Key: step.key, Value: comms.Marks{"go": step.mark}.String()})
		if got, err := rig.server.notifier.Revalidate(t.Context(), "bob", []comms.Call{call}); err != nil || len(got) != step.want {
			t.Errorf("with %s=%s: %d notifications (%v), want %d", step.key, step.mark, len(got), err, step.want)
		}
	}
}

func TestEditThatAddsAMentionPushes(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	loginAccount(t, rig.addr, "bob").join("go", nil)
	edit := comms.ChangeOf(rig.post("ada", comms.SendMessage{Content: "look"}), "@bob look")
	rig.must(loginAccount(t, rig.addr, "ada"), comms.SetFact{Room: "go", Key: edit.Key, Value: edit.Value})
	awaitPush(t, rig.calls)
	rig.flush()
	if got, want := awaitPush(t, rig.notifications), "ada in #go: @bob look"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEditThatAddsAMentionPushesInAConversation(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	ada, room := loginAccount(t, rig.addr, "ada"), comms.Conversation("ada", "bob")
	ada.join(room, nil)
	ada.send(comms.SendMessage{Room: room, ID: comms.NewSessionID(), Content: "thinking"})
	edit := comms.ChangeOf(ada.message().Seq, "@bob look")
	awaitPush(t, rig.calls)
	rig.must(loginAccount(t, rig.addr, "ada"), comms.SetFact{Room: room, Key: edit.Key, Value: edit.Value})
	if got := awaitPush(t, rig.calls); got.Reason != comms.ReasonMention || got.Edit == 0 {
		t.Errorf("got %+v, want a request for the edit's mention", got)
	}
}
