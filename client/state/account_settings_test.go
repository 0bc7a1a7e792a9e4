package state

import (
	"testing"

	"positivity-exchange/comms"
)

func TestChangesReceivedWhileLoadingSurviveAnOlderSnapshot(t *testing.T) {
	invitation := comms.Fact{Key: comms.FactInvited + "ada+bob", Value: "ada"}
	snapshot := []comms.Fact{{Key: comms.FactIgnored + "eve", Value: "yes"}}
	s := State{}.WithReceivedFact(invitation).WithReceivedFact(comms.Fact{Key: comms.FactIgnored + "eve"}).WithPersonal(snapshot)
	if !s.Personal.Has(invitation) || s.Personal.Ignores("eve") {
		t.Errorf("the snapshot has undone a newer change: %+v", s.Personal)
	}
	if s = s.WithReceivedFact(invitation).WithPersonal(snapshot); s.Personal.Has(invitation) {
		t.Error("a reload after storage lost records has kept a lost change")
	}
}
