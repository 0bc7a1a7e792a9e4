package comms

// AccountAccess lists what an operator must consider when a user leaves; see ListDevices.Access. Only the holder of the
// cluster secret learns about private rooms from it.
type AccountAccess struct {
	Devices   []Device     `json:"devices,omitempty"` // the account's devices, passkeys and webhooks
	Bots      []string     `json:"bots,omitempty"`
	Remaining []Device     `json:"remaining,omitempty"` // see ListDevices.Remaining
	Created   []Invitation `json:"created,omitempty"`   // the user's invitations that have uses left
	Used      []Invitation `json:"used,omitempty"`      // the invitations that the user has used, and that have uses left
	Roles     []RoomRole   `json:"roles,omitempty"`     // in public rooms, sorted by room

	Ownerless  []string `json:"ownerless,omitempty"`  // the user's private rooms that are Audience.Ownerless
	Incomplete bool     `json:"incomplete,omitempty"` // some rooms could not be read for Roles and Ownerless
}

// RoomRole is a user's role in a room.
type RoomRole struct {
	Room string `json:"r"`
	Role string `json:"role"`
}
