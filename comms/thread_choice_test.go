package comms

import "testing"

func FuzzThreadChoice(f *testing.F) {
	f.Add("follow.go.4", "yes:30")
	f.Add("follow.board~k3f9q2x7.4", "no:0")
	f.Add("follow.go.04", "yes:+30")
	f.Add("follow.go.0", "no:9007199254740992")
	f.Add("follow..", "")
	f.Fuzz(func(t *testing.T, key, value string) {
		fact := Fact{Key: key, Value: value}
		room, choice, ok := fact.ThreadChoice()
		if !ok {
			return
		}
		if err := checkFactInRoom("@ada", fact); err != nil {
			t.Errorf("%+v is a choice, but is rejected: %v", fact, err)
		}
		if err := checkFactInRoom("@ada", Fact{Key: key}); err != nil {
			t.Errorf("%+v cannot be removed: %v", fact, err)
		}
		if got := choice.Fact(room); got != fact || choice.Root > MaxSeq || choice.After > MaxSeq {
			t.Errorf("%+v is parsed as %+v, and stored as %+v", fact, choice, got)
		}
	})
}
