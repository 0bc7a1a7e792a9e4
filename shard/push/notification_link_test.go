package push

import (
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/notify"
)

func TestLinkRevealsNoMoreThanTheNotification(t *testing.T) {
	private := comms.NewPrivateRoom("board")
	for _, test := range []struct {
		room     string
		withText bool
		want     string
	}{{"go", false, "go"}, {"ada+bob", false, "ada+bob"}, {private, true, private}, {private, false, ""}} {
		if got := LinkedRoom([]notify.Notice{{Room: "older"}, {Room: test.room}}, test.withText); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
