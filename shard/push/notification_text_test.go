package push

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/notify"
)

// TestNotificationText checks that message text and private room names appear only if the user has opted in, and that
// a message cannot forge another line.
func TestNotificationText(t *testing.T) {
	call := func(room, by, text string) notify.Notice {
		return notify.Notice{User: "ada", Room: room, By: by, Text: text}
	}
	many := make([]notify.Notice, 30)
	for i := range many {
		many[i] = call("go", "bob", strings.Repeat("é", i+1)+strings.Repeat("x", 1000))
	}
	for _, c := range []struct {
		calls        []notify.Notice
		plain, texts string
	}{
		{
			[]notify.Notice{call("ops", "bob", "ada: one\ncarol: two"), call("ops", "bob", "ada?"), call("ops", "carol", "ada!")},
			"bob mentioned you in #ops (2 times)\ncarol mentioned you in #ops",
			"bob in #ops: ada: one carol: two\nbob in #ops: ada?\ncarol in #ops: ada!",
		},
		{
			[]notify.Notice{call("ada+bob", "bob", "lunch?"), call("board~k3f9q2x7", "mia", "ada, the plan")},
			"bob sent you a direct message\nmia mentioned you in a private room",
			"bob: lunch?\nmia in #board: ada, the plan",
		},
		{
			[]notify.Notice{{Room: "ops", By: "eve", Text: "hi", Reason: comms.ReasonAlways}, call("ops", "bob", "ada?")},
			"bob mentioned you in #ops\neve posted in #ops", "bob in #ops: ada?\neve in #ops: hi",
		},
		{many, "bob mentioned you in #go (30 times)", ""},
	} {
		if got := Notification(c.calls, false); got != c.plain {
			t.Errorf("without texts:\n%s\nwant\n%s", got, c.plain)
		}
		if got := Notification(c.calls, true); c.texts != "" && got != c.texts {
			t.Errorf("with texts:\n%s\nwant\n%s", got, c.texts)
		}
	}
	if got := Notification(many, true); len(got) > 4096 || !strings.HasSuffix(got, "\nand more") || strings.ToValidUTF8(got, "") != got {
		t.Errorf("%d bytes, ntfy takes 4096: %s", len(got), got)
	}
}
