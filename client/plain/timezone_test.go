package plain

import (
	"testing"
	"time"

	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/comms"
)

func TestAccountZoneThatCannotBeLoadedIsUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		account            string
		hasFailed, isKnown bool
	}{
		"no zone in the account": {isKnown: true},
		"a valid zone":           {account: "Asia/Tokyo", isKnown: true},
		"an invalid zone":        {account: "Mars/Olympus"},
		"a failed request":       {hasFailed: true},
	} {
		p := &lineClient{Options: Options{Zone: time.UTC}, zoneFailed: c.hasFailed}
		p.st = p.st.WithFact(comms.Fact{Key: comms.FactTimeZone, Value: c.account})
		if got := p.location() != timetext.UnknownZone(); got != c.isKnown {
			t.Errorf("%s: the zone is known: got %v, want %v", name, got, c.isKnown)
		}
	}
}
