package comms

import (
	"testing"

	"pgregory.net/rapid"
)

// shows reports whether the mark records message seq as displayed.
func (m Mark) shows(seq uint64) bool { return seq <= m.Read && !m.Unseen.Overlaps(seq, seq) }

// drawMark generates a mark for a room of 30 messages, which cannot exceed the range limit of Spans.
func drawMark(t *rapid.T) Mark {
	m := Mark{Read: rapid.Uint64Range(0, 30).Draw(t, "read")}
	for seq := uint64(1); seq <= m.Read; seq++ {
		if rapid.Bool().Draw(t, "unseen") {
			m.Unseen = m.Unseen.Add(seq, seq)
		}
	}
	return m
}

// A mark also covers any mark that adds nothing to it.
func TestMergedMarkIsUnionOfMarks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawMark(t), drawMark(t)
		both, covers := a.With(b), b.Read <= a.Read
		for seq := uint64(1); seq <= 31; seq++ {
			if both.shows(seq) != (a.shows(seq) || b.shows(seq)) {
				t.Fatalf("%v with %v is %v, which is wrong about %d", a, b, both, seq)
			}
			covers = covers && (a.shows(seq) || !b.shows(seq))
		}
		if a.Covers(b) != covers || !both.Covers(a) || !both.Covers(b) {
			t.Fatalf("%v covers %v: %v; both are %v", a, b, a.Covers(b), both)
		}
	})
}

// Otherwise a client would send the same mark forever.
func TestMergedMarkCoversMarkWithTooManyRanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var told Mark
		for range 5 {
			m := Mark{Read: rapid.Uint64Range(1, 1000).Draw(t, "read")}
			step := rapid.Uint64Range(2, 5).Draw(t, "step")
			for seq := rapid.Uint64Range(1, 5).Draw(t, "first"); seq <= m.Read; seq += step {
				m.Unseen = m.Unseen.Add(seq, seq)
			}
			if told = told.With(m); !told.Covers(m) {
				t.Fatalf("%v is not covered by the merged mark %v", m, told)
			}
		}
	})
}
