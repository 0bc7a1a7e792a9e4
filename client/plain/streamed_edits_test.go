package plain

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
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
			var out strings.Builder
			p := &lineClient{Options: Options{Out: &out}, effects: chat.Effects{Ctx: t.Context(), Results: make(chan func())}}
			p.st = p.st.Open("go").Apply(client.Joined{Room: "go"})
			receive := func(text string, seq int, fields comms.Fields) {
				m := said("go", "eve", text, uint64(seq))
				m.Fields = fields
				p.st = p.st.Apply(m)
				p.printRecord(m)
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
