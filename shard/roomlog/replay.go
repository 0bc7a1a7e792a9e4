package roomlog

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
)

// Replay derives a room's topic and settings from its records, which have checksums, in order to verify the stored
// RoomInfo, which has none. The zero value has seen no record.
type Replay struct {
	next    uint64            // the sequence that follows the last record
	hasGap  bool              // records are lost or expired, so a setting may have no record
	topic   *string           // nil unless a record after the last gap has set it
	facts   map[string]string // the values that records after the last gap have set; "" if they have removed one
	touched map[string]bool   // the keys that any record has set or reset
}

// Next returns the sequence that follows the last record that was added.
func (p *Replay) Next() uint64 { return p.next }

// Add applies the next record, beginning with the room's creation.
func (p *Replay) Add(r *Record) {
	if p.facts == nil {
		p.facts, p.touched = map[string]string{}, map[string]bool{}
	}
	if r.Seq != p.next || r.IsStandIn() { // A lost record may have changed anything.
		p.hasGap, p.topic = true, nil
		clear(p.facts)
	}
	p.next = r.Seq + 1
	if r.Kind == KindTopic || r.Kind == KindCreated { // Deleting the current topic adds another record of KindTopic.
		p.topic = new(r.Content)
	}
	for _, fact := range r.RoomFacts() {
		for _, key := range ResetBy(fact) { // Early releases left these keys in place.
			p.touched[key] = true
			delete(p.facts, key)
		}
		p.facts[fact.Key], p.touched[fact.Key] = fact.Value, true
	}
}

// Corrections are the differences between a room's stored RoomInfo and its records.
type Corrections struct {
	Topic *string           // nil if the topic is right
	Facts map[string]string // the right values of the wrong settings; "" removes one
}

// IsEmpty reports whether nothing needs a correction.
func (c Corrections) IsEmpty() bool { return c.Topic == nil && len(c.Facts) == 0 }

// Apply corrects info.
func (c Corrections) Apply(info *RoomInfo) {
	if c.Topic != nil {
		info.Description = *c.Topic
	}
	if info.Facts == nil && len(c.Facts) > 0 {
		info.Facts = map[string]string{}
	}
	for key, value := range c.Facts {
		info.Facts[key] = value
		if value == "" {
			delete(info.Facts, key)
		}
	}
}

// Compare returns what must change in info, which must be the room's state after the last record that was added.
func (p *Replay) Compare(info RoomInfo) Corrections {
	c := Corrections{Facts: map[string]string{}}
	isClosed := p.facts[comms.FactClosed] != "" || p.hasGap && info.IsClosed()
	if isClosed && info.IsClosed() { // Erasure changes a closed room without a record.
		return c
	}
	if p.topic != nil && *p.topic != info.Description && !isClosed {
		c.Topic = p.topic
	}
	for key, value := range p.facts {
		if info.Facts[key] != value {
			c.Facts[key] = value
		}
	}
	wrong := slices.Collect(maps.Keys(c.Facts))
	for key := range info.Facts {
		if p.touched[key] || key == FactTopicAuthor {
			continue
		}
		isAltered := slices.ContainsFunc(wrong, func(right string) bool { return info.Facts[right] == "" && differInOneByte(key, right) })
		if isAltered || !p.hasGap {
			c.Facts[key] = ""
		}
	}
	return c
}

func differInOneByte(a, b string) bool {
	differences := 0
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			differences++
		}
	}
	return len(a) == len(b) && differences == 1
}
