package room

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// registeredNames is a fake account directory.
type registeredNames []string

func (o registeredNames) Claimed(name string) bool { return slices.Contains(o, name) }

func TestGuestRecordsAreMarkedOnceNameIsRegistered(t *testing.T) {
	for _, kind := range []roomlog.Kind{roomlog.KindMessage, roomlog.KindTopic, roomlog.KindChanged} {
		for author, want := range map[roomlog.Record]bool{{User: "ada"}: true, {User: "ada", Own: true}: false, {User: "bob"}: false} {
			rec := author
			rec.Kind, rec.Seq, rec.Content = kind, 1, comms.JoinContent("tea", "")
			names := registeredNames{"ada"}
			if got := HistoryRecord(&rec, names).Taken; got != want {
				t.Errorf("%+v in a page: taken is %t", rec, got)
			}
			if event := string(AppendRecord(nil, &rec, names)); strings.Contains(event, `"taken":true`) != want {
				t.Errorf("%+v is told as %s", rec, event)
			}
		}
	}
}

// TestUnknownRecordKindsAreSentAsMessages covers records written by a newer version. Clients receive their fallback
// text and their extra fields.
func TestUnknownRecordKindsAreSentAsMessages(t *testing.T) {
	const fields = comms.Fields(`"kind":"poll","ends":5`)
	for content, want := range map[string]comms.UserMessage{
		comms.JoinContent("asks: lunch?", fields): {Room: "go", User: "ada", ID: "p", Content: "asks: lunch?", Fields: fields, Seq: 1},
		"not of that form":                        {Room: "go", User: "ada", ID: "p", Content: unreadableText, Seq: 1},
	} {
		rec := roomlog.Record{Room: "go", User: "ada", ID: "p", Kind: roomlog.KindTopic + 7, Content: content, Seq: 1}
		if got := string(AppendRecord(nil, &rec, registeredNames{})); got != string(comms.AppendMessage(nil, &want)) {
			t.Errorf("members get %s", got)
		}
		if got := HistoryRecord(&rec, registeredNames{}); got != want.Record() {
			t.Errorf("history has %+v", got)
		}
	}
}

func (registeredNames) IsBot(string) bool { return false }
