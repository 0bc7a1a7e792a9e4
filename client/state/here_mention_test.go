package state

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestWithHere(t *testing.T) {
	for text, want := range map[string]bool{
		"@here": true, "lunch, @HERE?": true, "(@here)": true, "ping @here.": true,
		"come here": false, "@hereford": false, "me@here": false, "`@here`": false, "https://x.org/@here": false,
	} {
		if got := WithHere(client.Pending{Room: "go", Content: text}).Here; got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
	if WithHere(client.Pending{Room: "go", Content: "@here", Kind: comms.KindTopic}).Here || WithHere(client.Pending{Room: comms.Conversation("ada", "bob"), Content: "@here"}).Here {
		t.Error("a topic or a direct message is an @here")
	}
}

func TestHereIsMentionOnlyLiveAndUnmuted(t *testing.T) {
	for _, c := range []struct {
		fields   comms.Fields
		level    string
		age      time.Duration
		mentions int
	}{
		{`"here":true`, NotifyMentions, 0, 1}, {`"here":true`, NotifyNone, 0, 0}, {`"here":true`, "", time.Hour, 0}, {"", "", 0, 0},
	} {
		s := stateInRoom("go").Apply(client.Joined{Room: "tea"}).Update("tea", func(r *Room) { r.Level = c.level })
		m := textMessage("tea", "bob", "@here hi", 1)
		m.Fields, m.Time = c.fields, s.Now.Add(-c.age).UnixMilli()
		s.Now, s.ClockOffset = s.Now.Add(time.Hour), -time.Hour // The device's clock does not matter.
		if got := s.Apply(m).Room("tea").Mentions(); got != c.mentions {
			t.Errorf("%+v: %d mentions", c, got)
		}
	}
}

func TestMentionListIncludesHere(t *testing.T) {
	var log []comms.Record
	for i, text := range []string{"ada: look", "@here drill", "@here as text", "@here ada"} {
		log = append(log, textMessage("go", "bob", text, uint64(i+1)).Record)
	}
	log[1].Fields, log[3].Fields = log[1].Fields.WithHere(), log[3].Fields.WithHere()
	search := State{User: "ada"}.Find(Query{ForUser: true}, []string{"go"})
	for part := search.Next(); part != nil; part = search.Next() {
		search.Take(part, searchPage(log, part.Request(10, 0), 10))
	}
	var found []uint64
	for _, m := range search.Found {
		found = append(found, m.Seq)
	}
	slices.Sort(found)
	if want := []uint64{1, 2, 4}; !slices.Equal(found, want) {
		t.Errorf("found %v, want %v", found, want)
	}
}
