package roomlog

import "positivity-exchange/comms"

// ClosedErased is the value of the room setting comms.FactClosed once the text of a closed room has been erased. The
// record that closes a room sets a different value.
const ClosedErased = "erased"

// IsClosed reports whether the room is closed.
func (i *RoomInfo) IsClosed() bool { return i.Facts[comms.FactClosed] != "" }

// HasTextToErase reports whether the room is closed but not yet erased.
func (i *RoomInfo) HasTextToErase() bool {
	return i.IsClosed() && i.Facts[comms.FactClosed] != ClosedErased
}

// WithoutText returns the record as it is stored after its room is closed and erased: room settings (facts) are kept,
// and everything else that users wrote becomes a deleted message. A personal room keeps only comms.FactClosed.
func (r Record) WithoutText() Record {
	fact, _ := r.Fact()
	if r.Kind == KindCreated || r.Kind == KindName || r.Kind == KindSet && (!comms.IsPersonal(r.Room) || fact.Key == comms.FactClosed) {
		return r
	}
	return r.WithText("")
}

// FactsAfterErase returns the settings (facts) of a closed room that survive erasure. The caller then sets
// comms.FactClosed to ClosedErased.
func FactsAfterErase(room string, facts map[string]string) map[string]string {
	if !comms.IsPersonal(room) {
		return facts
	}
	return map[string]string{comms.FactClosed: facts[comms.FactClosed]}
}
