package comms

// ListSaid requests one page of a user's data export from a router, room by room, starting at From. It requires
// authentication as that account, or the cluster secret. The response is SaidPage or Error.
type ListSaid struct {
	User string `json:"u"`
	From Place  `json:"from"`          // where to continue the export; the zero value starts it
	Tag  string `json:"tag,omitempty"` // echoed in the response; see CheckID
}

// Place is the position at which a user's data export continues. The export visits all stored rooms, partition by
// partition.
type Place struct {
	Partition int    `json:"p"`
	Room      string `json:"r,omitempty"`   // continue with the partition's rooms that follow this one; "" starts at its first room
	Seq       uint64 `json:"seq,omitempty"` // if set, export the rest of Room, from this sequence number, before the next room
}

// SaidPage is the response to ListSaid, and holds the user's data from one room. A router searches only briefly for
// each page, so a page may be empty.
type SaidPage struct {
	Room    string   `json:"r,omitempty"`
	Facts   []Fact   `json:"facts,omitempty"` // the room's settings that concern the user, such as a role; only in the room's first page
	Records []Record `json:"records"`         // the user's records, oldest first
	Next    *Place   `json:"next,omitempty"`  // cursor for the next page; nil on the last page
	Tag     string   `json:"tag,omitempty"`
}
