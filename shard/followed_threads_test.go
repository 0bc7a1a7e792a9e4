package shard

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestFollowedThreadsAreListedByNewestReply(t *testing.T) {
	for _, c := range []struct {
		name, log, want string
		setting         comms.Fact
	}{
		{name: "no replies", log: "ada q"},
		{name: "another user's", log: "bob q|eve >>1 a"},
		{name: "started", log: "ada q|bob >>1 a|eve >2 b", want: "q…b(2)"},
		{name: "wrote in, and mentioned in", log: "bob q|bob r|ada >>1 a|eve >>2 @ada|eve >>1 b", want: "q…b(2) r…@ada(1)"},
		{name: "followed", log: "bob q|eve >>1 a", want: "q…a(1)",
			setting: comms.ThreadChoice{Root: 1, After: 2, Follows: true}.Fact("go")},
		{name: "unfollowed", log: "ada q|eve >>1 a", setting: comms.ThreadChoice{Root: 1, After: 2}.Fact("go")},
		{name: "edited and deleted", log: "ada q|bob >>1 a|bob >>1 b|bob =3|ada =1 new", want: "new…a(1)"},
		{name: "deleted root", log: "ada q|bob >>1 a|ada =1", want: "…a(1)"},
		{name: "ignored user", log: "ada q|bob >>1 a|eve >>1 b", want: "q…a(1)",
			setting: comms.Fact{Key: comms.FactIgnored + "eve", Value: "yes"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			addr := serveTeam(t)
			play(t, addr, "go", strings.Split(c.log, "|")...)
			ada := loginAccount(t, addr, "ada")
			if c.setting.Key != "" {
				loginAccount(t, addr, "ada").join("@ada", nil)
				ada.ask(comms.SetFact{Room: "@ada", Key: c.setting.Key, Value: c.setting.Value})
			}
			var got []string
			for q := (comms.SearchRoom{Room: "go", Text: " #", Followed: true, Limit: 1}); q.Before != 1; {
				page := ada.ask(q).(comms.SearchPage)
				for _, thread := range page.Followed {
					got = append(got, fmt.Sprintf("%s…%s(%d)", thread.Root.Content, thread.Newest.Content, thread.Replies))
				}
				q.Before = page.From
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
