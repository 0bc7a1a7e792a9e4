package command

import (
	"testing"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// pinRecorder is a Program that records the key of the last room setting.
type pinRecorder struct {
	recordingProgram
	key string
}

func (p *pinRecorder) SetFact(_ string, fact comms.Fact, _ string, _ ...comms.Fact) { p.key = fact.Key }

func TestPinSkipsMessagesOfIgnoredUsers(t *testing.T) {
	var p pinRecorder
	p.st = stateInRoom("go").WithPersonal([]comms.Fact{{Key: comms.FactIgnored + "eve", Value: "yes"}})
	p.st = p.st.Apply(textMessage("go", "bob", "rules", 1)).Apply(textMessage("go", "eve", "pills", 2))
	runPin(&p, syntax.Parsed{})
	if want := comms.FactPinnedMessage + "1"; p.key != want {
		t.Errorf("set %q, want %q", p.key, want)
	}
}
