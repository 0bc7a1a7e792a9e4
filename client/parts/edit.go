package parts

import (
	"fmt"

	"positivity-exchange/comms"
)

// Edit distributes a message's new text over its existing parts and returns their texts. It changes as few parts as
// possible, because each change is stored separately. An empty result means that the part must be deleted. Parts
// cannot be added, so Edit returns a *comms.Error if the text does not fit.
func Edit(former []string, text string) (texts []string, err error) {
	before, ends := join(former)
	starts := append([]int{0}, ends...) // start of each part, and the end of the last
	same := commonPrefixLen(before, text)
	sameEnd := commonSuffixLen(before[same:], text[same:])
	grown := len(text) - len(before)
	first, last := 0, len(former) // range of parts that change
	for first < last && starts[first+1] <= same {
		first++
	}
	for last > first && starts[last-1] >= len(before)-sameEnd {
		last--
	}
	for {
		from, to := starts[first], starts[last]+grown
		var between []int // end offsets of the changed parts
		if from < to {
			for _, end := range splitPoints(text[from:to], maxPart) {
				between = append(between, from+end)
			}
		}
		if unused := last - first - len(between); unused >= 0 {
			all := append(append([]int{}, ends[:first]...), between...)
			for _, end := range ends[last:] {
				all = append(all, end+grown)
			}
			texts = split(text, all)
			kept := first + len(between)
			return append(append(append([]string{}, texts[:kept]...), make([]string, unused)...), texts[kept:]...), nil
		}
		switch {
		case last < len(former):
			last++
		case first > 0:
			first--
		default:
			return nil, &comms.Error{Code: comms.CodeTooLong, Message: fmt.Sprintf("the new text is too long for this message (limit: %d KiB); send the rest as another message", len(former)*comms.MaxContent>>10)}
		}
	}
}

// commonPrefixLen returns the length in bytes of the common prefix of a and b.
func commonPrefixLen(a, b string) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// commonSuffixLen returns the length in bytes of the common suffix of a and b.
func commonSuffixLen(a, b string) (n int) {
	for n < len(a) && n < len(b) && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}
	return n
}
