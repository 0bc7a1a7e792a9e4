package push

import (
	"testing"

	"positivity-exchange/comms"
)

func TestMessageThatPanicsItsPreviewStillNotifies(t *testing.T) {
	call := comms.Call{User: "ada", By: "bob", Room: "ada+bob", Text: Preview("panic-in-push")}
	if got, want := Notification([]comms.Call{call}, true), "bob sent you a direct message"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
