package push

import (
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// TestQueueBatchesAndCancelsNotifications runs scripts of SECOND:EVENT steps. "call" queues a notification, "late"
// queues one for a message stored two seconds earlier, "look" marks the user as active, and "due" collects the
// notifications that are due after a delay of one minute.
func TestQueueBatchesAndCancelsNotifications(t *testing.T) {
	start := time.UnixMilli(1_800_000_000_000)
	for name, c := range map[string]struct {
		steps string
		heard []int // number of messages in each notification
	}{
		"five within a minute":        {"0:call 10:call 20:call 40:call 59:call 59:due 60:due", []int{5}},
		"once":                        {"0:call 60:due 61:due 200:due", []int{1}},
		"again":                       {"0:call 60:due 61:call 120:due 121:due", []int{1, 1}},
		"seen":                        {"0:call 10:call 50:look 60:due 200:due", nil},
		"seen, but then another came": {"0:call 50:look 55:call 60:due 115:due", []int{1}},
		"seen before it was told":     {"0:look 1:late 200:due", nil},
		"none":                        {"0:due 10:look 100:due", nil},
	} {
		calls, heard := Queue{}, []int(nil)
		for step := range strings.FieldsSeq(c.steps) {
			after, do, _ := strings.Cut(step, ":")
			passed, err := time.ParseDuration(after + "s")
			if err != nil {
				t.Fatal(err)
			}
			switch now := start.Add(passed); do {
			case "call":
				calls.Add(comms.Call{Time: now.UnixMilli()}, now)
			case "late":
				calls.Add(comms.Call{Time: now.Add(-2 * time.Second).UnixMilli()}, now)
			case "look":
				calls.MarkActive(now)
			case "due":
				if due := calls.Due(now, time.Minute); due != nil {
					heard = append(heard, len(due))
				}
			}
		}
		if !slices.Equal(heard, c.heard) {
			t.Errorf("%s: got %v, want %v", name, heard, c.heard)
		}
		if !calls.IsIdle(start.Add(time.Hour)) {
			t.Errorf("%s: the queue is not idle after an hour", name)
		}
	}
}

func TestWantsDirectMessagesAndMentionsInJoinedRooms(t *testing.T) {
	facts := map[string]string{comms.FactRead: "go:7 tea:9", comms.FactRead + ".2": "zoo:1", comms.FactIgnored + "eve": "yes"}
	facts[comms.FactJoined+"added"], facts[comms.FactJoined+"gone"] = "3:0", "left"
	facts[comms.FactNotify+"go"], facts[comms.FactNotify+"ada+cy"], facts[comms.FactNotify+"tea"] = "none", "none", "mentions"
	for _, c := range []struct {
		call comms.Call
		want bool
	}{
		{comms.Call{Room: "tea", By: "bob"}, true},
		{comms.Call{Room: "zoo", By: "bob"}, true},
		{comms.Call{Room: "added", By: "bob"}, true},
		{comms.Call{Room: "gone", By: "bob"}, false},
		{comms.Call{Room: "go", By: "bob", Joins: true}, false},
		{comms.Call{Room: "ada+cy", By: "cy"}, false},
		{comms.Call{Room: "o", By: "bob"}, false},
		{comms.Call{Room: "ops", By: "bob"}, false},
		{comms.Call{Room: "ops", By: "bob", Joins: true}, true},
		{comms.Call{Room: "ada+bob", By: "bob"}, true},
		{comms.Call{Room: "board~k3f9q2x7", By: "bob"}, true},
		{comms.Call{Room: "tea", By: "eve"}, false},
		{comms.Call{Room: "ada+eve", By: "eve"}, false},
	} {
		if got := Wants(facts, c.call); got != c.want {
			t.Errorf("%+v: %t", c.call, got)
		}
	}
}

// TestNotificationText checks that message text and private room names appear only if the user has opted in, and that
// a message cannot forge another line.
func TestNotificationText(t *testing.T) {
	call := func(room, by, text string) comms.Call {
		return comms.Call{User: "ada", Room: room, By: by, Text: Preview(text)}
	}
	many := make([]comms.Call, 30)
	for i := range many {
		many[i] = call("go", "bob", strings.Repeat("é", i+1)+strings.Repeat("x", 1000))
	}
	for _, c := range []struct {
		calls        []comms.Call
		plain, texts string
	}{
		{
			[]comms.Call{call("ops", "bob", "ada: one\ncarol: two"), call("ops", "bob", "ada?"), call("ops", "carol", "ada!")},
			"bob mentioned you in #ops (2 times)\ncarol mentioned you in #ops",
			"bob in #ops: ada: one carol: two\nbob in #ops: ada?\ncarol in #ops: ada!",
		},
		{
			[]comms.Call{call("ada+bob", "bob", "lunch?"), call("board~k3f9q2x7", "mia", "ada, the plan")},
			"bob sent you a direct message\nmia mentioned you in a private room",
			"bob: lunch?\nmia in #board: ada, the plan",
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
