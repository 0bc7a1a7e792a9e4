package state

import (
	"encoding/json"
	"reflect"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The first releases saved no "kind" field.
func TestPendingTopicIsReadFromOlderStateFiles(t *testing.T) {
	const earlier = `{"user":"ada","outbox":[{"room":"go","id":"1","text":"Tea","seen":4,"topic":true},{"room":"go","id":"2","text":"hi","seen":4}]}`
	var saved Saved
	if err := json.Unmarshal([]byte(earlier), &saved); err != nil {
		t.Fatal(err)
	}
	s := State{Now: noon}.Restore(saved)
	want := []client.Pending{
		{Room: "go", ID: "1", Content: "Tea", Seen: 4, Kind: comms.KindTopic},
		{Room: "go", ID: "2", Content: "hi", Seen: 4, Kind: comms.KindMessage},
	}
	restored := func(s State) (got []client.Pending) {
		for _, l := range s.Room("go").Unposted() {
			got = append(got, l.Pending("go"))
		}
		return got
	}
	if got := restored(s); !reflect.DeepEqual(got, want) {
		t.Errorf("of an earlier version\n%+v\nwant\n%+v", got, want)
	}
	file, err := json.Marshal(s.Save())
	if err != nil {
		t.Fatal(err)
	}
	var again Saved
	if err := json.Unmarshal(file, &again); err != nil {
		t.Fatal(err)
	}
	if got := restored(State{Now: noon}.Restore(again)); !reflect.DeepEqual(got, want) {
		t.Errorf("of this version\n%+v\nwant\n%+v", got, want)
	}
}

// The record counts as a message and is cached with its fields.
func TestUnknownRecordKindIsShownAsText(t *testing.T) {
	poll := textMessage("go", "bob", "ada: tea or coffee?", 1)
	poll.Fields = `"kind":"poll","ends":5`
	s := stateInRoom("go").Open("tea").Apply(poll)
	if r := s.Room("go"); r.Mentions() != 1 || r.Lines[0].DisplayText() != "ada: tea or coffee?" {
		t.Errorf("%d mentions, %q", r.Mentions(), r.Lines[0].DisplayText())
	}
	records := s.Room("go").Records(10)
	file, err := json.Marshal(records)
	if err != nil {
		t.Fatal(err)
	}
	var again []comms.Record
	if err := json.Unmarshal(file, &again); err != nil || !reflect.DeepEqual(again, []comms.Record{poll.Record}) {
		t.Errorf("kept is %+v, %v", again, err)
	}
}
