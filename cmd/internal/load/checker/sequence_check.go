package checker

// Tally counts messages sent and received.
type Tally struct {
	Sent         int64 `json:"sent"`
	Acknowledged int64 `json:"acknowledged"`
	Delivered    int64 `json:"delivered"`
	Lost         int64 `json:"lost"` // messages that never arrived, although later ones did
	Doubled      int64 `json:"doubled"`
	OutOfOrder   int64 `json:"out_of_order"`
	Altered      int64 `json:"altered"`
	Foreign      int64 `json:"foreign"` // messages from users outside the test; not counted in Delivered
}

// Wrong returns how many messages were lost, duplicated, reordered or altered.
func (t *Tally) Wrong() int64 { return t.Lost + t.Doubled + t.OutOfOrder + t.Altered }

// Verdict classifies a message relative to those already seen.
type Verdict int

// The classifications. All except Next are errors.
const (
	Next  Verdict = iota // the message directly follows the previous one
	Early                // earlier messages are missing
	Late                 // later messages arrived first
	Again                // the message is a duplicate
)

// Stream checks that a reader receives consecutively numbered messages. The zero Stream starts at the first message
// that arrives.
type Stream struct {
	next      uint64              // the next expected message number; 0 accepts any
	overtaken map[uint64]struct{} // skipped numbers that have not arrived yet
}

// From returns a stream whose first message has the number n.
func From(n uint64) Stream { return Stream{next: n} }

// Begun reports whether the stream expects a particular message number next. A zero Stream does not until its first
// message arrives.
func (s *Stream) Begun() bool { return s.next > 0 }

// Last returns the highest number received.
func (s *Stream) Last() uint64 { return max(s.next, 1) - 1 }

// Take records the arrival of message n. Skipped messages count as lost until they arrive.
func (s *Stream) Take(n uint64, t *Tally) Verdict {
	switch {
	case n == s.next || s.next == 0:
		s.next = n + 1
		return Next
	case n > s.next:
		t.Lost += int64(n - s.next)
		if s.overtaken == nil {
			s.overtaken = map[uint64]struct{}{}
		}
		for i := range min(n-s.next, 1<<16) {
			s.overtaken[s.next+i] = struct{}{}
		}
		s.next = n + 1
		return Early
	}
	if _, overtaken := s.overtaken[n]; overtaken {
		delete(s.overtaken, n)
		t.Lost--
		t.OutOfOrder++
		return Late
	}
	t.Doubled++
	return Again
}

// Order holds the room sequences of one sender's messages. The sequence of message n is at index n-1, and is 0 while
// unknown.
type Order []uint64

// Put records that message n has the sequence seq. Calls may come in any order, because a reader that joined late may
// be ahead of the others.
func (o *Order) Put(n int, seq uint64, t *Tally) Verdict {
	for len(*o) < n {
		*o = append(*o, 0)
	}
	seqs := *o
	if seqs[n-1] != 0 {
		t.Doubled++
		return Again
	}
	seqs[n-1] = seq
	before, after := n-2, n // indexes that move outwards to the nearest messages with known sequences
	for before >= 0 && seqs[before] == 0 {
		before--
	}
	for after < len(seqs) && seqs[after] == 0 {
		after++
	}
	if before >= 0 && seqs[before] > seq || after < len(seqs) && seqs[after] < seq {
		t.OutOfOrder++
		return Late
	}
	return Next
}
