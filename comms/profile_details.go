package comms

import (
	"strings"
	"unicode"

	"positivity-exchange/comms/profiletext"
)

// FactProfile is a key prefix in a PersonalRoom, for what other users get in a UserStatus. "status" holds the end time
// in Unix milliseconds or 0, a space and the text. "job" holds a job title. "zone" holds an IANA time zone, which
// FactTimeZone overrides.
const FactProfile = profiletext.Prefix

func checkProfileDetail(f Fact) error {
	text := f.Value
	switch {
	case f.Key == profiletext.ZoneKey:
		return checkTimeZone(f.Value)
	case f.Key == profiletext.StatusKey && f.Value != "":
		status, ok := profiletext.ParseStatus(f.Value)
		if !ok {
			return errorf(CodeBadField, `%q must be "UNTIL TEXT", with a time in Unix milliseconds or 0`, f.Key)
		}
		text = status.Text
	case f.Key != profiletext.StatusKey && f.Key != profiletext.JobKey:
		return unknownKey(f)
	}
	isDirection := func(r rune) bool { return unicode.Is(unicode.Bidi_Control, r) }
	switch {
	case len(text) > profiletext.MaxBytes:
		return errorf(CodeTooLong, "the text has %d bytes; %d are allowed", len(text), profiletext.MaxBytes)
	case f.Value != "" && (IsBlank(text) || strings.ContainsFunc(text, isDirection)):
		return errorf(CodeBadContent, "the text must be visible, and have no direction marks")
	}
	return checkText(text, "")
}
