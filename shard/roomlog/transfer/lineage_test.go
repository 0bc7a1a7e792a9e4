package transfer

import (
	"testing"

	"positivity-exchange/shard/roomlog"
)

func TestContinuesIgnoresDates(t *testing.T) {
	export := func(first uint64, epochs ...uint64) Contents {
		c := Contents{marks: map[historyMark]bool{}, ends: map[string]roomEnd{}}
		for i, epoch := range epochs {
			seq := first + uint64(i)
			c.add(0, &roomlog.Record{Room: "go", Seq: seq, Epoch: minTimeEpoch + epoch, Time: 100 - int64(seq)})
		}
		return c
	}
	for name, test := range map[string]struct {
		other Contents
		want  bool
	}{
		"equal":           {export(1, 1, 2), false},
		"shorter":         {export(1, 1), false},
		"longer":          {export(1, 1, 2, 3), true},
		"after retention": {export(5, 3), true},
		"a longer fork":   {export(1, 1, 3, 3), false},
	} {
		if got := test.other.Continues(export(1, 1, 2)); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
