package accounts

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestEntryThatPanicsItsParserAdmitsNobody(t *testing.T) {
	e := parseEntry("ada", "her-key operator panic-in-account")
	if e.isAvailable() || !e.isBlocked() || e.Operator || len(e.Devices) > 0 {
		t.Errorf("got %+v, want a blocked account without keys or roles", e)
	}
}

func TestUnparsableEntryIsNeverOverwritten(t *testing.T) {
	const stored = "her-key external panic-in-account"
	d := establishedTeam(t)
	d.applyFact(comms.Fact{Key: "eve", Value: stored}, 0)
	if snapshot := string(d.Save("log")); !strings.Contains(snapshot, "eve "+stored+"\n") {
		t.Errorf("the snapshot lacks the stored entry:\n%s", snapshot)
	}
	for do, action := range actionTable() {
		if action.account != nil && do != comms.DeleteName && applyAt(d, time.Now(), actOn("eve", do)) == "" {
			t.Errorf("%s succeeds", do)
		}
	}
}
