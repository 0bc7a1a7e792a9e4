package comms

// Limits on a profile picture, which is a PNG or JPEG file.
const (
	MaxPictureSize   = 64 << 10 // bytes
	MaxPicturePixels = 256      // width and height
)

// GetPicture asks a router for a user's profile picture. Every logged-in user may send it. The response is Picture, or
// an Error with CodeBadRange if the user has none.
type GetPicture struct {
	User string `json:"u"`
	Tag  string `json:"tag,omitempty"`
}

// CommandType implements Command.
func (GetPicture) CommandType() string { return "get_picture" }

// Picture is the response to GetPicture.
type Picture struct {
	Data string `json:"data"` // the file, in standard base64
	Tag  string `json:"tag,omitempty"`
}

// EventType implements Event.
func (Picture) EventType() string { return "picture" }
