package comms

import (
	"cmp"
	"slices"
)

// maxSpans is the maximum number of ranges that Add, Remove and Common return. Beyond it, the two closest ranges are
// merged, including the gap between them. Union, Without and Within have no limit.
const maxSpans = 64

// Spans is a set of sequence numbers, stored as ascending ranges. It is immutable: Add and Remove return a new set.
type Spans []Span

// Span is an inclusive range of sequence numbers.
type Span [2]uint64

// Add returns the set with the sequence numbers from first to last added.
func (s Spans) Add(first, last uint64) Spans {
	if first > last {
		return s
	}
	if n := len(s); n > 0 && s[n-1][0] <= first && first <= s[n-1][1]+1 { // The common case: extend the last range.
		out := slices.Clone(s)
		out[n-1][1] = max(out[n-1][1], last)
		return out
	}
	out := make(Spans, 0, len(s)+1)
	for i, old := range s {
		switch {
		case old[1]+1 < first:
			out = append(out, old)
		case old[0] > last+1:
			return append(append(out, Span{first, last}), s[i:]...).Limited(maxSpans)
		default: // Merge an overlapping or adjacent range into the new one.
			first, last = min(first, old[0]), max(last, old[1])
		}
	}
	return append(out, Span{first, last}).Limited(maxSpans)
}

// Remove returns the set without the sequence numbers from first to last.
func (s Spans) Remove(first, last uint64) Spans {
	if !s.Overlaps(first, last) {
		return s
	}
	out := make(Spans, 0, len(s)+1)
	for _, old := range s {
		if old[0] < first {
			out = append(out, Span{old[0], min(old[1], first-1)})
		}
		if old[1] > last {
			out = append(out, Span{max(old[0], last+1), old[1]})
		}
	}
	return out.Limited(maxSpans)
}

// Common returns the intersection of two sets.
func (s Spans) Common(other Spans) Spans { return s.Within(other...).Limited(maxSpans) }

// Union returns the set with the given ranges added. Ranges that end before they begin are empty.
func (s Spans) Union(ranges ...Span) Spans {
	all := slices.Concat(s, ranges)
	slices.SortFunc(all, func(a, b Span) int { return cmp.Compare(a[0], b[0]) })
	out := all[:0]
	for _, one := range all {
		switch n := len(out); {
		case one[0] > one[1]:
		case n > 0 && one[0] <= out[n-1][1]+1:
			out[n-1][1] = max(out[n-1][1], one[1])
		default:
			out = append(out, one)
		}
	}
	return out
}

// Within returns the part of the set that lies in the given ranges, which must be in ascending order.
func (s Spans) Within(ranges ...Span) (out Spans) {
	for len(s) > 0 && len(ranges) > 0 {
		if first, last := max(s[0][0], ranges[0][0]), min(s[0][1], ranges[0][1]); first <= last {
			out = append(out, Span{first, last})
		}
		if s[0][1] < ranges[0][1] {
			s = s[1:]
		} else {
			ranges = ranges[1:]
		}
	}
	return out
}

// Without returns the part of the set that lies outside the given ranges, which must be in ascending order.
func (s Spans) Without(ranges ...Span) Spans {
	if !slices.ContainsFunc(ranges, func(one Span) bool { return s.Overlaps(one[0], one[1]) }) {
		return s
	}
	others, next := make(Spans, 0, len(ranges)+1), uint64(1)
	for _, one := range ranges {
		others, next = append(others, Span{next, max(one[0], 1) - 1}), one[1]+1
	}
	return s.Within(append(others, Span{next, MaxSeq})...)
}

// Limited returns the smallest set of at most n ranges that contains s. The argument n must be positive.
func (s Spans) Limited(n int) Spans {
	if len(s) <= n {
		return s
	}
	gaps := make([]int, len(s)-1) // each gap is named by the range before it
	for i := range gaps {
		gaps[i] = i
	}
	slices.SortStableFunc(gaps, func(a, b int) int { return cmp.Compare(s[a+1][0]-s[a][1], s[b+1][0]-s[b][1]) })
	var filled []Span
	for _, i := range gaps[:len(s)-n] {
		filled = append(filled, Span{s[i][1], s[i+1][0]})
	}
	return s.Union(filled...)
}

// check returns a *Error unless the ranges are valid and in ascending order.
func (s Spans) check() error {
	previous := uint64(0)
	for _, one := range s {
		if one[0] <= previous || one[1] < one[0] || one[1] > MaxSeq {
			return errorf(CodeBadRange, "%v is not a valid range: ranges begin at 1, ascend and do not overlap", one)
		}
		previous = one[1]
	}
	return nil
}

// Overlaps reports whether the set contains any number from first to last.
func (s Spans) Overlaps(first, last uint64) bool {
	for _, one := range s {
		if one[0] <= last && one[1] >= first {
			return true
		}
	}
	return false
}

// Count returns how many numbers from first to last are in the set.
func (s Spans) Count(first, last uint64) (n int) {
	for _, one := range s {
		if from, to := max(one[0], first), min(one[1], last); from <= to {
			n += int(to - from + 1)
		}
	}
	return n
}

// First returns the lowest sequence, 0 if the set is empty.
func (s Spans) First() uint64 {
	if len(s) == 0 {
		return 0
	}
	return s[0][0]
}
