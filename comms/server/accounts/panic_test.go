package accounts

import "testing"

func TestEntryThatPanicsItsParserAdmitsNobody(t *testing.T) {
	e := parseEntry("ada", "her-key operator panic-in-account")
	if e.isAvailable() || !e.isBlocked() || e.Operator || len(e.Devices) > 0 {
		t.Errorf("got %+v, want a blocked account without keys or roles", e)
	}
}
