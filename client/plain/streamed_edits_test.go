package plain

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

func TestOnlyLastEditOfStreamIsPrinted(t *testing.T) {
	for name, c := range map[string]struct {
		fields comms.Fields
		last   string // the text of the last edit; "" deletes the message
		want   string
	}{
		"bot":     {comms.Fields("").WithBot(), "abc", "#go eve [bot]: …\n#go eve [bot]: changed: abc\n"},
		"deleted": {comms.Fields("").WithBot(), "", "#go eve [bot]: …\n#go eve: changed\n"},
		"user":    {"", "abc", "#go eve: …\n#go eve: changed: a\n#go eve: changed: ab\n#go eve: changed: abc\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, out := startClient(t, chattest.ServeInBubble(t, "go"), Options{Room: "go"})
			receive := func(text string, seq int, fields comms.Fields) {
				m := said("go", "eve", text, uint64(seq))
				m.Fields = fields
				p.receive(m)
			}
			receive("…", 1, c.fields)
			for i, text := range []string{"a", "ab", c.last} {
				receive("changed", i+2, comms.Fact{Key: fmt.Sprint(comms.FactMessage, 1), Value: text}.Fields())
			}
			for isDone := false; !isDone; {
				select {
				case result := <-p.effects.Results:
					result()
				case <-time.After(2 * streamPause):
					isDone = true
				}
			}
			if out.String() != c.want {
				t.Errorf("%s: got\n%swant\n%s", name, out.String(), c.want)
			}
		})
	}
}
