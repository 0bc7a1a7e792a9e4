package chat

import (
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// conversationWith returns a state whose active room has one message from eve.
func conversationWith(room, text string) *state.State {
	st := state.State{Page: state.PageChat, User: "olga"}
	for _, joined := range []string{"board~k3f9q2x7", comms.Conversation("olga", "bob"), room} {
		st = st.Open(joined).Apply(client.Joined{Room: joined})
	}
	st = st.Apply(client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: 1, User: "eve", ID: "x", Content: text}})
	return &st
}

func TestAdminReportNamesTheReportedMessage(t *testing.T) {
	direct := comms.Conversation("olga", "eve")
	for _, test := range []struct{ room, text, typed, want string }{
		{direct, "report: #go 7, mia: spam\nagain", "report", "report go 7"},
		{direct, "report: #board 7, mia: spam", "report", "report board~k3f9q2x7 7"},
		{direct, "report: #bob 7, bob: spam", "report", "report bob 7"},
		{direct, "report: #bob+olga 7, bob: spam", "report", "report"},
		{direct, "report: #go 7 block, mia: spam", "report", "report"},
		{direct, "report: #go 0, mia: spam", "report", "report"},
		{direct, "see report: #go 7, mia: spam", "report", "report"},
		{"general", "report: #go 7, mia: spam", "report", "report"},
		{direct, "report: #go 7, mia: spam", "report block", "report block"},
		{direct, "hello", "report #board #9 delete", "report board~k3f9q2x7 #9 delete"},
		{direct, "report: #go 7, mia: spam", "members board 9", "members board 9"},
	} {
		if got := completeReport(conversationWith(test.room, test.text), test.typed); got != test.want {
			t.Errorf("%q after %q: got %q, want %q", test.typed, test.text, got, test.want)
		}
	}
}

func FuzzAdminReportHasValidRoom(f *testing.F) {
	f.Add("go 7, mia: spam")
	f.Fuzz(func(t *testing.T, text string) {
		st := conversationWith(comms.Conversation("olga", "eve"), "report: #"+text)
		for _, l := range st.Current().Lines {
			report, ok := ParseReport(st, *l)
			if ok && (comms.CheckRoomName(report.Room) != nil || comms.RoomPeople(report.Room) != nil) {
				t.Errorf("got %+v", report)
			}
		}
	})
}

func TestAdminAuditUsesStandardTerms(t *testing.T) {
	for stored, want := range map[string]string{
		"block eve":                       "blocked eve",
		"recover bob":                     "recovered the account bob",
		"set the door to shut for 1 hour": "set the registration policy to closed for 1 hour",
		"invited 5 new people":            "created an invitation for 5 users",
		"took laptop off the name bob":    "revoked laptop of bob",
		"named the team block eve":        "named the team block eve",
		"archived the room in #go":        "archived #go",
		"changed the title in #go":        "changed the title of #go",
		"made bob an owner in #go":        "made bob an owner of #go",
		"claim bob":                       "registered the account bob",
		"signout bob":                     "changed the account bob (signout)",
		"banned eve in #go":               "banned eve in #go",

		"outcome unknown: let no guests speak in #go": "restricted posting to accounts in #go (outcome unknown)",
		"closed the room for ever in #go":             "permanently closed #go",
		"closed the room for ever in a private room":  "erased a deleted account's settings, or closed a private room",
	} {
		if got := RewordAudit(stored); got != want {
			t.Errorf("%q: got %q, want %q", stored, got, want)
		}
	}
}

func TestAdminPolicyNamesWhoCannotPost(t *testing.T) {
	for _, test := range []struct {
		stored  string
		private bool
		want    string
	}{
		{"", true, "Invited users can join and post"},
		{"shut", true, "Members can still post"},
		{"shut", false, "younger than 24 hours cannot post"},
		{"known young:600000", true, "younger than 10 minutes can read but cannot post"},
	} {
		if got := parsePolicy(test.stored).Effect(test.private); !strings.Contains(got, test.want) {
			t.Errorf("%q, private %t: got %q, want %q", test.stored, test.private, got, test.want)
		}
	}
}
