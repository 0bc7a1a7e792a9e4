package state

import (
	"hash/maphash"
	"weak"

	"positivity-exchange/resources/contain"
)

// sharedLines lets all users of a gateway hold one copy of each line. It is a hash table without chaining: a collision
// only costs a second copy. Its pointers are weak, so it keeps no deleted text in memory.
var sharedLines struct {
	mu    contain.Mutex
	slots [1 << 16]weak.Pointer[Line]
}

var lineSeed = maphash.MakeSeed()

// shared returns a line that equals l, and that must never be changed. Users therefore only get what they already have.
func shared(l Line) *Line {
	slot := &sharedLines.slots[maphash.Comparable(lineSeed, l)%uint64(len(sharedLines.slots))]
	sharedLines.mu.Lock()
	defer sharedLines.mu.Unlock()
	known := slot.Value()
	if known == nil || *known != l {
		known = new(l)
		*slot = weak.Make(known)
	}
	return known
}

// changeLine replaces line i with a changed copy. The caller must have copied c.Lines, which earlier states share.
func (c *Conversation) changeLine(i int, change func(*Line)) {
	l := *c.Lines[i]
	change(&l)
	c.Lines[i] = shared(l)
}

// Pointers returns lines in the form of Conversation.Lines.
func Pointers(lines []Line) []*Line {
	all := make([]*Line, len(lines))
	for i := range lines {
		all[i] = &lines[i]
	}
	return all
}
