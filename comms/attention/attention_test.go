package attention

import (
	"testing"

	"positivity-exchange/comms"
)

func message(seq uint64, user, text string) comms.Record {
	return comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: "x.1", Content: text}
}

// reply returns a reply to message 1, which target wrote.
func reply(seq uint64, user, target, text string) comms.Record {
	to := comms.Answer{User: target, Seq: 1}
	rec := message(seq, user, to.Content(text))
	rec.Fields = to.Fields()
	return rec
}

func inThread(rec comms.Record) comms.Record {
	rec.Fields = rec.Fields.WithInThread()
	return rec
}

// setting returns the record of a setting, with a text that names ada.
func setting(fact comms.Fact) comms.Record {
	rec := message(2, "bob", "changed something for @ada")
	rec.Fields = fact.Fields()
	return rec
}

func TestNewsAndReasons(t *testing.T) {
	topic, everyone, laterPart := message(2, "bob", "@ada"), message(2, "bob", "@channel"), message(2, "bob", "more")
	topic.Kind, everyone.Fields, laterPart.ID = comms.KindTopic, everyone.Fields.WithEveryone(), "x..2of2"
	invitation := setting(comms.Fact{Key: comms.FactRole + "ada", Value: comms.RoleMember})
	for _, c := range []struct {
		name             string
		rec              comms.Record
		isDirect, isNews bool
		reason           string
	}{
		{"message", message(2, "bob", "hi"), false, true, ""},
		{"own message", message(2, "ada", "@ada"), false, false, ""},
		{"ignored user", message(2, "eve", "@ada"), true, false, ""},
		{"deleted", message(2, "bob", "@ada").WithText(""), true, false, ""},
		{"mention", message(2, "bob", "@ada"), false, true, comms.ReasonMention},
		{"topic", topic, false, false, ""},
		{"pin", setting(comms.Fact{Key: "pin.1", Value: "yes"}), true, false, ""},
		{"invitation", invitation, false, false, comms.ReasonMention},
		{"membership of a group", invitation, true, false, ""},
		{"another user's role", setting(comms.Fact{Key: comms.FactRole + "kim", Value: comms.RoleMember}), false, false, ""},
		{"@channel", everyone, false, true, comms.ReasonEveryone},
		{"direct", message(2, "bob", "hi"), true, true, comms.ReasonDirect},
		{"later part", laterPart, true, false, ""},
		{"reply", reply(2, "bob", "ada", "hi"), false, true, comms.ReasonReply},
		{"reply to another user", reply(2, "bob", "kim", "hi"), false, true, ""},
		{"reply in a thread", inThread(reply(2, "bob", "ada", "hi")), false, false, ""},
		{"mention in a thread", inThread(reply(2, "bob", "kim", "@ada")), false, false, comms.ReasonMention},
	} {
		ada := Reader{User: "ada", Ignored: []string{"eve"}}
		if got := ada.IsNews(c.rec); got != c.isNews {
			t.Errorf("%s: IsNews is %v, want %v", c.name, got, c.isNews)
		}
		if got := ada.Reason(c.rec, c.isDirect); got != c.reason {
			t.Errorf("%s: got the reason %q, want %q", c.name, got, c.reason)
		}
	}
}

func TestFollowing(t *testing.T) {
	follow, unfollow := comms.ThreadChoice{Root: 1, After: 2, Follows: true}, comms.ThreadChoice{Root: 1, After: 2}
	for _, c := range []struct {
		thread string // a message by ada (a), by bob (b), or by bob that mentions ada (@)
		choice comms.ThreadChoice
		want   string // x for a message that addresses ada, and then for the next one
	}{
		{"bbb", comms.ThreadChoice{}, "...."},
		{"abb", comms.ThreadChoice{}, ".xxx"},
		{"bbab", comms.ThreadChoice{}, "...xx"},
		{"b@b", comms.ThreadChoice{}, "..xx"},
		{"bb", follow, "..x"},
		{"bbb", follow, "..xx"},
		{"abb", follow, ".xxx"},
		{"ab", unfollow, "..."},
		{"abbab", unfollow, "....xx"},
		{"ab@b", unfollow, "...xx"},
	} {
		following, got, marks := Reader{User: "ada"}.Following(c.choice), "", map[bool]string{false: ".", true: "x"}
		for i, kind := range c.thread {
			user := map[rune]string{'a': "ada", 'b': "bob", '@': "bob"}[kind]
			got += marks[following.Add(message(uint64(i+1), user, string(kind)+"ada"))]
		}
		if got += marks[following.IsOn()]; got != c.want {
			t.Errorf("%s, %+v: got %s, want %s", c.thread, c.choice, got, c.want)
		}
	}
}

func TestWebhookUnderTheReadersNameStartsHerThread(t *testing.T) {
	root, following := message(1, "ada", "the build failed"), Reader{User: "ada"}.Following(comms.ThreadChoice{})
	root.ID = WebhookPrefix + "x"
	following.Add(root)
	if !following.Add(inThread(reply(2, "bob", "ada", "sorry"))) {
		t.Error("the reply does not address her")
	}
}
