package comms

import (
	"testing"

	"pgregory.net/rapid"
)

func TestSpansMatchMapModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s Spans
		want := map[uint64]bool{}
		for range rapid.IntRange(0, 30).Draw(t, "steps") {
			first := rapid.Uint64Range(1, 40).Draw(t, "first")
			last := first + rapid.Uint64Range(0, 9).Draw(t, "more")
			add := rapid.Bool().Draw(t, "add")
			before := append(Spans(nil), s...)
			changed := s.Remove(first, last)
			if add {
				changed = s.Add(first, last)
			}
			for i := range before {
				if before[i] != s[i] {
					t.Fatalf("the old set has changed from %v to %v", before, s)
				}
			}
			s = changed
			for seq := first; seq <= last; seq++ {
				want[seq] = add
			}
			lowest, n := uint64(0), 0
			for seq := uint64(1); seq <= 60; seq++ {
				if s.Overlaps(seq, seq) != want[seq] {
					t.Fatalf("%v has %d: %v", s, seq, !want[seq])
				}
				if want[seq] {
					if n++; lowest == 0 {
						lowest = seq
					}
				}
			}
			if s.Count(1, 60) != n || s.First() != lowest {
				t.Fatalf("%v: %d from %d on, want %d from %d on", s, s.Count(1, 60), s.First(), n, lowest)
			}
			for i := 1; i < len(s); i++ {
				if s[i][0] <= s[i-1][1]+1 {
					t.Fatalf("%v: two ranges touch", s)
				}
			}
		}
	})
}

// No member is lost: the gaps between the oldest ranges become part of the set.
func TestSpansMergeOldestRangesAtLimit(t *testing.T) {
	var s Spans
	for seq := uint64(1); seq < 1000; seq += 2 {
		s = s.Add(seq, seq)
	}
	if len(s) != maxSpans || s.First() != 1 || !s.Overlaps(999, 999) || s.Overlaps(998, 998) || !s.Overlaps(500, 500) {
		t.Errorf("%d ranges: %v", len(s), s)
	}
}
