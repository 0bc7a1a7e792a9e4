package state

// softRoomLimit is the number of joined rooms at which the client starts to leave an old direct conversation before it
// joins a new one. This keeps the session below its hard limit of 1,000 rooms.
const softRoomLimit = 950

// RoomToEvict returns the direct conversation to leave before joining a new one, or "" if there is no need or no
// candidate. It picks the least recently active one with no unread, unsent or draft messages. That conversation
// reopens with its next message.
func (s State) RoomToEvict() (room string) {
	rooms, since := 0, int64(0)
	for _, r := range s.Rooms {
		if !r.In() {
			continue
		}
		rooms++
		saidAt := int64(0)
		if n := len(r.Lines); n > 0 {
			saidAt = r.Lines[n-1].Time
		}
		busy := r.Name == s.Active || r.Unread() > 0 || len(r.Waiting) > 0 || r.HasDraft()
		if IsConversation(r.Name) && !busy && (room == "" || saidAt < since) {
			room, since = r.Name, saidAt
		}
	}
	if rooms < softRoomLimit {
		return ""
	}
	return room
}
