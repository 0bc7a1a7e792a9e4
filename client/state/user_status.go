package state

import (
	"slices"
	"time"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// PeerStatus is the status of the other user in a direct conversation.
type PeerStatus struct {
	Room   string
	Status string // see comms.UserStatus; "" if unknown

	Details string // the user's status text, job title and local time
}

// MentionedStatus is the status of a user whom a recent draft has mentioned.
type MentionedStatus struct {
	Text    string // with its end time; "" if there is none, or it is not loaded yet
	AskedAt time.Time
}

// Subtitle returns the text next to a room's name: its topic, after the typing indicator or the other user's status in
// a direct conversation, and after the notices about the bots in a private room.
func (s State) Subtitle(r *Room) string {
	status := s.typingText(r.Name)
	if status == "" && s.Peer.Room == r.Name {
		status = s.Peer.Status
	}
	if status == comms.StatusOffline && !s.Profiles.Get(comms.RoomTitle(r.Name, s.User)).Exists {
		status = "" // Shards report any name without an account as offline.
	}
	if r.Audience.Ownerless {
		status = OwnerlessNotice
	}
	details := ""
	if s.Peer.Room == r.Name {
		details = s.Peer.Details
	}
	return textio.JoinParts(slices.Concat([]string{status}, r.Bots.Notices, []string{details, r.Description})...)
}
