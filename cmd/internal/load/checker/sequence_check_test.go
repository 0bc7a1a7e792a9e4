package checker

import "testing"

func TestStream(t *testing.T) {
	for name, test := range map[string]struct {
		numbers []uint64
		want    Tally
	}{
		"in order":                {[]uint64{1, 2, 3, 4}, Tally{}},
		"lost":                    {[]uint64{1, 2, 4}, Tally{Lost: 1}},
		"the first lost":          {[]uint64{2, 3, 4}, Tally{Lost: 1}},
		"doubled":                 {[]uint64{1, 2, 2, 3, 4}, Tally{Doubled: 1}},
		"swapped":                 {[]uint64{1, 3, 2, 4}, Tally{OutOfOrder: 1}},
		"overtaken, then doubled": {[]uint64{1, 3, 2, 2, 4}, Tally{OutOfOrder: 1, Doubled: 1}},
	} {
		var got Tally
		s := From(1)
		for _, n := range test.numbers {
			s.Take(n, &got)
		}
		if got != test.want || s.Last() != 4 {
			t.Errorf("%s: got %+v up to %d, want %+v", name, got, s.Last(), test.want)
		}
	}
	var got Tally
	var s Stream
	if s.Take(7, &got) != Next || s.Take(8, &got) != Next || got != (Tally{}) {
		t.Errorf("a late joiner was counted as missing messages: %+v", got)
	}
}

func TestOrder(t *testing.T) {
	for name, test := range map[string]struct {
		puts [][2]int // message number and sequence number
		want Tally
	}{
		"in order":              {[][2]int{{1, 10}, {2, 11}, {3, 20}}, Tally{}},
		"later ones first":      {[][2]int{{3, 20}, {1, 10}, {2, 11}}, Tally{}},
		"swapped":               {[][2]int{{1, 10}, {2, 20}, {3, 11}}, Tally{OutOfOrder: 1}},
		"one under two numbers": {[][2]int{{1, 10}, {1, 11}, {2, 20}}, Tally{Doubled: 1}},
	} {
		var got Tally
		var o Order
		for _, put := range test.puts {
			o.Put(put[0], uint64(put[1]), &got)
		}
		if got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}
