package tui

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// scene builds a conversation line by line.
type scene struct {
	st   state.State
	room string
	at   time.Time // time of the next message
}

// say adds a user's message, and returns its sequence number.
func (s *scene) say(user, text string) uint64 { return s.record(user, text, "") }

func (s *scene) record(user, text string, fields comms.Fields) uint64 {
	return s.recordAs("", user, text, fields)
}

// recordAs is like record, with the given message ID.
func (s *scene) recordAs(id, user, text string, fields comms.Fields) uint64 {
	m := testMessage(s.room, user, text, s.st.Room(s.room).Last+1)
	m.Mine, m.Time, m.Fields, m.ID = user == "ada", s.at.UnixMilli(), fields, cmp.Or(id, m.ID)
	s.st, s.at = seen(s.st.Apply(m)), s.at.Add(25*time.Second)
	return m.Seq
}

// scenes returns sample conversations for the golden files.
func scenes() map[string]state.State {
	told := map[string]state.State{}
	tell := func(name, room string, lines func(s *scene)) {
		s := &scene{st: chatState().Apply(client.Joined{Room: room, Users: []string{"ada", "bob", "zoe"}, Count: 3}).Open(room), room: room, at: noon.Add(time.Minute)}
		s.st = s.st.Update(room, func(r *state.Room) { r.Lines, r.Waiting, r.Last = nil, nil, 0 })
		lines(s)
		s.st.Now = s.at.Add(time.Minute)
		told[name] = s.st
	}
	tell("run", "general", func(s *scene) {
		s.say("bob", "good morning")
		for _, text := range []string{
			"The release is ready, but the notes are not, and nobody has looked at the list of known problems yet", "so please read it today",
			"I will be away from noon", "until Thursday", "- the table builder moves 13 partitions\n- the log is too long", "and one more thing", "the coffee machine works again", "that was all",
		} {
			s.say("zoe", text)
		}
	})
	tell("exchange", "general", func(s *scene) {
		s.say("zoe", "has anyone tried adding a shard while people talk?")
		s.say("bob", "yes: 13 of 271 partitions move on a join, and that is nearly the least there can be")
		s.say("build-frontend-east", "main is red: 3 of 1204 tests failed")
		s.at = s.at.Add(12 * time.Minute)
		s.say("zoe", "lovely")
		s.say("ada", "/me reads")
		s.say("ada", "on it")
	})
	tell("code", "general", func(s *scene) {
		s.say("bob", "this is all it takes:\n```go\nring.Add(\"s4\")\nfmt.Println(ring)\n```\nor so I think")
		s.say("bob", "try it")
	})
	tell("log", "general", func(s *scene) {
		s.say("zoe", strings.TrimSpace(strings.Repeat("14:20:00 s4 ring: moved partition 0 to s1\n", 200)))
		s.say("zoe", "does anybody see why?")
	})
	tell("parts", "general", func(s *scene) { // a log that is too long for one record
		s.say("bob", "what does it say?")
		log := strings.TrimSpace(strings.Repeat("14:20:00 s4 ring: moved partition 0 to s1\n", 6000))
		texts := parts.Cut("```\n" + log + "\n```")
		for i, text := range texts {
			s.recordAs(comms.Part{Of: "log", Number: i + 1, Count: len(texts)}.ID(), "zoe", text, "")
			if s.at = s.at.Add(-25 * time.Second); i == 3 {
				s.say("bob", "that is long")
			}
		}
		s.say("zoe", "does anybody see why?")
	})
	tell("deletions", "general", func(s *scene) {
		s.say("bob", "on my way")
		spam := []uint64{s.say("eve", "buy"), s.say("eve", "buy!"), s.say("eve", "BUY")}
		s.record("zoe", "deleted", comms.DeletionOf(spam...).Fields())
		s.say("bob", "thanks, zoe")
	})
	tell("reactions", "general", func(s *scene) {
		lunch := s.say("zoe", "lunch at twelve?")
		notes := s.say("bob", "the notes are done, and everything that was not clear in the first version is in a table now")
		yes := s.say("ada", "I am in")
		react := func(to uint64, emoji string, users ...string) {
			for _, user := range users {
				m := testMessage(s.room, user, "reacted "+emoji, s.st.Room(s.room).Last+1)
				m.Fields = comms.Reaction{Seq: to, Emoji: emoji}.Fact().Fields()
				s.st = seen(s.st.Apply(m))
			}
		}
		react(lunch, "👍", "bob", "ada")
		react(notes, "🎉", "ada", "zoe", "build-frontend-east")
		react(notes, "👀", "mia", "ruslan", "margaret", "eve")
		react(yes, "❤", "zoe")
		s.say("zoe", "see you there")
	})
	tell("board", "board~k3f9q2x7", func(s *scene) {
		s.say("bob", "the salaries for next year are in the list")
		s.say("bob", "do not pass them on")
	})
	return told
}

// TestScenes compares conversations with golden files, at several window sizes and in colour.
func TestScenes(t *testing.T) {
	for name, st := range scenes() {
		var screens strings.Builder
		for _, size := range [][2]int{{40, 10}, {44, 22}, {80, 24}, {119, 20}, {120, 20}, {180, 20}, {200, 20}} {
			a, s := newTestApp(t, size[0], size[1], st)
			a.draw()
			fmt.Fprintf(&screens, "%d x %d\n%s\n", size[0], size[1], dump(s))
			s.Fini()
		}
		golden(t, "testdata/scene-"+name+".txt", screens.String())
		comparePictures(t, "scene-"+name, st, 80, 20)
	}
}
