// Package profiletext has the keys and the format of the status, job title and time zone that users show to each
// other. They are stored in the personal room.
package profiletext

import (
	"strconv"
	"strings"
	"time"
)

// The keys; see comms.FactProfile.
const (
	Prefix    = "profile."
	StatusKey = Prefix + "status"
	JobKey    = Prefix + "job"
	ZoneKey   = Prefix + "zone"
)

// MaxBytes limits the text of a status, and a job title.
const MaxBytes = 256

// Status is what a user is doing.
type Status struct {
	Text  string
	Until int64 // Unix milliseconds; 0 if the status does not end
}

// ParseStatus parses a value of StatusKey.
func ParseStatus(value string) (s Status, ok bool) {
	number, text, hasText := strings.Cut(value, " ")
	until, err := strconv.ParseUint(number, 10, 53)
	return Status{text, int64(until)}, hasText && err == nil
}

// CurrentStatus returns the status in a value of StatusKey, or the zero Status if there is none or it has ended.
func CurrentStatus(value string, now time.Time) Status {
	s, ok := ParseStatus(value)
	if !ok || (s.Until != 0 && s.Until <= now.UnixMilli()) {
		return Status{}
	}
	return s
}

// Value reverses ParseStatus.
func (s Status) Value() string {
	if s.Text == "" {
		return ""
	}
	return strconv.FormatInt(s.Until, 10) + " " + s.Text
}
