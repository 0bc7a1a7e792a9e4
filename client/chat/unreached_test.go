package chat

import (
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/people"
	"positivity-exchange/comms"
)

func TestSenderLearnsWhichMentionsReachNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const private = "board~k3f9q2x7"
		f := chattest.ServeInBubble(t, "go", private)
		f.Settings = []comms.Fact{
			{Key: "role.bob", Value: comms.RoleMember}, {Key: "role.eve", Value: comms.RoleBanned},
			{Key: comms.FactUntil + "eve", Value: "1"}, {Key: comms.FactStatus + "eve", Value: "banned member"},
		}
		f.Override = func(c comms.Command) comms.Event {
			if q, is := c.(comms.ListPeople); is {
				accounts := []comms.Profile{{User: "bob"}, {User: "cy"}, {User: "eve", External: true}, {User: "max", Blocked: true}}
				return comms.PeopleList{People: accounts, Inactive: []string{"nia"}, Tag: q.Tag}
			}
			return nil
		}
		ctx, s := f.Session(t)
		overlong := strings.Repeat("b", 99)
		for _, c := range []struct{ room, names, want string }{
			{"go", "bob cy", ""},
			{"go", "bbo bob", "no account is named @bbo, so that mention reaches nobody"},
			{"go", overlong, "no account is named @" + overlong + ", so that mention reaches nobody"},
			{"go", "bob eve", "external users cannot see public rooms, so your message does not reach eve"},
			{"go", "max nia", "your mention does not reach max, nia, who cannot read messages"},
			{private, "bob cy eve", "only members can see your message, so it does not reach cy, eve"},
		} {
			if got := describeUnreached(ctx, s, &people.Cache{}, c.room, strings.Fields(c.names)); got != c.want {
				t.Errorf("%s in %s: got %q, want %q", c.names, c.room, got, c.want)
			}
		}
	})
}
