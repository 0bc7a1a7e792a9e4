package attention

import (
	"testing"

	"positivity-exchange/comms"
)

func TestMentionsOnPublicAndPrivateServers(t *testing.T) {
	for _, c := range []struct {
		text            string
		public, private bool
	}{
		{"@will look", true, true},
		{"ask @Will.", true, true},
		{"@ada/@will", true, true},
		{"＠willさん", true, true},
		{"> @will wrote", true, true},
		{"Will: look", true, true},
		{"will, look", true, true},
		{"I will look", true, false},
		{"will do", true, false},
		{"yes, will: look", true, false},
		{"[@will](https://example.org)", true, false},
		{"it`s for @will, it`s urgent", true, true},
		{"type ``` and ask @will", true, true},
		{"``a ` @will``", false, false},
		{"`@will`", false, false},
		{"```\n@will\n```", false, false},
		{"will://example.org", false, false},
		{"@william will@example.org", false, false},
		{"the deploy failed", true, true},
	} {
		for isPrivate, want := range map[bool]bool{false: c.public, true: c.private} {
			reader := Reader{User: "will", Words: []string{"deploy"}, IsPrivateServer: isPrivate}
			if got := reader.IsMentionedIn(c.text); got != want {
				t.Errorf("%q, private server %v: got %v, want %v", c.text, isPrivate, got, want)
			}
		}
	}
}

func TestWebhookMentionsItsCreator(t *testing.T) {
	for id, want := range map[string]string{
		comms.NewIDSource().Next(): "",
		comms.NewSessionID():       "",
		WebhookPrefix + "x":        comms.ReasonMention,
		DeliveryPrefix + "x..1of2": comms.ReasonMention,
		AlertPrefix + "group.key":  comms.ReasonMention,
	} {
		rec := comms.Record{Kind: comms.KindMessage, User: "ada", ID: id, Content: "@ada the build failed"}
		if got := (Reader{User: "ada"}).Reason(rec, false); got != want {
			t.Errorf("ID %s: got reason %q, want %q", id, got, want)
		}
	}
}
