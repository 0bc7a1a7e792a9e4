package shard

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// post stores a message, by default in #go, and returns its sequence number.
func (rig *pushRig) post(user string, m comms.SendMessage) uint64 {
	rig.t.Helper()
	author := loginAccount(rig.t, rig.addr, user)
	m.Room, m.ID = cmp.Or(m.Room, "go"), comms.NewSessionID()
	author.join(m.Room, nil)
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
		isPushed   bool
	}{
		"ordinary":             {root: "cy", text: "hello"},
		"mention":              {root: "cy", text: "@bob look", isPushed: true},
		"mention, left":        {root: "cy", text: "@bob look", key: "joined.go", value: "left", isPushed: true},
		"mention, only read":   {root: "cy", text: "@bob look", key: "joined.go", isPushed: true},
		"mention before join":  {root: "cy", text: "@bob look", key: "joined.go", value: "1:99"},
		"name in code":         {root: "cy", text: "`@bob`"},
		"keyword":              {root: "cy", text: "an outage", isPushed: true},
		"keyword, left":        {root: "cy", text: "an outage", key: "joined.go", value: "left"},
		"always, other thread": {root: "cy", text: "yes", shown: "thread", key: "notify.go", value: "always"},
		"reply in the room":    {root: "bob", text: "yes", shown: "room", isPushed: true},
		"own thread":           {root: "bob", text: "yes", shown: "thread", isPushed: true},
		"unfollowed":           {root: "bob", text: "yes", shown: "thread", key: "follow.go.ROOT", value: "no:ROOT"},
		"unfollowed, mention":  {root: "bob", text: "@bob", shown: "thread", key: "follow.go.ROOT", value: "no:ROOT", isPushed: true},
		"followed":             {root: "cy", text: "yes", shown: "thread", key: "follow.go.ROOT", value: "yes:ROOT", isPushed: true},
		"other thread, all":    {root: "cy", text: "yes", shown: "thread", key: "notify.go", value: "all"},
		"own thread, left":     {root: "bob", text: "yes", shown: "thread", key: "joined.go", value: "left"},
		"reply not displayed":  {root: "bob", text: "yes", shown: "thread", key: "read", value: "go:99!ROOT-99", isPushed: true},
		"reply displayed":      {root: "bob", text: "yes", shown: "thread", key: "seen", value: "go:99!1-ROOT"},
		"@channel":             {root: "cy", text: "@channel lunch", isPushed: true},
		"@channel, muted":      {root: "cy", text: "@channel lunch", key: "notify.go", value: "none"},
		"@channel, left":       {root: "cy", text: "@channel lunch", key: "joined.go", value: "left"},
		"@channel, ignored":    {root: "cy", text: "@channel lunch", key: "ignore.ada", value: "yes"},
		"@channel and mention": {root: "cy", text: "@channel @bob", isPushed: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig := newPushRig(t)
			rig.must(loginOperator(t, rig.addr), comms.SetFact{Room: "go", Key: "role.ada", Value: comms.RoleMember})
			rig.set(attention.FactKeywords, `["outage"]`)
			root := rig.post(c.root, comms.SendMessage{Content: "question"})
			fill := strings.NewReplacer("ROOT", comms.Mark{Read: root}.String()).Replace
			rig.set(comms.FactRead, fill("go:ROOT"))
			if c.key != "" {
				rig.set(fill(c.key), fill(c.value))
			}
			m := comms.SendMessage{Content: c.text, Everyone: true}
			if c.shown != "" {
				m = threadReply(c.root, root, c.text)
				m.InThread = c.shown == "thread"
			}
			rig.post("ada", m)
			if c.isPushed {
				rig.expect("ada in #go: " + c.text)
			} else {
				rig.expect("")
			}
		})
	}
}

func TestLevelAlwaysPushesEveryMessage(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.set(comms.FactNotify+"go", attention.LevelAlways)
	rig.flush()
	for _, text := range []string{"first", "second"} {
		rig.send("bob", "go", "my own")
		rig.send("ada", "go", text)
		if got, want := awaitPush(t, rig.notifications), "ada in #go: "+text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMentionInAnUnknownRoomOfAPublicServerPushesNothing(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.send("ada", "tea", "@bob look")
	rig.expect("")
}

func TestEditThatAddsAMentionPushes(t *testing.T) {
	t.Parallel()
	for room, want := range map[string]string{"go": "ada in #go: @bob look", "ada+bob": "ada: @bob look"} {
		rig := newPushRig(t)
		seq := rig.send("ada", room, "look")
		rig.set(comms.FactRead, comms.Marks{room: {Read: seq}}.String())
		edit := comms.ChangeOf(seq, "@bob look")
		rig.must(loginAccount(t, rig.addr, "ada"), comms.SetFact{Room: room, Key: edit.Key, Value: edit.Value})
		rig.expect(want)
	}
}

func TestUserWithVeryManySettingsIsNotified(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.set(attention.FactKeywords, `["outage"]`)
	bob := loginAccount(t, rig.addr, "bob")
	for i := range 500 { // They do not fit into a request.
		key := fmt.Sprint(comms.FactJoined, "a-room-with-a-rather-long-name-", i)
		rig.must(bob, comms.SetFact{Room: comms.PersonalRoom("bob"), Key: key, Value: "2:0"})
	}
	rig.send("ada", "go", "an outage")
	rig.expect("ada in #go: an outage")
}

func TestChangedSettingsApplyToTheNextMessage(t *testing.T) {
	t.Parallel()
	rig := newPushRig(t)
	rig.expect("")
	rig.awaitProgress("bob+cy")
	for _, word := range []string{"outage", "release"} {
		rig.set(attention.FactKeywords, `["`+word+`"]`)
		rig.send("ada", "go", word)
		if got, want := awaitPush(t, rig.notifications), "ada in #go: "+word; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
