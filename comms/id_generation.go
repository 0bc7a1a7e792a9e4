package comms

import (
	"crypto/rand"
	"encoding/base64"
	"strconv"
)

// NewSessionID generates a random ID for a connection or a client: 21 characters from A-Z, a-z, 0-9, '-' and '_'.
func NewSessionID() string {
	var b [16]byte
	rand.Read(b[:])
	return base64.RawURLEncoding.EncodeToString(b[:])[:21]
}

// IDSource generates unique client message IDs from a random 96-bit prefix and a counter. It is not safe for
// concurrent use.
type IDSource struct {
	prefix string
	n      uint64
}

// NewIDSource returns an IDSource with a new random prefix.
func NewIDSource() *IDSource {
	var random [12]byte
	rand.Read(random[:])
	return &IDSource{prefix: base64.RawURLEncoding.EncodeToString(random[:]) + "."}
}

// Next returns the next id.
func (s *IDSource) Next() string {
	s.n++
	return s.prefix + strconv.FormatUint(s.n, 36)
}
