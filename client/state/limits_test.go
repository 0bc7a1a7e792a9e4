package state

import (
	"errors"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlimit"
)

func TestStatedLimits(t *testing.T) {
	testlimit.Check(t, []testlimit.Limit{
		{"unfolded lines of a bot's answer", 80, "folded", func(n int) error {
			var l Line
			l.Content, l.Fields = "x"+strings.Repeat("\nx", n-1), l.Fields.WithBot()
			if !l.StaysUnfolded() {
				return errors.New("folded")
			}
			return nil
		}},
		{"choices to follow a thread", 500, "forgets", func(n int) error {
			s := stateInRoom("go")
			for root := range uint64(n - 1) {
				s = s.WithFact(comms.ThreadChoice{Root: root + 1, Follows: true}.Fact("go"))
			}
			if len(s.FollowFacts("go", uint64(n), true)) > 1 {
				return errors.New("forgets one")
			}
			return nil
		}},
	})
}
