package comms

import "regexp"

// FactTimeZone is the key in a PersonalRoom of the time zone in which the user's clients show times: an IANA name such
// as "Europe/Berlin". Without it, each client uses the zone of its device.
const FactTimeZone = "timezone"

// maxTimeZone is the maximum length of a time zone name, in bytes.
const maxTimeZone = 64

var timeZoneName = regexp.MustCompile(`^[\w+-]+(/[\w+-]+)*$`)

// checkTimeZone checks only the form of a name, because a client may know newer zones than the server.
func checkTimeZone(name string) error {
	if name == "" || len(name) <= maxTimeZone && timeZoneName.MatchString(name) {
		return nil
	}
	return errorf(CodeBadField, "%q is not a time zone; use a name such as Europe/Berlin", truncateForError(name))
}
