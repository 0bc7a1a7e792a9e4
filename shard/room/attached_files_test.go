package room

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// submitLinked submits a step such as "af2<f1": connection a sends the ID f2 after the file f1. IDs with an f are files, and
// those with an r are replies.
func (s *scenario) submitLinked(step string) {
	if !s.entered[step[0]] {
		s.play(step[:1] + ">")
	}
	person := s.users[step[0]]
	id, after, _ := strings.Cut(step[1:], "<")
	text, fields := strings.Repeat(id, maxKeptText), comms.Fields("")
	if strings.Contains(id, "f") {
		fields = comms.File{Name: id, Size: 1, SHA256: strings.Repeat("0", 64)}.Fields()
	} else if to := (comms.Answer{User: "bob", Seq: 1}); strings.Contains(id, "r") {
		text, fields = to.Content(text), to.Fields()
	}
	rec := joinMessage(roomlog.Record{User: person.User, ID: id}, text, fields)
	s.room.Submit(&s.effects, person, rec, Attempt{AfterFile: after}, s.now.UnixNano())
}

// move reopens the room as its next owner does: from the handover if there is one, and otherwise from the log.
func (s *scenario) move() {
	handover, _ := s.room.Tail()
	past := InitialState{Head: s.room.Head(), Tail: MessagesFromHandover("go", handover)}
	if handover == nil {
		for _, rec := range s.log {
			past.Tail = append(past.Tail, &Message{Record: rec})
		}
	}
	s.room = Open("go", past, Limits{})
	clear(s.entered)
}

func TestRoomListsTheFilesOfAMessage(t *testing.T) {
	tenFiles, busy := "af1", ""
	for i := 2; i <= comms.MaxFiles; i++ {
		tenFiles += fmt.Sprintf(" af%d<f%d", i, i-1)
	}
	for i := range TailRecords + 1 {
		busy += fmt.Sprintf(" xc%d ", i)
	}
	for name, test := range map[string]struct{ steps, wantLast string }{
		"one batch":            {"af1 af2<f1 ac<f2", "c [1 2]"},
		"others in between":    {"af1 store xf2 af2<f1 store" + busy + "store ac<f2", "c [1 3]"},
		"no comment":           {"af1 af2<f1", "f2 [1]"},
		"another user's file":  {"xf1 ac<f1", "c []"},
		"no file":              {"ac1 ac<c1", "c []"},
		"an unknown file":      {"ac<f1", "c []"},
		"another thread":       {"af1 ar<f1", "r []"},
		"a second comment":     {"af1 ac1<f1 ac2<f1", "c2 []"},
		"a deleted file":       {"af1 store a#1: ac<f1", "c []"},
		"the most files":       {tenFiles + " ac<f10", "c [1 2 3 4 5 6 7 8 9 10]"},
		"one file more":        {tenFiles + " af11<f10 ac<f11", "c [11]"},
		"a storage failure":    {"af1 store ac<f1 batch refused ac<f1", "c [1]"},
		"a resend":             {"af1 ac<f1 store af1 ac<f1 ac", "c [1]"},
		"a move":               {"af1 af2<f1 store move af1 af2<f1 af3<f2 store move ac<f3", "c [1 2 3]"},
		"a late resend":        {"af1 ac<f1" + busy + "store ac<f1 xc", "c []"},
		"slow mode":            {"o=slow:30 store af1 af2<f1 af3<f2 af4<f3 ac<f4 ac2<f4", "c [2 3 4 5]"},
		"delayed by slow mode": {"o=slow:30 store ac0 af1 af2<f1 af3<f2 af4<f3 ac<f4 minute", "c [3 4 5 6]"},
	} {
		s := newScenario(t, Limits{})
		for step := range strings.FieldsSeq(test.steps + " store") {
			if strings.Contains("fcr", step[1:2]) {
				s.submitLinked(step)
			} else if step == "move" {
				s.move()
			} else {
				s.step(step)
			}
			s.applyEffects()
		}
		last := s.log[len(s.log)-1]
		if got := fmt.Sprint(last.ID, " ", last.Files()); got != test.wantLast {
			t.Errorf("%s: the last record is %s, want %s", name, got, test.wantLast)
		}
		if output := strings.Join(s.output, " "); strings.Contains(output, "!") {
			t.Errorf("%s: a record was rejected: %.200s", name, output)
		}
	}
}
