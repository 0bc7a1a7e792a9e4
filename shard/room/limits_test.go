package room

import (
	"cmp"
	"fmt"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/resources/testkit/testlimit"
	"positivity-exchange/shard/roomlog"
)

// factSetter returns a function that applies ada's changes to a new room of hers, all at the same time.
func factSetter(name string) func(key, value string) error {
	past := InitialState{Info: roomlog.RoomInfo{Facts: map[string]string{"role.ada": comms.RoleOwner}}}
	r := Open(name, past, Limits{MessageRate: ratelimit.PerSecond(50, 5000)})
	return func(key, value string) error {
		_, err := r.DecideFact(&Person{User: "ada", Key: "k"}, comms.Fact{Key: key, Value: value}, true, epoch, &roomlog.Record{})
		if err == nil {
			r.facts.Set[key] = value
		}
		return err
	}
}

func TestStatedLimits(t *testing.T) {
	facts := func(room string, change func(set func(key, value string) error, i int) error) func(int) error {
		return func(n int) error {
			set := factSetter(room)
			return testlimit.Repeat(n, func(i int) error { return change(set, i) })
		}
	}
	changes := func(person *Person, change func(i int) comms.Fact) func(int) error {
		return func(n int) error {
			r := Open("go", InitialState{}, Limits{})
			message := roomlog.Record{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "ada", Own: true, Content: "lunch?"}
			return testlimit.Repeat(n, func(i int) error {
				_, err := r.DecideChange(person, change(i), []roomlog.Record{message}, epoch, &roomlog.Record{})
				return err
			})
		}
	}
	edit := func(i int) comms.Fact { return comms.ChangeOf(1, fmt.Sprint(i)) }
	ada, webhook := &Person{User: "ada", Key: "k"}, &Person{User: "ada", Key: "k", Webhook: true}
	testlimit.Check(t, []testlimit.Limit{
		{"edits", 240, "240 changes", changes(ada, edit)},
		{"edits by a webhook", 3000, "3000 changes", changes(webhook, edit)},
		{"reactions", 30, "30 reactions", changes(ada, func(int) comms.Fact { return comms.Reaction{Seq: 1, Emoji: "👍"}.Fact() })},
		{"bans besides the owner's role", 999, "1000 roles", facts("go", func(set func(key, value string) error, i int) error {
			return set(fmt.Sprint("role.u", i), comms.RoleBanned)
		})},
		{"changes at once", 1000, "1000 changes", facts("go", func(set func(key, value string) error, i int) error {
			return set(comms.FactTitle, fmt.Sprint(i))
		})},
		{"acknowledgements besides the first", 1001, "1000 changes", facts("@ada", func(set func(key, value string) error, i int) error {
			return set(comms.FactInbox+"go", fmt.Sprint(i))
		})},
		{"ignored users", 1000, "1000 settings", facts("@ada", func(set func(key, value string) error, i int) error {
			return set(fmt.Sprint(comms.FactIgnored, "u", i), "yes")
		})},
		{"rooms of a bot", 1000, "1000 rooms", facts("@ada", func(set func(key, value string) error, i int) error {
			room := []string{fmt.Sprint("r", i), comms.Conversation("ada", fmt.Sprint("u", i))}[i%2]
			entry := roomlist.Entry{Room: room, IsListed: true, Place: i + 1}.Fact()
			return cmp.Or(set(comms.FactInbox+room, "0"), set(entry.Key, entry.Value))
		})},
	})
}

func TestLeftRoomMakesSpaceInFullRoomList(t *testing.T) {
	f := Facts{Room: "@ada", Set: map[string]string{comms.FactJoined + "left": "left"}}
	for i := range roomlist.MaxRooms {
		f.Set[fmt.Sprint(comms.FactJoined, "r", i)] = "1:0"
	}
	for _, hasSpace := range []bool{false, true} {
		for _, room := range []string{"new", "left"} {
			fact, adds := f.Addition(comms.Call{Room: room, By: "bob"}, inviters{})
			if err := f.allowedToSet(&Person{User: "ada", Key: "k"}, fact, true); adds != hasSpace || (err == nil) != hasSpace {
				t.Errorf("%s, with space %t: a mention adds it: %t, joining: %v", room, hasSpace, adds, err)
			}
		}
		f.Set[comms.FactJoined+"r0"] = "left"
	}
}
