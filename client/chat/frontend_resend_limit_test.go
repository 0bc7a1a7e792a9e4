package chat

import (
	"fmt"
	"strings"
	"testing"
)

func TestSendLimitsUnstoredMessages(t *testing.T) {
	c, st := newController(t)
	text := strings.Repeat("a", 10_000)
	accepted := 0
	for accepted < 1000 && c.Send(Outgoing{Room: "go", Line: text, ID: fmt.Sprint("a", accepted)}, nil) {
		accepted++
	}
	if want := maxWaitingBytes/(len(text)+waitingOverhead) + 1; accepted != want {
		t.Errorf("accepted %d messages, want %d", accepted, want)
	}
	if !c.Send(Outgoing{Room: "go", Line: text, ID: "a0"}, nil) {
		t.Errorf("rejected the repetition of a waiting message: %s", st.Notice)
	}
}
