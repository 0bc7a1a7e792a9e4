package state

// PeerStatus is the status of the other user in a direct conversation.
type PeerStatus struct {
	Room   string
	Status string // see comms.UserStatus; "" if unknown
}

// Subtitle returns the text next to a room's name: its topic, after the other user's status in a direct conversation.
func (s State) Subtitle(r *Room) string {
	switch {
	case s.Peer.Room != r.Name || s.Peer.Status == "":
		return r.Description
	case r.Description == "":
		return s.Peer.Status
	}
	return s.Peer.Status + " · " + r.Description
}
