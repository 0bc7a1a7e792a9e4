package comms

import "cmp"

// RoomsChanged tells a shard that rooms have new records, of which it may have to notify users. Only nodes may send it. The
// response is Done.
type RoomsChanged struct {
	Rooms []string `json:"rooms"` // at most MaxPage
	Tag   string   `json:"tag,omitempty"`
}

// CommandType implements Command.
func (RoomsChanged) CommandType() string { return "rooms_changed" }

func (c RoomsChanged) check() error {
	if len(c.Rooms) > MaxPage {
		return errorf(CodeTooMany, "a request can have at most %d rooms, not %d", MaxPage, len(c.Rooms))
	}
	for _, room := range c.Rooms {
		if err := CheckRoomName(room); err != nil {
			return err
		}
	}
	return checkOptionalID(c.Tag)
}

// FindUnread asks a room's shard for the unread messages that address a user, according to the user's stored read
// positions and settings. Only nodes may send it. The response is an UnreadList with that room, Redirect or Error.
type FindUnread struct {
	User  string `json:"u"`
	Room  string `json:"r"`
	After uint64 `json:"after,omitempty"` // the sequence number after which to search
	Since int64  `json:"since,omitempty"` // earlier messages are omitted; Unix milliseconds
	Tag   string `json:"tag,omitempty"`

	// Settings has the values of the user's PersonalRoom that matter for Room. Without them, the shard reads them from storage.
	Settings map[string]string `json:"settings,omitempty"`
}

// CommandType implements Command.
func (FindUnread) CommandType() string { return "find_unread" }

func (c FindUnread) check() error {
	return cmp.Or(CheckOwnName(c.User), CheckRoomName(c.Room), checkOptionalID(c.Tag))
}
