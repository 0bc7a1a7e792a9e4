package comms

import "testing"

// px posts to these URLs on behalf of users, so they must not reach any other path on an allowed host.
func TestPushURLMustBeTopic(t *testing.T) {
	for text, want := range map[string]Phone{
		"":                                   {},
		"https://ntfy.sh/k3f9q2x7":           {URL: "https://ntfy.sh/k3f9q2x7"},
		"http://ntfy.lan:2586/My_topic-1":    {URL: "http://ntfy.lan:2586/My_topic-1"},
		"https://ada:secret@ntfy.lan/t text": {URL: "https://ada:secret@ntfy.lan/t", Text: true},
	} {
		if got, err := ParsePhone(text); err != nil || got != want || got.String() != text {
			t.Errorf("%q: got %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{
		"ntfy.sh/t", "ftp://ntfy.sh/t", "https:///t", "https://ntfy.sh", "https://ntfy.sh/", "https://ntfy.sh/t other", "https://ntfy.sh/t\r\nX: 1",
		"https://ntfy.sh/api/hooks", "https://ntfy.sh/t/", "https://ntfy.sh/..", "https://ntfy.sh/a%2Fb", "https://ntfy.sh/t?email=eve@example.org", "https://ntfy.sh/t?", "https://ntfy.sh/t#x",
	} {
		if got, err := ParsePhone(text); err == nil || AsError(err).Code != CodeBadField {
			t.Errorf("%q: got %+v, %v", text, got, err)
		}
	}
}
