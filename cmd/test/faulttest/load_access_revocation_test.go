package faulttest

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// TestAccessCheckDetectsViolations checks that accessTest.check detects each kind of invalid room history.
func TestAccessCheckDetectsViolations(t *testing.T) {
	role := func(value string) comms.Record {
		return comms.Record{Fields: comms.Fact{Key: "role.eve", Value: value}.Fields()}
	}
	says := func(id string) comms.Record { return comms.Record{User: "eve", ID: id} }
	for want, records := range map[string][]comms.Record{
		"":                    {role("owner"), says("1"), role("banned"), role(""), says("2")},
		"is out and says 4":   {role("owner"), says("1"), role("banned"), says("2")},
		"is there twice":      {says("1"), says("1"), role("banned")},
		"is lost":             {says("2"), role("banned")},
		"1 were acknowledged": {role("owner"), says("1")},
	} {
		for i := range records {
			records[i].Seq = uint64(i) + 1
		}
		d := &accessTest{targetUser: "eve", roles: [2]string{"banned", ""}, revoked: 1, acked: map[string]uint64{"1": 2}}
		if strings.HasPrefix(want, "is there") {
			d.acked["1"] = 1
		}
		err := d.check(records)
		if err == nil && want != "" || err != nil && (want == "" || !strings.Contains(err.Error(), want)) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
