package web

import (
	"testing"

	"positivity-exchange/client/state/pending"
)

func TestCommandChoosesNoMessageOfAnUndisplayedRoom(t *testing.T) {
	for text, want := range map[string]bool{
		"/reply yes": true, "/pin": true, "/delete": true, "/thread": true,
		"/reply #3 yes": false, "/remind me to call in 2h": false, "/topic tea": false, "hello": false,
	} {
		a := action{Text: text, Sight: sight{Sight: pending.Sight{IsBlank: true}}}
		if got := a.meansUnseenMessage(); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
