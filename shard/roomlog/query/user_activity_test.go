package query_test

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/query"
)

// logWith returns a log whose partition 0 has one room. The first record is its creation.
func logWith(t *testing.T, room string, records ...roomlog.Record) roomlog.Log {
	t.Helper()
	log := memlog.NewStore().Open()
	for i := range records {
		records[i].Room, records[i].Seq = room, uint64(i)
	}
	own, err := log.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Boot: "b"})
	if err == nil {
		err = log.Append(t.Context(), 0, own.Epoch, records)
	}
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func activityOf(t *testing.T, log roomlog.Log, user string, since time.Time) (found query.UserActivity) {
	t.Helper()
	if err := query.FindUserActivity(t.Context(), log, 0, func(name string) bool { return name == user }, since, func(d query.UserActivity) { found = d }); err != nil {
		t.Fatal(err)
	}
	return found
}

func messageAt(user, text string, at time.Time) roomlog.Record {
	return roomlog.Record{Kind: roomlog.KindMessage, User: user, Content: text, Time: at.UnixMilli()}
}

func TestSearchesByTimeLookPastMisdatedRecords(t *testing.T) {
	now := time.Now()
	since, old, unset, ahead := now.Add(-time.Minute), now.Add(-time.Hour), time.UnixMilli(9), now.AddDate(1, 0, 0)
	log := logWith(t, "go", roomlog.Record{},
		messageAt("eve", "1", ahead), messageAt("eve", "2", old), messageAt("eve", "3", now), messageAt("bob", "4", old),
		messageAt("eve", "spam 5", now), messageAt("eve", "6", unset), messageAt("eve", "7", ahead), messageAt("eve", "8", now))
	if got, want := activityOf(t, log, "eve", since).Messages, []uint64{8, 7, 6, 5, 3}; !slices.Equal(got, want) {
		t.Errorf("raid clean-up finds %v, want %v", got, want)
	}
}

// An export from an earlier version does not name a room's creator, and importing it stores the newest topic as the
// initial one.
func TestTopicAuthorsFromOldExport(t *testing.T) {
	now := time.Now()
	made := roomlog.Record{Kind: roomlog.KindSet, User: "ada", Time: now.UnixMilli(), Content: roomlog.SetContent(roomlog.RoomCreatedText, comms.Fact{Key: "role.ada", Value: comms.RoleOwner})}
	log := logWith(t, "go", roomlog.Record{Content: "ada's"}, made)
	if d := activityOf(t, log, "ada", now.Add(-time.Hour)); !d.HasInitialTopic || !d.SoleAuthor {
		t.Errorf("of the creator: %+v", d)
	}
	if said, err := query.FindUserData(t.Context(), log, 1, "ada", comms.Place{}); err != nil || len(said.Records) == 0 || said.Records[0].Content != "ada's" {
		t.Errorf("her export has %+v, %v", said.Records, err)
	}
	log = logWith(t, "go", roomlog.Record{Content: "bob's"}, made, roomlog.Record{Kind: roomlog.KindTopic, User: "bob", Content: "bob's", Time: now.UnixMilli()})
	if ada, bob := activityOf(t, log, "ada", time.Time{}), activityOf(t, log, "bob", time.Time{}); ada.HasInitialTopic || !bob.HasInitialTopic || bob.SoleAuthor {
		t.Errorf("the copy of bob's topic: %+v of ada, %+v of bob", ada, bob)
	}
}

func TestReportsThatQuoteAUser(t *testing.T) {
	for text, want := range map[string]bool{
		"report: #go 7, ada: text\nwhy":              true,
		"report: #mia 2, mia: report: #go 7, ada: x": true,
		"report: #go 7, adam: text":                  false,
		"report: #go 7, bob: ada: text":              false,
		"see report: #go 7, ada: text":               false,
	} {
		log := logWith(t, "bob+mia", roomlog.Record{}, messageAt("mia", text, time.Now()))
		if got := len(activityOf(t, log, "ada", time.Time{}).Reports) > 0; got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func TestUserDataOmitsReportedText(t *testing.T) {
	report := roomlog.Record{Kind: roomlog.KindMessage, User: "ada", ID: "a", Content: "report: #go 7, eve: two\nlines\nspam"}
	log := logWith(t, "ada+olga", roomlog.Record{Kind: roomlog.KindCreated, User: "ada"}, report)
	found, err := query.FindUserData(t.Context(), log, 1, "ada", comms.Place{Room: "ada+olga", Seq: 1})
	if want := "report: #go 7, eve: …"; err != nil || len(found.Records) != 1 || found.Records[0].Content != want {
		t.Errorf("got %+v, %v; want one record with %q", found.Records, err, want)
	}
}
