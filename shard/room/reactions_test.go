package room

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/poll"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

func TestWhoMayReact(t *testing.T) {
	said := roomlog.Record{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "bob", Content: "lunch?"}
	for name, test := range map[string]struct {
		facts   map[string]string
		message roomlog.Record
		who     Person
		code    string
	}{
		"anybody":                         {nil, said, Person{User: "ada", Key: "k"}, ""},
		"a guest":                         {nil, said, Person{User: "gus"}, ""},
		"a guest where guests are silent": {map[string]string{comms.FactGuests: "no"}, said, Person{User: "gus"}, comms.CodeNotAllowed},
		"a member there":                  {map[string]string{comms.FactGuests: "no", "role.gus": comms.RoleMember}, said, Person{User: "gus"}, ""},
		"who is banned":                   {map[string]string{"role.eve": comms.RoleBanned}, said, Person{User: "eve", Key: "k"}, comms.CodeNotAllowed},
		"to a deleted message":            {nil, said.WithText(""), Person{User: "ada", Key: "k"}, comms.CodeNotAllowed},
	} {
		t.Run(name, func(t *testing.T) {
			r := Open("go", InitialState{Info: roomlog.RoomInfo{Name: "go", Facts: test.facts}}, Limits{})
			record := roomlog.Record{Kind: roomlog.KindSet}
			fact := comms.Reaction{Seq: 1, Emoji: "👍"}.Fact()
			replaced, err := r.DecideChange(&test.who, fact, []roomlog.Record{test.message}, epoch, &record)
			if code := codeOf(err); code != test.code {
				t.Fatalf("refused with %q, want %q", code, test.code)
			}
			if test.code != "" {
				return
			}
			if to, reacts := record.Reaction(); !reacts || to != (comms.Reaction{Seq: 1, Emoji: "👍"}) || record.Words() != "reacted 👍 to bob's message" {
				t.Errorf("the record is %+v", record)
			}
			if len(replaced) != 1 || len(replaced[0].Reactions()) != 1 || replaced[0].Words() != "lunch?" || !roomlog.IsReactionOnly(append([]roomlog.Record{record}, replaced...)) {
				t.Errorf("the message becomes %+v", replaced)
			}
			if again, err := r.DecideChange(&test.who, fact, replaced, epoch, &record); again != nil || err != nil {
				t.Errorf("a second time: %+v, %v", again, err)
			}
		})
	}
}

func TestReactionsHaveLimits(t *testing.T) {
	testlevel.Sequential(t)
	r := Open("go", InitialState{}, Limits{})
	message, now := roomlog.Record{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "bob", Content: "lunch?"}, epoch
	react := func(user string, emoji rune, back bool) string {
		t.Helper()
		now = now.Add(time.Minute / MaxReactionsAMinute)
		replaced, err := r.DecideChange(&Person{User: user, Key: "k"}, comms.Reaction{Seq: 1, Emoji: string(emoji), Back: back}.Fact(), []roomlog.Record{message}, now, &roomlog.Record{})
		if len(replaced) > 0 {
			message = replaced[0]
		}
		return codeOf(err)
	}
	for i := range rune(comms.MaxEmoji) {
		if code := react("ada", '🍀'+i, false); code != "" {
			t.Fatalf("emoji %d: %s", i, code)
		}
	}
	if code := react("ada", '👍', false); code != comms.CodeTooMany {
		t.Errorf("one more emoji: %q", code)
	}
	for i := range comms.MaxReactions - comms.MaxEmoji {
		if code := react(fmt.Sprint("user-", i), '🍀', false); code != "" {
			t.Fatalf("reaction %d: %s", i, code)
		}
	}
	if code := react("bob", '🍀', false); code != comms.CodeTooMany {
		t.Errorf("one more reaction: %q", code)
	}
	if code := react("ada", '🍀', true); code != "" {
		t.Errorf("one is taken back: %q", code)
	}
	if code := react("bob", '🍀', false); code != "" {
		t.Errorf("there is space again: %q", code)
	}
	now = now.Truncate(time.Minute).Add(time.Minute)
	for i := range MaxReactionsAMinute + 1 {
		now = now.Add(-time.Minute / MaxReactionsAMinute) // cancels out the time that react adds
		if code := react("bob", '🍀', i%2 == 0); (code == "") != (i < MaxReactionsAMinute) {
			t.Errorf("reaction %d in a minute: %q", i+1, code)
		}
	}
}

// codeOf returns the protocol error code of err, or "" if err is nil.
func codeOf(err error) string {
	if err == nil {
		return ""
	}
	return comms.AsError(err).Code
}

func pollText(question string, answers ...string) string {
	return poll.Poll{Question: question, Answers: answers}.String()
}

func TestEditsCannotMoveVotes(t *testing.T) {
	lunch := pollText("Lunch?", "Pizza", "Sushi")
	for name, c := range map[string]struct{ before, after, code string }{
		"the question":            {lunch, pollText("Lunch today?", "Pizza", "Sushi"), ""},
		"an answer without votes": {lunch, pollText("Lunch?", "Pizza", "Soup"), comms.CodeNotAllowed},
		"a further answer":        {lunch, pollText("Lunch?", "Pizza", "Sushi", "Soup"), ""},
		"a deletion":              {lunch, "", ""},
		"an ordinary message":     {"tea", "coffee", ""},
		"a swap":                  {lunch, pollText("Lunch?", "Sushi", "Pizza"), comms.CodeNotAllowed},
		"ending the poll":         {lunch, "tea", comms.CodeNotAllowed},
		"starting a poll":         {"tea", lunch, comms.CodeNotAllowed},
	} {
		m := roomlog.Record{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "bob", Own: true, Content: c.before}
		m, _ = m.WithReaction(comms.Reaction{Seq: 1, Emoji: poll.Emoji(0)}, "ada", true, 2)
		r, bob := Open("go", InitialState{}, Limits{}), &Person{User: "bob", Key: "k"}
		_, err := r.DecideChange(bob, comms.ChangeOf(1, c.after), []roomlog.Record{m}, epoch, &roomlog.Record{})
		if codeOf(err) != c.code {
			t.Errorf("%s: got %v, want the code %q", name, err, c.code)
		}
	}
}

func TestOtherEmojiLeaveRoomForVotes(t *testing.T) {
	r, ada := Open("go", InitialState{}, Limits{}), &Person{User: "ada", Key: "k"}
	messages := []roomlog.Record{{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "bob", Content: pollText("?", "a", "b")}}
	react := func(emoji string) bool {
		replaced, err := r.DecideChange(ada, comms.Reaction{Seq: 1, Emoji: emoji}.Fact(), messages, epoch, &roomlog.Record{})
		copy(messages, replaced)
		return err == nil
	}
	for i := range rune(comms.MaxEmoji) {
		react(string('😀' + i))
	}
	if !react(poll.Emoji(0)) || !react(poll.Emoji(1)) {
		t.Errorf("a vote was rejected after %v", messages[0].Reactions())
	}
}
