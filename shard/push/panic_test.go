package push

import (
	"testing"

	"positivity-exchange/shard/notify"
)

func TestMessageThatPanicsItsPreviewStillNotifies(t *testing.T) {
	call := notify.Notice{User: "ada", By: "bob", Room: "ada+bob", Text: "panic-in-push"}
	if got, want := Notification([]notify.Notice{call}, true), "bob sent you a direct message"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
