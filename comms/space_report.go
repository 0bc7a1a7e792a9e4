package comms

// MeasureSpace asks a router what uses the cluster's storage. Only operators may send it. The response is SpaceReport or
// Error.
type MeasureSpace struct {
	Tag string `json:"tag,omitempty"` // echoed in the response; see CheckID
}

// CommandType implements Command.
func (MeasureSpace) CommandType() string { return "space" }

// SpaceReport is the response to MeasureSpace.
type SpaceReport struct {
	Time    int64       `json:"time"`            // of the count, in Unix milliseconds; 0 while the router is counting: ask again
	Rooms   []RoomSpace `json:"rooms,omitempty"` // the largest public rooms, in descending order
	Other   RoomSpace   `json:"other"`           // the remaining public rooms
	Private RoomSpace   `json:"private"`         // all private rooms, direct messages and profile pictures
	Tag     string      `json:"tag,omitempty"`
}

// EventType implements Event.
func (SpaceReport) EventType() string { return "space_report" }

// RoomSpace counts the messages and files of one or several rooms, except deleted ones.
type RoomSpace struct {
	Room         string `json:"room,omitempty"` // empty in a sum
	Messages     int64  `json:"messages"`
	MessageBytes int64  `json:"message_bytes"` // of their content, without the overhead of the storage
	Files        int64  `json:"files"`
	FileBytes    int64  `json:"file_bytes"`
}

// Add adds the counts of other.
func (s *RoomSpace) Add(other RoomSpace) {
	s.Messages += other.Messages
	s.MessageBytes += other.MessageBytes
	s.Files += other.Files
	s.FileBytes += other.FileBytes
}
